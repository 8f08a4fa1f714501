import assert from "node:assert/strict";
import { connect, type Watcher, type ZooKeeper } from "#zookeeper";
import { delay } from "../../../src/base/async/delay.ts";
import { fullTest, shortOrFull } from "../../support/full_run.ts";
import { testTimeout } from "../../support/test_timeout.ts";
import { TcpProxy } from "../../support/tcp_proxy.ts";
import { until } from "../../support/until.ts";
import { ZooKeeperEnsemble } from "../../support/zookeeper_ensemble.ts";
import { apacheTest } from "../../support/zookeeper_kind.ts";

const fullApacheTest = shortOrFull(fullTest, apacheTest);

const TICK_TIME_MS = 2000;
const SESSION_TIMEOUT_MS = 4000;
const SESSIONS = 24;

function open(address: string, credentials?: ZooKeeper["credentials"]): Promise<ZooKeeper> {
  const sessionTimeoutMs = SESSION_TIMEOUT_MS;
  return connect(address, {
    sessionTimeoutMs,
    closeTimeoutMs: 0,
    credentials,
    signal: testTimeout(),
  });
}

/** A session that owns a node and has lost its connection. */
async function openAndDisconnect(path: string, address: string): Promise<ZooKeeper["credentials"]> {
  await using proxy = TcpProxy.start({ target: address });
  await using zk = await open(proxy.address);
  await zk.create(path, new Uint8Array(), { mode: "ephemeral" });
  await proxy.setMode("refuse");
  proxy.cutConnections();
  await until(() => zk.state.kind, (kind) => kind === "suspended", { intervalMs: 1 });
  return zk.credentials;
}

/** Opens a session that creates a node with the first write after its handshake. */
async function hold(
  path: string,
  { server, openedAt }: { server: string; openedAt: string | undefined },
): Promise<ZooKeeper> {
  if (openedAt === undefined) {
    const zk = await open(server);
    await zk.create(path, new Uint8Array(), { mode: "ephemeral" });
    return zk;
  }
  const zk = await open(server, await openAndDisconnect(path, openedAt));
  await zk.setData(path, new Uint8Array());
  return zk;
}

function attachSentAt({ state }: ZooKeeper): number {
  assert.ok(state.kind === "connected");
  return state.attachSentAt;
}

// This assumption of lease.ts needs real servers: the handshake resets the session timeout at the
// ZooKeeper leader, and any acknowledged write of the connection confirms this. An acknowledged
// write alone does not reset it: without a handshake, sessions expired half a second earlier.
fullApacheTest(
  "a session lasts for its full timeout from a handshake that a write has confirmed",
  async () => {
    await using ensemble = await ZooKeeperEnsemble.start({
      tickTimeMs: TICK_TIME_MS,
      settings: { syncLimit: 10 },
    });
    const leader = await ensemble.leader();
    const [follower, other] = await ensemble.followers();
    await using observer = await open(leader.address);
    const path = (index: number) => `/held-${index}`;
    const holders = await Promise.all(
      Array.from({ length: SESSIONS }, async (_, index) => {
        // Spread over a tick, so that every phase of the leader's PINGs and expiry checks occurs.
        await delay((index * TICK_TIME_MS) / SESSIONS, { signal: testTimeout() });
        return await hold(path(index), {
          server: follower!.address,
          openedAt: index % 2 === 0 ? undefined : other!.address,
        });
      }),
    );
    const sentAt = holders.map(attachSentAt);
    // The leader may still be applying what the follower has acknowledged.
    await observer.sync("/");
    const deletions = holders.map(() => Promise.withResolvers<number>());
    await Promise.all(holders.map((_, index) => {
      const watch: Watcher = ({ kind }) => {
        if (kind === "deleted") deletions[index]!.resolve(performance.now());
      };
      return observer.getData(path(index), { watch });
    }));
    await ensemble.link(follower!, leader).setMode("drop");
    const deletedAt = await Promise.all(deletions.map(({ promise }) => promise));
    const spareMs = deletedAt.map((at, index) => at - sentAt[index]! - SESSION_TIMEOUT_MS);
    assert.ok(Math.min(...spareMs) >= 0, `${spareMs}`);
    await Promise.all(holders.map((zk) => zk.close()));
  },
);
