/**
 * Apache ZooKeeper expires a session whose writes it still acknowledges, if the thread of its leader that pings the
 * followers is blocked (ZOOKEEPER-3774). The latch node then vanishes while the lease lasts.
 * @module
 */
import assert from "node:assert/strict";
import { connect, orGone, type ZooKeeper } from "#zookeeper";
import { electionLayout } from "../../../src/election/layout.ts";
import { clusterConf, MasterdHome } from "../../support/daemons/masterd_home.ts";
import { mastersFile } from "../../support/daemons/local_cluster.ts";
import { TestMaster } from "../../support/daemons/two_masters.ts";
import { fullTest, shortOrFull } from "../../support/full_run.ts";
import { freePorts } from "../../support/ports.ts";
import { TestProcess } from "../../support/process.ts";
import { TcpProxy } from "../../support/tcp_proxy.ts";
import { testTimeout } from "../../support/test_timeout.ts";
import { until } from "../../support/until.ts";
import { ZooKeeperEnsemble } from "../../support/zookeeper_ensemble.ts";
import { apacheTest } from "../../support/zookeeper_kind.ts";
import { QUICK_JVM, type ZooKeeperServer } from "../../support/zookeeper_server.ts";

const fullApacheTest = shortOrFull(fullTest, apacheTest);

const SESSION_MS = 10_000;
const LAYOUT = electionLayout("/flink/cluster_one");
const PIPE_BYTES = 64 * 1024;
const NO_DATA = new Uint8Array();

/** A named pipe as the log file of ZooKeeper's leader. While it is full, it blocks like a frozen disk. */
class BlockingLog implements Disposable {
  private constructor(readonly path: string, readonly pipe: Deno.FsFile) {}

  static async create(path: string): Promise<BlockingLog> {
    await TestProcess.start("mkfifo", { args: [path] }).ends();
    return new BlockingLog(path, await Deno.open(path, { read: true, write: true }));
  }

  /** All servers get the same options, so only a class of the leader may log. */
  get jvmOptions(): string[] {
    return [
      `logFile=${this.path}`,
      "log.org.apache.zookeeper=off",
      "log.org.apache.zookeeper.server.quorum.LearnerHandler=warn",
    ].map((option) => `-Dorg.slf4j.simpleLogger.${option}`);
  }

  async block(): Promise<void> {
    // dd exits at the first byte that does not fit.
    const args = ["if=/dev/zero", `of=${this.path}`, "bs=1", "oflag=nonblock"];
    await TestProcess.start("dd", { args }).ends();
  }

  async unblock(): Promise<void> {
    await this.pipe.read(new Uint8Array(PIPE_BYTES));
  }

  [Symbol.dispose](): void {
    this.pipe.close();
  }
}

interface Cluster extends AsyncDisposable {
  /** It uses a follower, so only pings renew its session. */
  leader: TestMaster;
  /** It uses ZooKeeper's leader, and keeps its session. So does `zk`. */
  standby: TestMaster;
  zk: ZooKeeper;
  log: BlockingLog;
  unusedFollower: ZooKeeperServer;
  /** The node that the heartbeats of the leader write. */
  heartbeatPath: string;
  /** What the commands and the hooks of both masters have done, in order. */
  events(): Promise<string[]>;
}

async function startCluster(): Promise<Cluster> {
  await using stack = new AsyncDisposableStack();
  const shared = stack.use(await MasterdHome.create({ events: "" })).homeDir;
  const log = stack.use(await BlockingLog.create(`${shared}/zookeeper.log`));
  const ensemble = stack.use(
    await ZooKeeperEnsemble.start({
      jvmOptions: [...QUICK_JVM, ...log.jvmOptions],
      // The shipped release, because others have other logging libraries.
      homes: ["", "", ""],
      // In ticks: the longest stall of a busy machine that the ensemble outlasts without pings.
      settings: { syncLimit: 8 },
    }),
  );
  const zkLeader = await ensemble.leader();
  const [follower, unusedFollower] = await until(
    () => ensemble.followers(),
    ({ length }) => length === 2,
  ) as [ZooKeeperServer, ZooKeeperServer];
  const zk = stack.use(await connect(zkLeader.address, { signal: testTimeout() }));

  const ports = freePorts(2);
  const createMaster = async (name: string, server: ZooKeeperServer, port: number) => {
    const link = stack.use(TcpProxy.start({ target: server.address }));
    const conf = clusterConf(link.address, `${SESSION_MS} ms`, settings(name, `${shared}/events`));
    const files = { "conf/flink-conf.yaml": conf, "conf/masters": mastersFile(ports) };
    return new TestMaster(stack.use(await MasterdHome.create(files)), link, port);
  };
  const leader = await createMaster("leader", follower, ports[0]!);
  const standby = await createMaster("standby", zkLeader, ports[1]!);
  leader.start();
  await leader.becomes("leader");
  const heartbeatPath = `${LAYOUT.masters}/${(await zk.getChildren(LAYOUT.masters)).children[0]}`;
  standby.start();
  await standby.becomes("standby");
  await until(() => leader.status(), ({ failsafe }) => failsafe?.kind === "ready");

  const events = async () => (await Deno.readTextFile(`${shared}/events`)).trim().split("\n");
  const parts = { leader, standby, zk, log, unusedFollower, heartbeatPath, events };
  return Object.assign(stack.move(), parts);
}

