import assert from "node:assert/strict";
import { joinPath, OPEN_ACL, parentPath, type ZooKeeper } from "#zookeeper";
import { encodeDetails, encodeLeaderInformation } from "../../../src/election/leader_format.ts";
import { publish } from "../../../src/election/leader_publication.ts";
import { followLeader } from "../../../src/election/leader_retrieval.ts";
import type { LeaderInformation } from "../../../src/election/leadership.ts";
import { createLogger } from "../../../src/base/log/logger.ts";
import { until } from "../../support/until.ts";
import { ADDRESS, layout, LIMIT_MS, openSession, TestElection } from "./test_election.ts";

const SWITCHES = 300;
const signal = AbortSignal.timeout(LIMIT_MS * 5);

/** Follows the leader and records everything that is reported. */
class Follower implements AsyncDisposable {
  readonly received: (LeaderInformation | undefined)[] = [];
  readonly log: string[] = [];
  readonly ended: Promise<void>;
  readonly #stop = new AbortController();

  constructor(zk: ZooKeeper, options: { tolerateSuspendedConnections?: boolean } = {}) {
    this.ended = this.#follow(zk, options);
    // A test that awaits the end sees the error; otherwise it is ignored.
    this.ended.catch(() => {});
  }

  /** The reported leaders by session ID. */
  get ids(): (string | undefined)[] {
    return this.received.map((leader) => leader?.leaderSessionId);
  }

  async count(count: number): Promise<void> {
    await until(() => this.received.length, (length) => length >= count);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort();
    await this.ended;
  }

  async #follow(
    zk: ZooKeeper,
    tolerance: { tolerateSuspendedConnections?: boolean },
  ): Promise<void> {
    const logger = createLogger("test", { write: (line) => this.log.push(line) });
    const { signal } = this.#stop;
    for await (const leader of followLeader(zk, { layout, logger, signal, ...tolerance })) {
      this.received.push(leader);
    }
  }
}

/** Writes only the node that a Flink leader would write. */
async function publishAsFlink(election: TestElection, data: Uint8Array): Promise<void> {
  await election.observer.createPath(parentPath(layout.connectionInfo));
  await election.observer.create(layout.connectionInfo, data, { mode: "ephemeral" });
}

Deno.test("followLeader() reports no leader, a leader, another one, and none again", async () => {
  await using election = await TestElection.start();
  const { first, second } = await election.pair();
  await using follower = new Follower(election.observer);
  await follower.count(1);
  const one = await first.lead();
  await follower.count(2);
  await one.release();
  await follower.count(3);
  const two = await second.lead();
  await follower.count(4);
  await second.zk.close();
  await follower.count(5);
  const { leaderSessionId: a } = one;
  const { leaderSessionId: b } = two;
  assert.deepEqual(follower.ids, [undefined, a, undefined, b, undefined]);
  assert.deepEqual(follower.received[1], {
    leaderSessionId: a,
    address: "http://localhost:8081",
    details: { ...ADDRESS, epoch: one.epoch, version: "0.0.0" },
  });
});

Deno.test("followLeader() reports an existing leader first", async () => {
  await using election = await TestElection.start();
  await using candidate = await election.candidate("one");
  const leadership = await candidate.lead();
  await using follower = new Follower(election.observer);
  await follower.count(1);
  assert.deepEqual(follower.ids, [leadership.leaderSessionId]);
});

Deno.test("followLeader() without tolerance reports no leader while suspended, and the leader afterwards", async () => {
  await using election = await TestElection.start();
  const proxy = election.proxy();
  await using candidate = await election.candidate("one");
  const { leaderSessionId } = await candidate.lead();
  await using zk = await openSession(proxy.address);
  await using follower = new Follower(zk, { tolerateSuspendedConnections: false });
  await follower.count(1);
  await proxy.setMode("refuse");
  proxy.cutConnections();
  await follower.count(2);
  await proxy.setMode("pass");
  await follower.count(3);
  assert.deepEqual(follower.ids, [leaderSessionId, undefined, leaderSessionId]);
});

Deno.test("followLeader() keeps the leader during a ZooKeeper restart, and reports when it resigns", async () => {
  await using election = await TestElection.start();
  await using candidate = await election.candidate("one", { sessionTimeoutMs: 10_000 });
  const leadership = await candidate.lead();
  await using zk = await openSession(election.server.address, { sessionTimeoutMs: 10_000 });
  await using follower = new Follower(zk);
  await follower.count(1);
  await election.server.restart();
  await zk.connected({ signal });
  await leadership.release();
  await follower.count(2);
  assert.deepEqual(follower.ids, [leadership.leaderSessionId, undefined]);
});

Deno.test("followLeader() reports a change of leader that happened while it was disconnected", async () => {
  await using election = await TestElection.start();
  const proxy = election.proxy();
  const { first, second } = await election.pair();
  const one = await first.lead();
  await using zk = await openSession(proxy.address);
  await using follower = new Follower(zk);
  await follower.count(1);
  await proxy.setMode("refuse");
  proxy.cutConnections();
  await one.release();
  const two = await second.lead();
  await proxy.setMode("pass");
  await follower.count(2);
  assert.deepEqual(follower.ids, [one.leaderSessionId, two.leaderSessionId]);
});

Deno.test("followLeader() reports a leader other than masterd without details", async () => {
  await using election = await TestElection.start();
  const leader = { address: "http://flink:8081", leaderSessionId: crypto.randomUUID() };
  await publishAsFlink(election, encodeLeaderInformation(leader));
  await using follower = new Follower(election.observer);
  await follower.count(1);
  assert.deepEqual(follower.received, [leader]);
  assert.deepEqual(follower.log, []);
});

