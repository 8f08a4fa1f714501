import assert from "node:assert/strict";
import type { ZooKeeper } from "#zookeeper";
import type { Leadership } from "../../../src/election/leadership.ts";
import { firstOrAll } from "../../support/full_run.ts";
import { until } from "../../support/until.ts";
import { ZooKeeperEnsemble } from "../../support/zookeeper_ensemble.ts";
import type { ZooKeeperServer } from "../../support/zookeeper_server.ts";
import { apacheTest } from "../../support/zookeeper_kind.ts";
import { Candidate, layout, LIMIT_MS, loss, openSession, renewal } from "./test_election.ts";

const SESSION_TIMEOUT_MS = 2000;

/** A follower without a leader keeps answering its clients for this many ticks of half a second. */
const SYNC_LIMIT = 60;

async function candidate(
  participant: string,
  address: string,
  sessionTimeoutMs = SESSION_TIMEOUT_MS,
): Promise<Candidate> {
  return new Candidate(participant, await openSession(address, { sessionTimeoutMs }));
}

function serverOf({ state }: ZooKeeper): string | undefined {
  return state.kind === "connected" ? state.server : undefined;
}

/** Reconnects the session until a follower has renewed the lease; returns its address. */
async function moveToFollower(
  zk: ZooKeeper,
  leadership: Leadership,
  leader: ZooKeeperServer,
): Promise<string | undefined> {
  const reason = new Error("the test wants a follower");
  return await until(async () => {
    // The client leaves a follower that is slow, for example one that has just been resumed.
    await renewal(leadership);
    const server = serverOf(zk);
    if (server === leader.address) zk.reconnect(reason);
    return server;
  }, (server) => server !== undefined && server !== leader.address);
}

apacheTest("Leadership survives a rolling restart of three servers", async () => {
  await using ensemble = await ZooKeeperEnsemble.start();
  await using one = await candidate("one", ensemble.address, 10_000);
  const leadership = await one.campaign();
  const { lost } = leadership;
  for (const server of ensemble.servers) {
    await server.restart();
    const limitMs = LIMIT_MS;
    await until(() => ensemble.followers(), (followers) => followers.length === 2, { limitMs });
    await renewal(leadership);
  }
  assert.equal(lost.aborted, false, String(lost.reason));
  await leadership.release();
});

apacheTest(
  "Leadership survives when its server freezes or is partitioned from the quorum",
  async () => {
    await using ensemble = await ZooKeeperEnsemble.start({ settings: { syncLimit: SYNC_LIMIT } });
    const leader = await ensemble.leader();
    // The lease must cover the change of the server, also on a busy machine.
    await using one = await candidate("one", ensemble.address, 10_000);
    const leadership = await one.campaign();
    const breaks = [
      async (server: ZooKeeperServer) => {
        server.freeze();
        return await Promise.resolve(() => server.resume());
      },
      async (server: ZooKeeperServer) => {
        const link = ensemble.link(server, leader);
        await link.setMode("drop");
        return () => link.setMode("pass");
      },
    ];
    for (const breakServer of breaks) {
      const address = await moveToFollower(one.zk, leadership, leader);
      const server = ensemble.servers.find((server) => server.address === address)!;
      const repair = await breakServer(server);
      await until(() => serverOf(one.zk), (now) => now !== undefined && now !== address);
      await renewal(leadership);
      assert.equal(leadership.lost.aborted, false, String(leadership.lost.reason));
      await repair();
    }
    await leadership.release();
  },
);

apacheTest(
  "a leader connected to a server without a quorum loses leadership before another leads (T1)",
  async (t) => {
    await using ensemble = await ZooKeeperEnsemble.start({ settings: { syncLimit: SYNC_LIMIT } });
    const leader = await ensemble.leader();
    const [follower] = await ensemble.followers();
    const link = ensemble.link(follower!, leader);
    await using reader = await openSession(follower!.address);
    for (const mode of firstOrAll(1, ["drop", "hold-requests", "hold-replies"] as const)) {
      await t.step(mode, async () => {
        await using first = await candidate("first", follower!.address);
        await using second = await candidate("second", leader.address);
        const leadership = await first.campaign();
        let lostAt = Infinity;
        leadership.lost.addEventListener("abort", () => lostAt = performance.now());
        const waiting = second.campaign();
        const electedAt = waiting.then(() => performance.now());
        await link.setMode(mode);
        // It answers requests that need no leader.
        await reader.exists(layout.latch);
        const reason = await loss(leadership);
        assert.equal(reason.message, "Leadership ended: its lease expired");
        // A reconnect that reaches the leader would keep the session, and its node, alive.
        await link.setMode("drop");
        assert.ok(lostAt < await electedAt, `${lostAt} ${await electedAt}`);
        assert.ok(leadership.deadline() < await electedAt);
        await link.setMode("pass");
        await leadership.release();
        await (await waiting).release();
      });
    }
  },
);
