import assert from "node:assert/strict";
import type { ZooKeeper } from "#zookeeper";
import type { Finding, Severity } from "../../../../src/diagnosis/rules/finding.ts";
import { candidatePrefix } from "../../../../src/election/latch_order.ts";
import { electionLayout } from "../../../../src/election/layout.ts";
import type { ClusterVerdict } from "../../../../src/api/cluster_document.ts";
import { PlainHttpServer } from "../../../support/plain_http_server.ts";
import { PUBLISHED } from "../../../support/daemons/masterd_home.ts";
import { freePort } from "../../../support/ports.ts";
import type { TestProcess } from "../../../support/process.ts";
import { TcpProxy } from "../../../support/tcp_proxy.ts";
import { testTimeout } from "../../../support/test_timeout.ts";
import { until } from "../../../support/until.ts";
import { ZooKeeperEnsemble } from "../../../support/zookeeper_ensemble.ts";
import { doctor } from "../../../support/daemons/doctor.ts";
import { LocalCluster, mastersFile } from "../../../support/daemons/local_cluster.ts";
import { shortOrFull } from "../../../support/full_run.ts";

/** Three ZooKeeper servers, a leader and a standby. */
type Cluster = LocalCluster<ZooKeeperEnsemble>;

/** Changes of the cluster that disposal undoes. */
class Changes extends AsyncDisposableStack {
  constructor(readonly cluster: Cluster) {
    super();
  }

  borrow(daemon: TestProcess): TestProcess {
    return this.adopt(daemon, async () => void await daemon.stop());
  }

  async write(file: string, text: string): Promise<void> {
    const path = this.cluster.path(`conf/${file}`);
    const before = await Deno.readTextFile(path);
    this.defer(() => Deno.writeTextFile(path, before));
    await Deno.writeTextFile(path, text);
  }

  list(...ports: number[]): Promise<void> {
    return this.write("masters", mastersFile(ports));
  }

  /** As in the manual: the other masters are not restarted. */
  async addMaster(...args: string[]): Promise<TestProcess> {
    const port = freePort();
    await this.list(...this.cluster.ports, port);
    const master = this.borrow(this.cluster.master(port, ...args));
    await until(() => get(port, "/live"), Boolean);
    return master;
  }

  async enqueue(mode: "ephemeralSequential" | "persistentSequential"): Promise<ZooKeeper> {
    const zk = this.use(await this.cluster.connect());
    const prefix = `${electionLayout("/flink/one").latch}/${candidatePrefix(crypto.randomUUID())}`;
    await zk.create(prefix, new Uint8Array(), { mode });
    return zk;
  }
}

async function startServers({ server }: Cluster): Promise<void> {
  const stopped = server.servers.filter(({ pid }) => pid === undefined);
  await Promise.all(stopped.map((one) => one.restart()));
}

/** The first advice of doctor, and how to carry it out; `follow` gets the group of the pattern. */
interface Remedy {
  advice: RegExp;
  follow: (group: string) => unknown;
  /** The verdict afterwards, if it is not `well`. */
  leaves?: string;
}

type State = [
  name: string,
  severity: Severity,
  operations: "continue" | "refused",
  cause: (cluster: Cluster, changes: Changes) => Promise<Remedy | void>,
];

async function listsOnly({ ports }: Cluster, changes: Changes, port: number): Promise<Remedy> {
  await changes.list(port);
  return { advice: /^Make conf\/masters the same/, follow: () => changes.list(...ports) };
}

const OTHER_ROOT = "high-availability.zookeeper.path.root=/other";

