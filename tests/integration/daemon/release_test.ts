import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { connect, type ZooKeeper } from "#zookeeper";
import {
  type ReleaseOptions,
  type ReleaseOutcome,
  releaseSession,
  takeOverSessionFile,
} from "../../../src/supervisor/release/release_session.ts";
import { decodeRecord } from "../../../src/supervisor/release/session_record.ts";
import { delay } from "../../../src/base/async/delay.ts";
import { createLogger } from "../../../src/base/log/logger.ts";
import { firstOrAll, fullTest, shortOrFull } from "../../support/full_run.ts";
import { TcpProxy } from "../../support/tcp_proxy.ts";
import { testTimeout } from "../../support/test_timeout.ts";
import { TestProcess } from "../../support/process.ts";
import { until } from "../../support/until.ts";
import { ZooKeeperEnsemble } from "../../support/zookeeper_ensemble.ts";
import { ZooKeeperServer } from "../../support/zookeeper_server.ts";
import { apacheTest } from "../../support/zookeeper_kind.ts";
import { isAlive } from "../../support/process_tree.ts";
import { LocalCluster } from "../../support/daemons/local_cluster.ts";
import { MasterdHome } from "../../support/daemons/masterd_home.ts";

const fullApacheTest = shortOrFull(fullTest, apacheTest);

const NODE = "/leader";
const STOP_POST = ["env", "MASTERD_UNIT=masterd-jobmanager@8081.service", "SERVICE_RESULT=signal"];
const holderScript = fileURLToPath(new URL("session_holder.ts", import.meta.url));

/** A daemon that owns a session, and another client that watches its node. */
class TestDaemon implements AsyncDisposable {
  readonly #stack = new AsyncDisposableStack();
  readonly path: string;

  static async start(quorum: string): Promise<TestDaemon> {
    const home = await MasterdHome.create({});
    const observer = await connect(quorum, { signal: testTimeout() });
    const workload = `test-${crypto.randomUUID()}`;
    const path = `${home.homeDir}/a.session`;
    const holder = TestProcess.start(Deno.execPath(), {
      args: ["run", "-A", "--quiet", holderScript, quorum, path, NODE, workload],
    });
    return new TestDaemon(home, observer, holder, path);
  }

  private constructor(
    readonly home: MasterdHome,
    readonly observer: ZooKeeper,
    readonly holder: TestProcess,
    path: string,
  ) {
    this.path = path;
    for (const part of [home, observer, holder]) this.#stack.use(part);
  }

  /** Waits until the daemon is ready, and returns the PID of its command. */
  async ready(): Promise<number> {
    const { text } = await this.holder.waitForLine((line) => line.startsWith("holds"));
    return Number(/\d+$/.exec(text)![0]);
  }

  release(options: Partial<ReleaseOptions> = {}): Promise<ReleaseOutcome> {
    return releaseSession(this.path, {
      logger: createLogger("test", { write: () => {} }),
      signal: new AbortController().signal,
      ...options,
    });
  }

  async owner(): Promise<bigint | undefined> {
    await this.observer.sync(NODE);
    return (await this.observer.exists(NODE))?.ephemeralOwner;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    // Stops the daemon gracefully so that its command exits, unless it is frozen.
    this.holder.signal("SIGCONT");
    await this.holder.stop();
    await this.#stack.disposeAsync();
  }
}

function takeOver(path: string): Promise<AsyncDisposable> {
  const logger = createLogger("test", { write: () => {} });
  return takeOverSessionFile(path, { logger, signal: testTimeout() });
}

// An aborted wait for the lock ends shortly after its owner exits: see lockWithin().
const GIVEN_UP_WAIT = { sanitizeOps: false };

Deno.test("release deletes the candidate of a killed daemon once its command is dead (T20)", async () => {
  await using server = await ZooKeeperServer.start();
  await using daemon = await TestDaemon.start(server.address);
  const child = await daemon.ready();
  const gone = Promise.withResolvers<boolean>();
  await daemon.observer.exists(NODE, { watch: () => isAlive(child).then(gone.resolve) });
  await daemon.holder.kill();
  assert.ok(await isAlive(child));
  const { code, text } = await daemon.home.run("release", "--session-file", daemon.path);
  assert.equal(code, 0, text);
  assert.match(text, /^released: the session is closed$/m);
  assert.equal(await gone.promise, false);
  assert.equal(await daemon.owner(), undefined);
  const again = await daemon.home.run("release", "--session-file", daemon.path);
  assert.equal(again.code, 0);
  assert.match(again.text, /^no-file: /m);
});

Deno.test("a late or repeated release does not affect the next leader (T34)", async () => {
  await using server = await ZooKeeperServer.startQuick();
  await using daemon = await TestDaemon.start(server.address);
  await daemon.ready();
  await daemon.holder.kill();
  const record = await Deno.readFile(daemon.path);
  assert.deepEqual(await daemon.release(), { kind: "released" });
  await daemon.observer.create(NODE, new Uint8Array(), { mode: "ephemeral" });
  await Deno.writeFile(daemon.path, record, { mode: 0o600 });
  assert.deepEqual(await daemon.release(), { kind: "already-over" });
  assert.equal(await daemon.owner(), daemon.observer.credentials.id);
});

