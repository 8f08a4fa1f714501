import assert from "node:assert/strict";
import { connect } from "zookeeper";
import type { Finding, Severity } from "../../../../src/diagnosis/rules/finding.ts";
import { candidatePrefix } from "../../../../src/election/latch_order.ts";
import { electionLayout } from "../../../../src/election/layout.ts";
import type { ClusterVerdict } from "../../../../src/api/cluster_document.ts";
import { PlainHttpServer } from "../../../support/plain_http_server.ts";
import { freePort } from "../../../support/ports.ts";
import type { TestProcess } from "../../../support/process.ts";
import { testTimeout } from "../../../support/test_timeout.ts";
import { until } from "../../../support/until.ts";
import { ZooKeeperEnsemble } from "../../../support/zookeeper_ensemble.ts";
import { clusterConf, MasterdHome } from "../../daemon/masterd_home.ts";
import { doctor } from "./doctor_cluster.ts";

/** Three ZooKeeper servers, a leader and a standby. What its methods change is undone after each state. */
class Cluster {
  readonly ports = [freePort(), freePort()] as const;
  undo = new AsyncDisposableStack();

  constructor(readonly ensemble: ZooKeeperEnsemble, readonly home: MasterdHome) {}

  start(port: number, ...args: string[]): TestProcess {
    return this.home.start("jobmanager", "-h", "localhost", "-r", `${port}`, ...args);
  }

  async write(file: string, text: string): Promise<void> {
    const path = `${this.home.homeDir}/conf/${file}`;
    const before = await Deno.readTextFile(path);
    this.undo.defer(() => Deno.writeTextFile(path, before));
    await Deno.writeTextFile(path, text);
  }

  list(...ports: number[]): Promise<void> {
    return this.write("masters", ports.map((port) => `localhost:${port}\n`).join(""));
  }

  /** As in the manual: the other masters are not restarted. */
  async addMaster(...args: string[]): Promise<void> {
    const port = freePort();
    await this.list(...this.ports, port);
    const master = this.start(port, ...args);
    this.undo.defer(async () => {
      master.signal("SIGTERM");
      await master.ends();
    });
    await until(() => get(port, "/live"), Boolean);
  }

  async enqueue(mode: "ephemeralSequential" | "persistentSequential"): Promise<void> {
    const zk = this.undo.use(await connect(this.ensemble.address, { signal: testTimeout() }));
    const prefix = `${electionLayout("/flink/one").latch}/${candidatePrefix(crypto.randomUUID())}`;
    const { path } = await zk.create(prefix, new Uint8Array(), { mode });
    this.undo.defer(() => zk.delete(path));
  }

  async pause(): Promise<void> {
    assert.equal((await this.home.run("pause")).code, 0);
    this.undo.defer(async () => void await this.home.run("resume"));
  }
}

type State = [
  name: string,
  severity: Severity,
  operations: "continue" | "refused",
  cause: (cluster: Cluster) => Promise<unknown>,
];

