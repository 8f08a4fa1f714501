import assert from "node:assert/strict";
import type { Configuration } from "../../../src/config/configuration.ts";
import type { HighAvailabilityServices } from "../../../src/coordination/services.ts";
import { openZooKeeperServices } from "../../../src/coordination/zookeeper.ts";
import type { LeaderInformation, Leadership } from "../../../src/election/leadership.ts";
import { createLogger } from "../../../src/base/log/logger.ts";
import { freePort } from "../../support/ports.ts";
import { until } from "../../support/until.ts";
import { testConfiguration } from "../../support/examples/configuration.ts";
import { shortOrFull } from "../../support/full_run.ts";
import { ADDRESS, errorOf, layout, LIMIT_MS, loss, TestElection } from "./test_election.ts";

const EXPIRIES = shortOrFull(2, 5);
const signal = AbortSignal.timeout(LIMIT_MS * 5);

/** The services of a daemon, opened from its configuration. */
class Daemon implements AsyncDisposable {
  readonly log: string[] = [];
  readonly services: HighAvailabilityServices;

  constructor(quorum: string, zookeeper: Partial<Configuration["zookeeper"]> = {}) {
    const configuration = testConfiguration();
    const options = { sessionTimeoutMs: 1000, connectionTimeoutMs: 1000, ...zookeeper };
    this.services = openZooKeeperServices(
      { ...configuration, zookeeper: { ...configuration.zookeeper, quorum, ...options } },
      { logger: createLogger("test", { write: (line) => this.log.push(line) }) },
    );
  }

  campaign(): Promise<Leadership> {
    return this.services.campaign({ participant: "daemon", signal });
  }

  /** Returns the session ID once the session is connected. */
  async sessionId(): Promise<bigint> {
    const isConnected = () => this.services.connection.value.kind === "connected";
    await until(isConnected, Boolean, { intervalMs: 1 });
    const state = this.services.connection.value;
    assert.ok(state.kind === "connected");
    return BigInt(state.sessionId);
  }

  logged(pattern: RegExp): number {
    return this.log.filter((line) => pattern.test(line)).length;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.services[Symbol.asyncDispose]();
  }
}

Deno.test("openZooKeeperServices() campaigns again in a new session after the old one expires", async () => {
  await using election = await TestElection.start();
  await using daemon = new Daemon(election.server.address);
  const epochs: bigint[] = [];
  const sessions = new Set<bigint>();
  for (let round = 0; round < EXPIRIES; round++) {
    const leadership = await daemon.campaign();
    await leadership.publish(ADDRESS, { signal });
    const id = await daemon.sessionId();
    for (const path of [layout.connectionInfo, layout.details, await election.pathOf("daemon")]) {
      assert.equal((await election.observer.exists(path))?.ephemeralOwner, id);
    }
    await election.server.expire(id);
    await loss(leadership);
    epochs.push(leadership.epoch);
    sessions.add(id);
    await leadership.release();
  }
  assert.equal(sessions.size, EXPIRIES);
  assert.deepEqual(epochs, epochs.toSorted((a, b) => a < b ? -1 : 1));
  assert.equal(daemon.logged(/ERROR .*session ended, opening a new one state=expired/), EXPIRIES);
});

Deno.test("openZooKeeperServices() keeps waiting for leadership in a new session when one expires", async () => {
  await using election = await TestElection.start();
  await using rival = await election.candidate("rival");
  const leadership = await rival.campaign();
  await using daemon = new Daemon(election.server.address);
  const waiting = daemon.campaign();
  for (let round = 0; round < EXPIRIES; round++) {
    await election.queued("rival", "daemon");
    const before = await election.pathOf("daemon");
    await election.server.expire(await daemon.sessionId());
    await until(() => election.pathOf("daemon"), (path) => path !== before);
  }
  assert.deepEqual(await election.queue(), ["rival", "daemon"]);
  await leadership.release();
  assert.equal((await waiting).lost.aborted, false);
});