/** The hook takes long enough for a standby that does not wait to start its command. */
function settings(name: string, eventFile: string): string {
  const note = (event: string) => `echo ${name} ${event} >>${eventFile}`;
  const sh = (script: string) => JSON.stringify(["sh", "-c", script]);
  return `high-availability.storageDir: "zookeeper:"
masterd.zookeeper.tick-time: 500 ms
masterd.failsafe: true
masterd.jobmanager.command: ${sh(`${note("started")}; exec sleep 1000`)}
masterd.jobmanager.stop-grace: 100 ms
masterd.jobmanager.after-stop: ${sh(`${note("stopped")}; sleep 1.5; ${note("released")}`)}
masterd.jobmanager.after-stop-timeout: 4 s
`;
}

async function blockPings({ log, unusedFollower }: Cluster): Promise<void> {
  await log.block();
  // The thread that pings logs a warning when a follower is late to acknowledge a write.
  unusedFollower.freeze();
}

/** Returns when the leader's session has ended, and asserts that its lease has not. */
async function assertEarlyExpiry({ zk, heartbeatPath }: Cluster): Promise<void> {
  let last = { version: -1, seenAt: 0 };
  await until(async () => {
    // Without pings, only writes keep the other follower in the ensemble.
    await zk.setData("/", NO_DATA);
    const heartbeat = await orGone(zk.getData(heartbeatPath));
    const version = heartbeat?.stat.version ?? last.version;
    if (version !== last.version) last = { version, seenAt: performance.now() };
    return heartbeat;
  }, (heartbeat) => heartbeat === undefined);
  const silentMs = performance.now() - last.seenAt;
  assert.ok(silentMs < SESSION_MS * 3 / 4, `the session ended ${silentMs} ms after its last write`);
}

/** A shorter session on the same follower announces the expiry, so that the daemon cannot learn of it. */
async function freezeBeforeExpiry({ leader }: Cluster, shorter: ZooKeeper): Promise<void> {
  await until(() => shorter.setData("/", NO_DATA).then(() => false, () => true), Boolean);
  leader.process.signal("SIGSTOP");
}

async function repairEnsemble({ log, unusedFollower }: Cluster): Promise<void> {
  await log.unblock();
  unusedFollower.resume();
}

async function assertOrderlyTakeover({ leader, standby, events }: Cluster): Promise<void> {
  const expected = ["leader started", "leader stopped", "leader released", "standby started"];
  const seen = await until(events, ({ length }) => length >= expected.length);
  assert.deepEqual(seen, expected, [seen, leader.process.text, standby.process.text].join("\n\n"));
}

apacheTest("after an early expiry, the standby waits for the leader's hook", async () => {
  await using cluster = await startCluster();
  await blockPings(cluster);
  await assertEarlyExpiry(cluster);
  await repairEnsemble(cluster);
  await cluster.leader.says("state=expired");
  await assertOrderlyTakeover(cluster);
});

fullApacheTest("after an early expiry, the standby waits for a frozen leader's guard", async () => {
  await using cluster = await startCluster();
  const { leader } = cluster;
  await using shorter = await connect(leader.link.address, {
    sessionTimeoutMs: SESSION_MS - 2000,
    signal: testTimeout(),
  });
  await blockPings(cluster);
  await Promise.all([freezeBeforeExpiry(cluster, shorter), assertEarlyExpiry(cluster)]);
  await repairEnsemble(cluster);
  await assertOrderlyTakeover(cluster);
  assert.doesNotMatch(leader.process.text, /state=suspended/);
  leader.process.signal("SIGCONT");
  await leader.says("state=expired");
});