fullTest("release accepts a session that has already expired", async () => {
  await using server = await ZooKeeperServer.startQuick();
  await using daemon = await TestDaemon.start(server.address);
  await daemon.ready();
  await daemon.holder.kill();
  await server.expire((await daemon.owner())!);
  assert.deepEqual(await daemon.release(), { kind: "already-over" });
  assert.deepEqual(await daemon.home.leftovers(), []);
});

Deno.test(
  "release does nothing while a frozen daemon still owns its session",
  GIVEN_UP_WAIT,
  async () => {
    await using server = await ZooKeeperServer.startQuick();
    await using daemon = await TestDaemon.start(server.address);
    const child = await daemon.ready();
    const owner = await daemon.owner();
    daemon.holder.signal("SIGSTOP");
    assert.deepEqual(await daemon.release({ lockLimitMs: 200 }), { kind: "still-held" });
    assert.ok(await isAlive(child));
    assert.equal(await daemon.owner(), owner);
    daemon.holder.signal("SIGCONT");
    assert.equal((await daemon.holder.stop()).code, 0);
    assert.deepEqual(await daemon.release(), { kind: "no-file" });
    assert.ok(!daemon.holder.text.includes("suspended"), daemon.holder.text);
  },
);

fullTest("release fails while the server is frozen, and succeeds when it is back", async () => {
  await using server = await ZooKeeperServer.startQuick();
  await using daemon = await TestDaemon.start(server.address);
  await daemon.ready();
  await daemon.holder.kill();
  server.freeze();
  assert.equal((await daemon.release({ closeLimitMs: 700 })).kind, "unreachable");
  server.resume();
  const outcome = await until(() => daemon.release(), ({ kind }) => kind !== "unreachable");
  assert.ok(["released", "already-over"].includes(outcome.kind), outcome.kind);
  assert.deepEqual(await daemon.home.leftovers(), []);
});

Deno.test("release fails without ZooKeeper, exit code 69", async () => {
  await using server = await ZooKeeperServer.startQuick();
  await using daemon = await TestDaemon.start(server.address);
  await daemon.ready();
  await daemon.holder.kill();
  await server.stop();
  const { code, text } = await daemon.home.run("release", "--session-file", daemon.path);
  assert.equal(code, 69, text);
  assert.match(text, /^unreachable: the session cannot be closed and will expire: .*refused/mi);
});

for (const mode of firstOrAll(1, ["drop", "refuse"] as const)) {
  Deno.test(`before a restart by systemd, release leaves ZooKeeper in mode ${mode} to the next daemon`, async () => {
    await using server = await ZooKeeperServer.startQuick();
    await using link = TcpProxy.start({ target: server.address });
    await using daemon = await TestDaemon.start(link.address);
    const child = await daemon.ready();
    await daemon.holder.kill();
    await link.setMode(mode);
    const release = daemon.home.startBy(STOP_POST, "release", "--session-file", daemon.path);
    assert.equal((await release.ends()).code, 69, release.text);
    if (mode === "drop") assert.match(release.text, /No server closed the session within 300 ms/);
    assert.ok(!await isAlive(child));
    const next = takeOver(daemon.path);
    await link.setMode("pass");
    await using _ = await next;
    assert.equal(await daemon.owner(), undefined);
  });
}

fullTest(
  "before a restart by systemd, release waits longer for ZooKeeper only if the master has led until its death",
  async () => {
    await using cluster = await LocalCluster.create();
    const { home, server, ports: [former, current] } = cluster;
    const fileOf = (port: number) => cluster.path(`run/masterd-${Deno.hostname()}-${port}.session`);
    const leads = async (port: number) => decodeRecord(await Deno.readFile(fileOf(port)))?.isLeader;
    await cluster.start();
    await cluster.operate("switchover");
    await until(async () => await leads(current) && !await leads(former), Boolean);
    server.freeze();
    using _ = { [Symbol.dispose]: () => server.resume() };
    for (const [port, limitMs] of [[former, 300], [current, 2000]] as const) {
      await cluster.masters.get(port)!.kill();
      const release = home.startBy(STOP_POST, "release", "--session-file", fileOf(port));
      assert.equal((await release.ends()).code, 69, release.text);
      assert.match(release.text, new RegExp(`within ${limitMs} ms`));
    }
  },
);

Deno.test("the next daemon completes a release that has held the lock for long, and failed", async () => {
  await using server = await ZooKeeperServer.startQuick();
  await using daemon = await TestDaemon.start(server.address);
  const child = await daemon.ready();
  await daemon.holder.kill();
  const otherRelease = await Deno.open(daemon.path);
  await otherRelease.lock(true);
  const next = takeOver(daemon.path);
  // Longer than `masterd release` waits for the lock.
  await delay(1200, { signal: testTimeout() });
  otherRelease.close();
  await using _ = await next;
  assert.ok(!await isAlive(child));
  assert.equal(await daemon.owner(), undefined);
});

fullApacheTest("release skips a frozen server in an ensemble of three", async () => {
  await using ensemble = await ZooKeeperEnsemble.start();
  await using daemon = await TestDaemon.start(ensemble.address);
  await daemon.ready();
  const [follower] = await ensemble.followers();
  await daemon.holder.kill();
  follower!.freeze();
  assert.deepEqual(await daemon.release(), { kind: "released" });
  const observer = await connect((await ensemble.leader()).address, {
    signal: testTimeout(),
  });
  assert.equal(await observer.exists(NODE), undefined);
  await observer.close();
  follower!.resume();
});