Deno.test("followLeader() ignores an unreadable document and one of another leadership", async () => {
  await using election = await TestElection.start();
  const { observer } = election;
  const leader = { address: "http://flink:8081", leaderSessionId: crypto.randomUUID() };
  await publishAsFlink(election, encodeLeaderInformation(leader));
  const details = { ...ADDRESS, epoch: 7n, version: "1" };
  const stale = encodeDetails({ leaderSessionId: crypto.randomUUID(), details });
  await observer.create(layout.details, stale);
  await using follower = new Follower(observer);
  await follower.count(1);
  await observer.setData(layout.details, new TextEncoder().encode("{[foreign"));
  await observer.setData(layout.details, new Uint8Array(900_000).fill(0xff));
  const own = encodeDetails({ leaderSessionId: leader.leaderSessionId, details });
  await observer.setData(layout.details, own);
  await follower.count(2);
  assert.deepEqual(follower.received, [leader, { ...leader, details }]);
});

Deno.test("followLeader() treats unreadable bytes as no leader, and warns once", async () => {
  await using election = await TestElection.start();
  await using candidate = await election.candidate("one");
  const { observer } = election;
  await publishAsFlink(election, new TextEncoder().encode("foreign bytes"));
  await observer.create(layout.details, new Uint8Array());
  await using follower = new Follower(observer);
  await follower.count(1);
  for (let round = 0; round < 5; round++) {
    const { version } = await observer.setData(layout.details, new Uint8Array([round]));
    assert.equal(version, round + 1);
  }
  const { leaderSessionId } = await candidate.lead();
  await follower.count(2);
  assert.deepEqual(follower.ids, [undefined, leaderSessionId]);
  assert.equal(follower.log.length, 1, follower.log.join(""));
  assert.match(
    follower.log[0]!,
    /WARN .*cannot be read path=.*connection_info error=.*Java stream/,
  );
});

Deno.test("followLeader() does not report writes that change nothing", async () => {
  await using election = await TestElection.start();
  await using candidate = await election.candidate("one");
  const leadership = await candidate.lead();
  await using follower = new Follower(election.observer);
  await follower.count(1);
  for (const path of [layout.connectionInfo, layout.details]) {
    const { data } = await election.observer.getData(path);
    for (let round = 0; round < 5; round++) await election.observer.setData(path, data);
  }
  await leadership.release();
  await follower.count(2);
  assert.deepEqual(follower.ids, [leadership.leaderSessionId, undefined]);
});

Deno.test("followLeader() never reports a mix of the old and the new leader", async () => {
  await using election = await TestElection.start();
  await using writer = await openSession(election.server.address);
  await using follower = new Follower(election.observer);
  await follower.count(1);
  const publisher = { zk: writer, layout, acl: OPEN_ACL, latchPath: layout.latch };
  const details = { ...ADDRESS, epoch: 1n, version: "0.0.0" };
  let last = "";
  for (let round = 0; round < SWITCHES; round++) {
    last = crypto.randomUUID();
    await publish(publisher, { leaderSessionId: last, details }, signal);
  }
  await until(() => follower.ids.at(-1), (id) => id === last);
  assert.ok(follower.received.length > SWITCHES / 20, `it saw only ${follower.received.length}`);
  const torn = follower.received.slice(1).filter((leader) => leader?.details === undefined);
  assert.deepEqual(torn, []);
});

Deno.test("followLeader() keeps one watch per node, however often it is written", async () => {
  await using election = await TestElection.start();
  await using candidate = await election.candidate("one");
  await using zk = await openSession(election.server.address);
  await using follower = new Follower(zk);
  for (let round = 0; round < 5; round++) {
    const leadership = await candidate.lead();
    await until(() => follower.ids.at(-1), (id) => id === leadership.leaderSessionId);
    await leadership.release();
    await until(() => follower.ids.at(-1), (id) => id === undefined);
  }
  // The server lists the paths after the ID of each session.
  const watched = (answer: string) =>
    answer.split(/^0x/m).find((part) => part.startsWith(zk.credentials.id.toString(16)));
  const answer = await until(
    () => election.server.fourLetterWord("wchc"),
    (answer) => watched(answer)?.trim().split("\n").length === 3,
  );
  for (const path of [layout.connectionInfo, layout.details]) {
    assert.ok(watched(answer)?.includes(`\t${path}\n`), answer);
  }
});

Deno.test("followLeader() stops when its signal aborts, even while it waits for the server", async () => {
  await using election = await TestElection.start();
  const proxy = election.proxy();
  await using zk = await openSession(proxy.address);
  {
    await using follower = new Follower(zk);
    await follower.count(1);
  }
  await proxy.setMode("drop");
  const follower = new Follower(zk);
  await follower[Symbol.asyncDispose]();
  assert.deepEqual(follower.received, []);
});

Deno.test("followLeader() throws when the session has expired", async () => {
  await using election = await TestElection.start();
  const zk = await openSession(election.server.address);
  const follower = new Follower(zk);
  await follower.count(1);
  await zk.close();
  await assert.rejects(follower.ended, { code: "SessionClosed" });
});

Deno.test("followLeader() finds nodes whose parents did not exist at first", async () => {
  await using election = await TestElection.start();
  await using follower = new Follower(election.observer);
  await follower.count(1);
  assert.equal(await election.observer.exists(parentPath(layout.details)), undefined);
  await using candidate = await election.candidate("one");
  const { leaderSessionId } = await candidate.lead();
  await follower.count(2);
  assert.deepEqual(follower.ids, [undefined, leaderSessionId]);
  assert.ok(await election.observer.exists(joinPath(layout.latch, (await election.nodes())[0]!)));
});
