import assert from "node:assert/strict";
import { notesOf } from "../../../../src/cli/commands/status/report.ts";
import { applyRules } from "../../../../src/diagnosis/rules/diagnosis.ts";
import { isUnreachable } from "../../../../src/diagnosis/rules/unreachable_masters.ts";
import { countWorkers } from "../../../../src/diagnosis/collect/worker_count.ts";
import {
  cluster,
  election,
  leading,
  master,
  reports,
  silent,
  UNREACHABLE,
  vacant,
} from "../../../support/examples/snapshots.ts";

function messages(...[more]: Parameters<typeof cluster>): string[] {
  return applyRules(cluster(more)).problems.flatMap(({ sentence }) => sentence.split("; "));
}

function counted(expected: string[], registered: string[]) {
  return countWorkers(expected, registered, () => ({ isLocal: false, addresses: [] }));
}

const NAMED = (host: string) => ({ isLocal: false, addresses: [host] });

Deno.test("applyRules() finds none in a healthy cluster", () => {
  assert.deepEqual(messages(), []);
});

Deno.test("applyRules() reports each master of conf/masters that does not answer", () => {
  const masters = [
    leading("a:8081"),
    master("b:8081", silent()),
    master("c:8081", silent("no answer in time"), { isRegistered: false }),
    master("d:8081", { kind: "foreign", fact: "nginx" }),
    master("e:8081", silent(), { port: undefined, isRegistered: false }),
  ];
  assert.deepEqual(messages({ masters: masters.map((master) => ({ ...master })) }), [
    "Other programs use web UI ports: that of master d:8081 (nginx)",
    "Master b:8081 does not answer: Connection refused (registered in ZooKeeper)",
    "master c:8081 does not answer: no answer in time (not registered in ZooKeeper)",
    "master d:8081 is not there: nginx",
    "master e is not found: its port is not fixed, and it is not registered in ZooKeeper",
  ]);
});

Deno.test("applyRules() reports masters that answer, but cannot lead", () => {
  const masters = [
    leading("a:8081"),
    master("b:8081", reports({ role: "starting" })),
    master("c:8081", reports({ role: "stopping" })),
    master("d:8081", reports({ role: undefined })),
    master("e:8081", reports({ connection: "suspended" })),
  ];
  assert.deepEqual(messages({ masters }), [
    "e:8081 has no connection to ZooKeeper (suspended) and cannot lead",
    "b:8081 is starting, c:8081 is stopping and d:8081 has a role that this version of masterd does not know",
  ]);
});

Deno.test("applyRules() does not require masters missing from conf/masters", () => {
  const other = master("z:8081", silent(), { isListed: false, isRegistered: false });
  assert.deepEqual(messages({ masters: [leading("a:8081"), other] }), []);
});

Deno.test("applyRules() reports once that the leader does not answer", () => {
  const masters = [master("a:8081", silent()), master("b:8081")];
  assert.equal(messages({ masters, workers: undefined }).length, 1);
});

Deno.test("applyRules() reports each host with missing workers, and unexpected ones", () => {
  const workers = countWorkers(["v", "w", "w"], ["w", "x"], NAMED);
  assert.deepEqual(messages({ workers }), [
    "worker host v: its worker is not registered",
    "worker host w: 1 of its 2 workers are registered (registered, but not in conf/workers: x)",
  ]);
});

Deno.test("applyRules() lists consequences only among the problems", () => {
  const { findings, problems } = applyRules(cluster({ election: vacant(), masters: [] }));
  assert.deepEqual(findings.map(({ name }) => name), ["no-lines"]);
  assert.deepEqual(problems.map(({ name }) => name), ["no-lines", "no-leader"]);
});

Deno.test("notesOf() reports which worker was assumed to be which", () => {
  assert.deepEqual(notesOf(cluster({ workers: counted(["10.0.0.1"], ["w1"]) })), [
    "worker host 10.0.0.1: assumed to be the one that registered as w1, " +
    "a name that cannot be resolved here",
  ]);
  assert.deepEqual(notesOf(cluster({ workers: undefined })), []);
});

Deno.test("notesOf() reports a leader without a command, if the leader says so", () => {
  const leader = (command: { kind: string } | null) =>
    cluster({ masters: [leading("a:8081", { command })] });
  assert.match(
    notesOf(leader(null)).join(),
    /^the leader runs no command\. .*masterd\.jobmanager\.command: /,
  );
  assert.deepEqual(notesOf(leader({ kind: "running" })), []);
});

Deno.test("A standby that cannot read the state is an obstacle only if the state is needed", () => {
  const blind = (isNeeded: boolean) =>
    reports({ stateAccess: { kind: "unreadable", isNeeded, problem: "permission denied" } });
  const snapshot = cluster({
    masters: [
      leading("a:8081", { rejectedWorkers: 1 }),
      master("b:8081", blind(true)),
      master("c:8081", blind(false)),
    ],
  });
  assert.deepEqual(notesOf(snapshot), [
    "c:8081 cannot read the high-availability.storageDir of the leader; " +
    "share it among all masters before your command uses the state of masterd",
  ]);
  assert.deepEqual(applyRules(snapshot).obstacles.map(({ sentence }) => sentence), [
    "b:8081 cannot read the state of the leader: permission denied",
  ]);
});

Deno.test("Paused failovers are a warning, but no obstacle while there is a leader", () => {
  const pause = { since: "2025-01-02T03:04:05.678Z", by: "root@host", reason: null };
  const paused = cluster({ election: election({ pause }) });
  const { findings, obstacles } = applyRules(paused);
  assert.deepEqual([findings[0]?.severity, obstacles], ["warning", []]);
});

Deno.test("applyRules() recognizes the symptoms of a leader change", () => {
  assert.ok(applyRules(cluster({ masters: [master("a:8081")] })).mayBeTransient);
  const masters = [leading("a:8081"), master("b:8081", silent())];
  assert.ok(!applyRules(cluster({ masters })).mayBeTransient);
});

Deno.test("isUnreachable() is true if neither ZooKeeper nor a master answers", () => {
  const masters = [
    master("a:8081", silent()),
    master("b:8081", { kind: "foreign", fact: "nginx" }),
  ];
  assert.ok(isUnreachable(cluster({ election: UNREACHABLE, masters })));
  assert.ok(isUnreachable(cluster({ election: { kind: "none" }, masters })));
  assert.ok(!isUnreachable(cluster({ masters })));
  assert.ok(!isUnreachable(cluster({ election: UNREACHABLE })));
});
