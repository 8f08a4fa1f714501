import assert from "node:assert/strict";
import { type ClusterStatus, statusOf } from "../../../../../src/diagnosis/cluster_status.ts";
import {
  formatJson,
  formatRoles,
  formatTables,
  serviceLine,
} from "../../../../../src/cli/commands/status/report.ts";
import type { ClusterSnapshot } from "../../../../../src/diagnosis/snapshot.ts";
import { COLORED } from "../../../../../src/base/text/style.ts";
import { countWorkers } from "../../../../../src/diagnosis/collect/worker_count.ts";
import {
  cluster,
  election,
  leading,
  master,
  reports,
  SESSION_ID,
  silent,
  vacant,
} from "../../../../support/examples/snapshots.ts";
import { ALONE, STALE, withReplicas } from "../../../../support/examples/replicas.ts";

function status(more: Partial<ClusterSnapshot> = {}): ClusterStatus {
  return statusOf(cluster(more));
}

const NAMED = (host: string) => ({ isLocal: false, addresses: [host] });

const MIXED: Partial<ClusterSnapshot> = {
  masters: [
    leading("a:8081"),
    master("b:8081", silent()),
    master("c:8081", reports({ role: "starting" })),
    master("d:8081", { kind: "foreign", fact: "nginx" }),
    master("e:9001", reports(), { expected: { host: "e", linePort: 8081, ports: [8081] } }),
    master("f:8081", reports({ name: "g:8081" }), { isListed: false, isRegistered: false }),
  ],
  workers: countWorkers(["v", "w"], ["w", "x"], NAMED),
};

Deno.test("formatTables() shows masters, workers and the leader", () => {
  assert.deepEqual(formatTables(status(MIXED)).split("\n"), [
    "MASTER  ROLE         EPOCH  LEASE  SESSION    PID  VERSION",
    "a:8081  leader       7      1.5 s  connected  1    1.0.0",
    "b:8081  unreachable  -      -      -          -    -        Connection refused",
    "c:8081  starting     -      -      connected  1    1.0.0",
    "d:8081  foreign      -      -      -          -    -        nginx",
    "e:9001  standby      -      -      connected  1    1.0.0    port in conf/masters: 8081",
    "f:8081  standby      -      -      connected  1    1.0.0    not in conf/masters; uses the host name g",
    "",
    "WORKERS ON  REGISTERED  OF",
    "v           0           1",
    "w           1           1",
    "x           1           -   not in conf/workers",
    "",
    "cluster /cluster_one: a:8081 leads (epoch 7); workers: 2 registered, 1 expected",
  ]);
});

Deno.test("formatTables() shows the state of commands, and the last leaderships", () => {
  const failover = { host: "b", port: 8081, epoch: "5", publishedAt: "2026-01-02T03:04:05.678Z" };
  const lines = formatTables(status({
    masters: [leading("a:8081", { command: { kind: "running", memoryBytes: 126_000_000 } })],
    workers: undefined,
    failovers: [
      { ...failover, endedAt: null, gapMs: 31.4, cause: "crashed" },
      { ...failover, endedAt: null, gapMs: null, cause: "first" },
    ],
  })).split("\n");
  assert.match(lines[1]!, /^a:8081 +leader +7 +1\.5 s +connected +running +1 +1\.0\.0 +120 MiB$/);
  assert.deepEqual(lines.slice(3, 6), [
    "LED BY  EPOCH  FROM                      GAP BEFORE  CAUSE",
    "b:8081  5      2026-01-02T03:04:05.678Z  31 ms       crashed",
    "b:8081  5      2026-01-02T03:04:05.678Z  -           first",
  ]);
});