const STATES: readonly State[] = [
  ["well", "ok", "continue", async (_, changes) => void await changes.addMaster()],
  ["masters-missing", "warning", "refused", async (cluster, changes) => {
    const port = freePort();
    await changes.list(...cluster.ports, port);
    return {
      advice: /^Start the missing masters/,
      follow: () => changes.borrow(cluster.master(port)),
    };
  }],
  [
    "unlisted-masters",
    "warning",
    "continue",
    (cluster, changes) => listsOnly(cluster, changes, cluster.ports[0]),
  ],
  [
    "merged-clusters",
    "critical",
    "refused",
    (cluster, changes) => listsOnly(cluster, changes, cluster.ports[1]),
  ],
  ["remarks", "warning", "refused", async (cluster, changes) => {
    await changes.write("workers", "localhost\n");
    const follow = () => changes.borrow(cluster.home.start("taskmanager"));
    return { advice: /^Start the missing workers/, follow };
  }],
  ["web-ui-port-taken", "warning", "refused", async (cluster, changes) => {
    const program = changes.use(new AsyncDisposableStack());
    const { port } = program.use(
      PlainHttpServer.start(() => Promise.resolve({ status: 404, body: "" })),
    );
    await changes.list(...cluster.ports, port);
    const follow = async () => {
      await program.disposeAsync();
      changes.borrow(cluster.master(port));
    };
    return { advice: /^Stop that program .*; then start the master$/, follow };
  }],
  ["paused", "warning", "continue", async (cluster) => {
    await cluster.operate("pause");
    return { advice: /^Run `masterd ([^`]+)`/, follow: (command) => cluster.operate(command) };
  }],
  ["maintenance-without-reserve", "warning", "continue", async (cluster) => {
    const [, port] = cluster.ports;
    await cluster.operate(`maintenance on localhost:${port}`);
    await cluster.stop(port);
    const follow = async (command: string) => {
      await cluster.operate(command);
      cluster.master(port);
    };
    return { advice: /run `masterd ([^`]+)` and `masterd start-cluster`$/, follow };
  }],
  ["foreign-candidates", "warning", "continue", async (_, changes) => {
    const zk = await changes.enqueue("ephemeralSequential");
    return { advice: /otherwise, stop it$/, follow: () => zk[Symbol.asyncDispose]() };
  }],
  ["zombie-in-queue", "warning", "refused", async (_, changes) => {
    const zk = await changes.enqueue("persistentSequential");
    return {
      advice: /^Delete the node: masterd znode delete (\S+)$/,
      follow: (path) => zk.delete(path),
    };
  }],
  ["cannot-lead", "warning", "refused", async (cluster, changes) => {
    const program = `${cluster.home.homeDir}/program`;
    await changes.addMaster("-D", `masterd.jobmanager.command=${program}`);
    return {
      advice: /^Install (\S+) on that host/,
      follow: (path) => Deno.symlink("/bin/true", path),
    };
  }],
  ["masters-disconnected", "warning", "refused", async (cluster, changes) => {
    const network = changes.use(
      TcpProxy.start({ target: cluster.server.servers[0]!.address }),
    );
    await network.setMode("refuse");
    await changes.addMaster("-D", `high-availability.zookeeper.quorum=${network.address}`);
    return { advice: /^Check the network/, follow: () => network.setMode("pass") };
  }],
  ["election-changed", "warning", "refused", async (_, changes) => {
    const other = await changes.addMaster("-D", OTHER_ROOT);
    return { advice: /restart its master/, follow: () => other.stop(), leaves: "masters-missing" };
  }],
  ["rivals", "critical", "refused", async (cluster, changes) => {
    // It has no record, and nobody to ask.
    const port = freePort();
    await Deno.writeTextFile(cluster.path("conf/masters"), mastersFile([port]));
    const rival = changes.borrow(cluster.master(port, "-D", OTHER_ROOT));
    await rival.waitForLine(PUBLISHED);
    await Deno.writeTextFile(cluster.path("conf/masters"), mastersFile(cluster.ports));
    await changes.list(...cluster.ports, port);
    const advice = /stop the one that ZooKeeper does not name/;
    return { advice, follow: () => rival.stop(), leaves: "masters-missing" };
  }],
  ["servers-missing", "warning", "refused", async (cluster) => {
    await (await cluster.server.followers())[0]!.kill();
    return { advice: /^Start the missing servers/, follow: () => startServers(cluster) };
  }],
  ["no-quorum", "critical", "refused", async (cluster) => {
    for (const server of await cluster.server.followers()) await server.kill();
    return { advice: /^Start them/, follow: () => startServers(cluster) };
  }],
  ["zookeeper-lost-data", "critical", "refused", async (cluster) => {
    for (const server of cluster.server.servers) await server.kill();
    for (const { directory } of cluster.server.servers) {
      await Deno.remove(`${directory}/data/version-2`, { recursive: true });
    }
    await startServers(cluster);
    // Without a backup, those steps are a stop and a start of the masters.
    const follow = async () => {
      await Promise.all(cluster.ports.map((port) => cluster.stop(port)));
      for (const port of cluster.ports) cluster.master(port);
    };
    return { advice: /follow "ZooKeeper has lost all data"/, follow };
  }],
];

const SHORT_STATES = STATES.filter(([name]) =>
  ["well", "merged-clusters", "rivals", "no-quorum"].includes(name)
);

async function get(port: number, path: string): Promise<string> {
  return await (await fetch(`http://localhost:${port}${path}`, { signal: testTimeout() })).text();
}

async function assertAllViews(
  { home, ports, masters }: Cluster,
  [name, severity, operations]: State,
): Promise<void> {
  const isExpected = ({ verdict }: { verdict: ClusterVerdict }) =>
    verdict.name === name && verdict.severity === severity;
  for (const port of ports.filter((port) => masters.has(port))) {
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
  assert.deepEqual(
    [diagnosed.code, shown.code, waited.code],
    [
      code,
      ["paused", "maintenance-without-reserve"].includes(name) ? 0 : code,
      operations === "refused" ? 75 : 0,
    ],
  );
  if (operations === "continue") return;
  await until(
    () => home.run("drill"),
    ({ code, text }) => code === 1 && text.includes(shown.verdict.sentence.split(/: | \(/)[0]!),
  );
}

async function assertAdviceHelps(
  cluster: Cluster,
  name: string,
  { advice, follow, leaves = "well" }: Remedy,
): Promise<void> {
  const { verdict } = await until(() => doctor(cluster), ({ verdict }) => verdict.name === name);
  assert.match(verdict.advice!, advice);
  await follow(advice.exec(verdict.advice!)![1] ?? "");
  await until(() => doctor(cluster), ({ verdict }) => verdict.name === leaves);
}

Deno.test("all views and operations give the same verdict, and its advice ends the state", async (t) => {
  await using cluster = await LocalCluster.on(await ZooKeeperEnsemble.start({ tickTimeMs: 2000 }), {
    conf: `high-availability.cluster-id: /one
high-availability.storageDir: "zookeeper:"
masterd.drill.allowed: true
masterd.drift.ignore: masterd.jobmanager.command
`,
    files: { "conf/workers": "" },
    sessionTimeout: "30 s",
  });
  await cluster.leader();
  cluster.master(cluster.ports[1]);
  for (const state of shortOrFull<readonly State[]>(SHORT_STATES, STATES)) {
    const [name, , , cause] = state;
    const hasPassed = await t.step(name, async () => {
      await using changes = new Changes(cluster);
      const remedy = await cause(cluster, changes);
      await assertAllViews(cluster, state);
      assert.equal(remedy === undefined, name === "well");
      if (remedy) await assertAdviceHelps(cluster, name, remedy);
    });
    if (!hasPassed) break;
  }
});
