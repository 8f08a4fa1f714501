import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { connect, OPEN_ACL, parentPath, type ZooKeeper } from "#zookeeper";
import { runTogether } from "../../../src/base/async/run_together.ts";
import { SILENT_LOGGER as logger } from "../../../src/base/log/logger.ts";
import { evictLostLeaders } from "../../../src/flink/jobmanager_eviction.ts";
import { JobManagerLease } from "../../../src/flink/jobmanager_lease.ts";
import { monotonicNow } from "../../../src/base/clock.ts";
import { formatSessionId } from "../../../src/zookeeper/relay/session_text.ts";
import { EmbeddedServer } from "../../support/embedded_server.ts";
import { testTimeout } from "../../support/test_timeout.ts";
import { until } from "../../support/until.ts";

const LEASE_MS = 1000;
/** Longer than the lease and the time after a connection. */
const UNDISTURBED_MS = 2500;
const namespace = "/flink";

async function createEphemeral(zk: ZooKeeper, name: string): Promise<string> {
  const path = `${namespace}/${name}`;
  await zk.createPath(parentPath(path));
  await zk.create(path, new Uint8Array(), { mode: "ephemeral" });
  return path;
}

Deno.test("a supervisor evicts only a session whose lease was published and has ended", async () => {
  await using server = await EmbeddedServer.start();
  const open = () => connect(server.address, { sessionTimeoutMs: 600_000, signal: testTimeout() });
  await using leader = await open();
  await using standby = await open();
  await using first = await open();
  await using second = await open();
  const owned = await Promise.all([
    "leader/latch/a-latch-0000000000",
    "leader/job-1/connection_info",
    "jobgraphs/1/locks/a",
    "execution-plans/1/locks/a",
    "jobs/1/checkpoints/7/locks/a",
  ].map((name) => createEphemeral(leader, name)));
  const others = await Promise.all(
    ["leader/latch/b-latch-0000000001", "jobs/1/checkpoints/7/locks/b"]
      .map((name) => createEphemeral(standby, name)),
  );
  const existing = async (paths: readonly string[]) =>
    (await Promise.all(paths.map((path) => standby.exists(path)))).filter(Boolean).length;
  const deadlinesAtKills: number[] = [];
  const lease: JobManagerLease = new JobManagerLease({
    name: "a:1",
    leaseMs: LEASE_MS,
    namespace,
    acl: OPEN_ACL,
    killJobManager: () => Promise.resolve(void deadlinesAtKills.push(lease.deadline())),
    logger,
  });
  /** Renews the lease in this session of the supervisor while the action runs. */
  const renew = (zk: ZooKeeper, action: () => Promise<unknown>) =>
    runTogether([
      (signal) => lease.keep({ connected: () => Promise.resolve(zk) }, signal),
      action,
    ], testTimeout());
  const leases = async () => {
    const parent = `${namespace}/masterd-leases`;
    const { children } = await standby.getChildren(parent);
    const nodes = await Promise.all(children.map((name) => standby.getData(`${parent}/${name}`)));
    return nodes.map(({ data }) => new TextDecoder().decode(data));
  };
  const renewal = () => {
    const start = monotonicNow();
    return until(() => lease.deadline(), (deadline) => deadline > start + LEASE_MS / 2);
  };

  const sessions = { connected: () => Promise.resolve(standby) };
  await runTogether([
    (signal) => evictLostLeaders({ sessions, namespace, isOwn: () => false, logger }, signal),
    async () => {
      // As with a JobManager without a lease, the silent node does not name the leader's session.
      lease.sessions.set(["0x1"]);
      await renew(first, renewal);
      await sleep(UNDISTURBED_MS);
      assert.equal(await existing(owned), owned.length);

      // A new session of the supervisor leaves no second node, which would be silent.
      await renew(second, async () => {
        await renewal();
        assert.equal((await leases()).length, 1);
        await first.close();
        await renewal();
        const session = formatSessionId(leader.credentials.id);
        lease.sessions.set([session]);
        await until(leases, (all) => all.length === 1 && all[0]!.includes(session));
      });

      await until(() => existing(owned), (count) => count < owned.length, { intervalMs: 5 });
      assert.ok(monotonicNow() > lease.deadline());
      await until(() => existing(owned), (count) => count === 0);
      assert.equal(await existing(others), others.length);

      const lastDeadline = lease.deadline();
      await renew(second, renewal);
      assert.equal(deadlinesAtKills.at(-1), lastDeadline, "it is killed before any renewal");
    },
  ], testTimeout());
});

Deno.test("a JobManager without its latch node is killed, unless it has left the election itself", async () => {
  await using server = await EmbeddedServer.start();
  await using zk = await connect(server.address, {
    sessionTimeoutMs: 600_000,
    signal: testTimeout(),
  });
  const session = formatSessionId(zk.credentials.id);
  const cases = [
    { hasEnded: true, isConnected: false, hasLatch: true, isKilled: false },
    { hasEnded: true, isConnected: true, hasLatch: false, isKilled: true },
    { hasEnded: false, isConnected: false, hasLatch: false, isKilled: true },
    { hasEnded: false, isConnected: true, hasLatch: false, isKilled: false },
    { hasEnded: false, isConnected: false, hasNewSession: true, hasLatch: true, isKilled: true },
  ];
  for (const one of cases) {
    const events: string[] = [];
    const lease = new JobManagerLease({
      name: "a:1",
      leaseMs: 600_000,
      namespace,
      acl: OPEN_ACL,
      killJobManager: () => Promise.resolve(void events.push("killed")),
      logger,
    });
    lease.onRenewal(() => events.push("renewed"));
    const beat = async () => {
      await runTogether([
        (signal) => lease.keep({ connected: () => Promise.resolve(zk) }, signal),
        () => until(() => events.includes("renewed"), Boolean),
      ], testTimeout());
      return events.splice(0)[0];
    };
    const latch = await createEphemeral(zk, "leader/latch/a-latch-0000000000");
    lease.sessions.set([session]);
    assert.equal(await beat(), "renewed");
    lease.connected = one.isConnected ? [session] : one.hasNewSession ? ["0x1"] : [];
    lease.hasEnded = () => one.hasEnded;
    if (!one.hasLatch) await zk.delete(latch);
    assert.equal(await beat(), one.isKilled ? "killed" : "renewed", JSON.stringify(one));
    if (one.hasLatch) await zk.delete(latch);
  }
});