Deno.test("formatTables() colours roles without changing the alignment", () => {
  const plain = formatTables(status(MIXED));
  const colored = formatTables(status(MIXED), COLORED);
  assert.ok(colored.includes("\x1b[32mleader\x1b[39m"));
  assert.ok(colored.includes("\x1b[31munreachable\x1b[39m"));
  assert.ok(colored.includes("\x1b[33mstarting\x1b[39m"));
  // deno-lint-ignore no-control-regex
  assert.equal(colored.replace(/\x1b\[\d+m/g, ""), plain);
});

Deno.test("formatTables() omits workers if no leader reports them", () => {
  const lines = formatTables(
    status({ election: vacant(), masters: [master("a:8081")], workers: undefined }),
  );
  assert.deepEqual(lines.split("\n").slice(2), [
    "",
    "cluster /cluster_one: no leader was found",
  ]);
});

Deno.test("formatTables() names the address of a leader other than masterd", () => {
  const leader = { leaderSessionId: SESSION_ID, address: "http://flink:8081" };
  const masters = [master("a:8081")];
  const text = formatTables(status({ election: election({ leader }), masters }));
  assert.equal(
    text.split("\n").at(-1),
    "cluster /cluster_one: a program other than masterd leads, at http://flink:8081",
  );
});

Deno.test("formatRoles() prints a line per master of conf/masters, for scripts", () => {
  assert.deepEqual(formatRoles(status(MIXED)).split("\n"), [
    "a\t8081\tleader",
    "b\t8081\tunreachable",
    "c\t8081\tother",
    "d\t8081\tother",
    "e\t8081\tstandby",
  ]);
});

Deno.test("formatJson() contains every field", () => {
  const { masters, ...json } = JSON.parse(formatJson(status(MIXED)));
  assert.deepEqual(json.leader, {
    host: "a",
    port: 8081,
    address: "http://a:8081",
    leaderSessionId: "00112233-4455-6677-8899-aabbccddeeff",
    epoch: "7",
    leaseLeftMs: 1500,
    isAnswering: true,
  });
  assert.equal(json.isWell, false);
  assert.deepEqual(json.workers.hosts[0], { host: "v", expected: 1, registered: 0, assumed: [] });
  assert.deepEqual(json.workers.others, [{ host: "x", registered: 1 }]);
  assert.ok(json.problems.some(({ kind }: { kind: string }) => kind === "master-unreachable"));
  assert.deepEqual(
    masters.map((master: Record<string, unknown>) => [master.role, master.epoch, master.isListed]),
    [
      ["leader", "7", true],
      ["unreachable", null, true],
      ["starting", null, true],
      ["foreign", null, true],
      ["standby", null, true],
      ["standby", null, false],
    ],
  );
});

Deno.test("formatJson() contains the memory of the leader's command once it is measured", () => {
  const memoryOf = (command: { kind: string; memoryBytes?: number }) =>
    JSON.parse(formatJson(status({ masters: [leading("a:8081", { command })] })))
      .masters[0].commandMemoryBytes;
  assert.equal(memoryOf({ kind: "running", memoryBytes: 5 }), 5);
  assert.equal(memoryOf({ kind: "running" }), undefined);
});

Deno.test("formatJson() contains a leader known only from ZooKeeper, or none", () => {
  const published = JSON.parse(formatJson(status({ masters: [master("a:8081", silent())] })));
  assert.deepEqual([published.leader.isAnswering, published.leader.epoch], [false, "7"]);
  const none = status({ election: vacant(), masters: [], workers: undefined });
  assert.equal(JSON.parse(formatJson(none)).leader, null);
});

Deno.test("formatTables() marks a replica that only DRBD takes for current", () => {
  assert.match(
    formatTables(status(withReplicas(ALONE, { ...ALONE, ...STALE }))),
    /^DRBD r0 +Primary, UpToDate +Secondary, UpToDate, may be stale$/m,
  );
});

Deno.test("serviceLine() names the program of the leader, or the configured one", () => {
  const { status } = reports({ role: "leader" });
  const masters = [master("a:8081", { kind: "master", status: { ...status, program: "nginx" } })];
  assert.equal(
    serviceLine(cluster({ masters, program: "new" })),
    "The service is up on a:8081 (program: nginx)",
  );
  assert.match(
    serviceLine(cluster({ masters: [master("a:8081")], program: "new" })),
    / \(program: new\)$/,
  );
});