const STATES: readonly State[] = [
  ["well", "ok", "continue", (cluster) => cluster.addMaster()],
  [
    "masters-missing",
    "warning",
    "refused",
    (cluster) => cluster.list(...cluster.ports, freePort()),
  ],
  ["unlisted-masters", "warning", "continue", (cluster) => cluster.list(cluster.ports[0])],
  [
    "merged-clusters",
    "critical",
    "refused",
    (cluster) => cluster.list(cluster.ports[1]),
  ],
  ["remarks", "warning", "refused", (cluster) => cluster.write("workers", "localhost\n")],
  ["web-ui-port-taken", "warning", "refused", (cluster) => {
    const other = PlainHttpServer.start(() => Promise.resolve({ status: 404, body: "" }));
    return cluster.list(...cluster.ports, cluster.undo.use(other).port);
  }],
  ["paused", "warning", "continue", (cluster) => cluster.pause()],
  [
    "foreign-candidates",
    "warning",
    "continue",
    (cluster) => cluster.enqueue("ephemeralSequential"),
  ],
  ["zombie-in-queue", "warning", "refused", (cluster) => cluster.enqueue("persistentSequential")],
  [
    "cannot-lead",
    "warning",
    "refused",
    (cluster) => cluster.addMaster("-D", "masterd.jobmanager.command=/missing/program"),
  ],
  [
    "masters-disconnected",
    "warning",
    "refused",
    (cluster) =>
      cluster.addMaster("-D", `high-availability.zookeeper.quorum=127.0.0.1:${freePort()}`),
  ],
  [
    "rivals",
    "critical",
    "refused",
    (cluster) => cluster.addMaster("-D", "high-availability.zookeeper.path.root=/other"),
  ],
  // These build on each other.
  [
    "servers-missing",
    "warning",
    "refused",
    async ({ ensemble }) => (await ensemble.followers())[0]!.kill(),
  ],
  ["no-quorum", "critical", "refused", async ({ ensemble }) => (await ensemble.leader()).kill()],
  ["zookeeper-lost-data", "critical", "refused", async ({ ensemble: { servers } }) => {
    for (const server of servers) {
      await server.kill();
      await Deno.remove(`${server.directory}/data/version-2`, { recursive: true });
    }
    await Promise.all(servers.slice(1).map((server) => server.restart()));
  }],
];

async function get(port: number, path: string): Promise<string> {
  return await (await fetch(`http://localhost:${port}${path}`, { signal: testTimeout() })).text();
}

async function assertAllViews(
  { home, ports }: Cluster,
  [name, severity, operations]: State,
): Promise<void> {
  const isExpected = ({ verdict }: { verdict: ClusterVerdict }) =>
    verdict.name === name && verdict.severity === severity;
  for (const port of ports) {
    await until(
      async () => ({ verdict: JSON.parse(await get(port, "/api/v1/cluster")).verdict }),
      isExpected,
    );
    await until(
      () => get(port, "/metrics"),
      (text) => text.includes(`masterd_finding{name="${name}",severity="${severity}"} 1`),
    );
  }
  const status = async (...args: string[]): Promise<{ code: number; verdict: Finding }> => {
    const { code, text } = await home.run("status", "--json", ...args);
    return { code, verdict: JSON.parse(text).verdict };
  };
  const [diagnosed, shown, waited] = await Promise.all([
    until(() => doctor({ home }), isExpected),
    until(() => status(), isExpected),
    until(() => status("--wait", operations === "refused" ? "0.1" : "60"), isExpected),
  ]);
  const code = severity === "ok" ? 0 : 1;
  assert.deepEqual([diagnosed.code, shown.code, waited.code], [
    code,
    shown.verdict.name === "paused" ? 0 : code,
    operations === "refused" ? 75 : 0,
  ]);
  if (operations === "continue") return;
  await until(
    () => home.run("drill"),
    ({ code, text }) => code === 1 && text.includes(shown.verdict.sentence.split(/: | \(/)[0]!),
  );
}

Deno.test("status, --wait, doctor, page, metrics and operations give the same verdict", async (t) => {
  await using ensemble = await ZooKeeperEnsemble.start({ tickTimeMs: 2000 });
  const settings = `high-availability.cluster-id: /one
high-availability.storageDir: "zookeeper:"
masterd.drill.allowed: true
`;
  await using home = await MasterdHome.create({
    "conf/flink-conf.yaml": clusterConf(ensemble.address, "30 s", settings),
    "conf/masters": "",
    "conf/workers": "",
  });
  const cluster = new Cluster(ensemble, home);
  await cluster.list(...cluster.ports);
  await cluster.start(cluster.ports[0]).waitForLine("address published");
  cluster.start(cluster.ports[1]);
  for (const state of STATES) {
    const [name, , , cause] = state;
    const hasPassed = await t.step(name, async () => {
      await using _ = cluster.undo = new AsyncDisposableStack();
      await cause(cluster);
      await assertAllViews(cluster, state);
    });
    if (!hasPassed) break;
  }
});
