import assert from "node:assert/strict";
import { type ProxyMode, TcpProxy } from "../../support/tcp_proxy.ts";
import { until } from "../../support/until.ts";
import { loss, TestElection } from "./test_election.ts";

const SESSION_TIMEOUT_MS = 1500;

/**
 * Ways in which a leader loses its server permanently. T29: each is tested with refused connections
 * and without any response.
 */
const CUTS: Record<string, (proxy: TcpProxy) => Promise<void>> = {
  "has its connections refused": (proxy) => cut(proxy, "refuse"),
  "gets no response (T2)": (proxy) => proxy.setMode("drop"),
  "loses only the responses": (proxy) => proxy.setMode("hold-replies"),
  "loses only the requests": (proxy) => proxy.setMode("hold-requests"),
  "has its connection reset and then gets no response": async (proxy) => {
    // The kernel resets a connection with bytes that the proxy has not read.
    await proxy.setMode("hold-requests");
    await new Promise((resolve) => setTimeout(resolve, SESSION_TIMEOUT_MS / 2));
    await cut(proxy, "drop");
  },
};

async function cut(proxy: TcpProxy, mode: ProxyMode): Promise<void> {
  await proxy.setMode(mode);
  proxy.cutConnections();
}

for (const [what, breakLink] of Object.entries(CUTS)) {
  Deno.test(`a leader that ${what} loses leadership at its deadline, before another master leads`, async () => {
    await using election = await TestElection.start();
    const proxy = election.proxy();
    const sessionTimeoutMs = SESSION_TIMEOUT_MS;
    await using first = await election.candidate("first", {
      address: proxy.address,
      sessionTimeoutMs,
    });
    await using second = await election.candidate("second");
    const leadership = await first.lead();
    let lostAt = Infinity;
    leadership.lost.addEventListener("abort", () => lostAt = performance.now());
    const waiting = second.campaign().then((next) => ({ next, electedAt: performance.now() }));
    await election.queued("first", "second");
    await breakLink(proxy);
    const reason = await loss(leadership);
    const deadline = leadership.deadline();
    // A reconnect that reaches the server would keep the session, and the node, alive.
    await proxy.setMode("drop");
    const { next, electedAt } = await waiting;
    assert.equal(reason.message, "Leadership ended: its lease expired");
    assert.ok(deadline <= lostAt, `${deadline} ${lostAt}`);
    assert.ok(lostAt < electedAt, `lost at ${lostAt}, another leads at ${electedAt}`);
    assert.ok(next.epoch > leadership.epoch);
    await proxy.setMode("pass");
    await leadership.release();
  });
}

Deno.test("a leader whose lease expired deletes its node when ZooKeeper answers again (T11)", async () => {
  await using election = await TestElection.start();
  // Enough time to reconnect, even on a busy machine.
  await using first = await election.candidate("first", {
    sessionTimeoutMs: 4 * SESSION_TIMEOUT_MS,
  });
  await using second = await election.candidate("second");
  const leadership = await first.lead();
  const waiting = second.campaign();
  await election.queued("first", "second");
  await election.server.stop();
  await loss(leadership);
  const releasing = leadership.release();
  // Its session is still alive: a restarted server gives each session its full timeout.
  await election.server.restart();
  await releasing;
  const next = await waiting;
  assert.ok(next.epoch > leadership.epoch);
  assert.deepEqual(await election.queue(), ["second"]);
  await until(() => first.zk.state.kind, (kind) => kind === "connected");
});