Deno.test("openZooKeeperServices() leads again after its session expired while disconnected", async () => {
  await using election = await TestElection.start();
  const proxy = election.proxy();
  await using daemon = new Daemon(proxy.address);
  const leadership = await daemon.campaign();
  await proxy.setMode("refuse");
  proxy.cutConnections();
  await loss(leadership);
  const again = daemon.campaign();
  await election.queued();
  await proxy.setMode("pass");
  assert.ok((await again).epoch > leadership.epoch);
  await leadership.release();
  assert.deepEqual(await election.queue(), ["daemon"]);
  // Logged every few seconds: the number depends on how soon the expired session is noticed.
  assert.ok(daemon.logged(/WARN .*ZooKeeper cannot be reached/) > 0);
});

Deno.test("openZooKeeperServices() keeps following the leader across sessions", async () => {
  await using election = await TestElection.start();
  await using rival = await election.candidate("rival");
  const { leaderSessionId } = await rival.lead();
  await using daemon = new Daemon(election.server.address);
  const stop = new AbortController();
  const received: (LeaderInformation | undefined)[] = [];
  const following = (async () => {
    for await (const leader of daemon.services.followLeader({ signal: stop.signal })) {
      received.push(leader);
    }
  })();
  const knows = (id: string | undefined) =>
    until(() => received.at(-1)?.leaderSessionId, (last) => received.length > 0 && last === id);
  await knows(leaderSessionId);
  for (let round = 0; round < EXPIRIES; round++) {
    const before = received.length;
    await election.server.expire(await daemon.sessionId());
    await until(() => received.length, (length) => length > before);
    assert.equal(received[before], undefined);
    await knows(leaderSessionId);
  }
  stop.abort();
  await following;
  assert.equal(received.at(-1)?.leaderSessionId, leaderSessionId);
});

Deno.test("openZooKeeperServices() deletes all its nodes when it is disposed", async () => {
  await using election = await TestElection.start();
  {
    await using daemon = new Daemon(election.server.address);
    const leadership = await daemon.campaign();
    await leadership.publish(ADDRESS, { signal });
  }
  assert.deepEqual(await election.nodes(), []);
  assert.equal(await election.observer.exists(layout.connectionInfo), undefined);
  assert.equal(await election.observer.exists(layout.details), undefined);
});

Deno.test("openZooKeeperServices() keeps trying to connect until it is stopped", async () => {
  const quorum = `127.0.0.1:${freePort()}`;
  await using daemon = new Daemon(quorum);
  const stop = new AbortController();
  const reason = new Error("the daemon stops");
  const campaigning = daemon.services.campaign({ participant: "daemon", signal: stop.signal });
  const error = errorOf(campaigning);
  const following = (async () => {
    for await (const leader of daemon.services.followLeader({ signal: stop.signal })) {
      assert.equal(leader, undefined);
    }
  })();
  await until(
    () => daemon.logged(/WARN .*cannot be reached, trying again/),
    (count) => count === 1,
  );
  assert.match(daemon.log.join(""), new RegExp(`quorum=${quorum} server=${quorum} error=`));
  const { value } = daemon.services.connection;
  assert.ok(value.kind === "connecting" && value.lastError !== undefined);
  stop.abort(reason);
  assert.equal(await error, reason);
  await following;
});

Deno.test("openZooKeeperServices() can restrict its nodes to their creator", async () => {
  await using election = await TestElection.start();
  const authorization = [{ scheme: "digest", credential: "flink:secret" }];
  await using daemon = new Daemon(election.server.address, { acl: "creator", authorization });
  const leadership = await daemon.campaign();
  await leadership.publish(ADDRESS, { signal });
  for (const path of [layout.connectionInfo, layout.details, `${layout.latch}/`]) {
    const node = path.endsWith("/") ? path + (await election.nodes())[0] : path;
    const { acl } = await election.observer.getAcl(node).catch((error) => {
      // A client that may not read a node may not read its ACL either.
      assert.equal(error.code, "NoAuth");
      return { acl: [] };
    });
    assert.deepEqual(acl, []);
  }
  await using stranger = new Daemon(election.server.address);
  await assert.rejects(stranger.campaign(), { code: "NoAuth" });
  assert.equal((await election.nodes()).length, 1);
});
