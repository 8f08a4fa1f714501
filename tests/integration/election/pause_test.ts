import assert from "node:assert/strict";
import { OPEN_ACL, parentPath, retryOnConnectionLoss } from "#zookeeper";
import { delay } from "../../../src/base/async/delay.ts";
import { type Pause, readPausedLeader } from "../../../src/election/pause.ts";
import {
  pauseFailovers,
  type PauseOptions,
  resumeFailovers,
} from "../../../src/election/pause_failovers.ts";
import { prepareSwitchover, switchOver } from "../../../src/election/switchover/switch_over.ts";
import { until } from "../../support/until.ts";
import {
  ADDRESS,
  type Candidate,
  errorOf,
  layout,
  LIMIT_MS,
  TestElection,
} from "./test_election.ts";

const signal = AbortSignal.timeout(LIMIT_MS * 5);
const PAUSE: Pause = { since: "2025-01-02T03:04:05.678Z", by: "root@host", reason: "disk" };
const WAITS = /not taking over because failovers are paused/;

function pause(election: TestElection, options: Partial<PauseOptions> = {}) {
  const defaults = { layout, acl: OPEN_ACL, isForced: false, timeoutMs: 10_000, signal };
  return pauseFailovers(election.observer, PAUSE, { ...defaults, ...options });
}

function resume(election: TestElection) {
  return resumeFailovers(election.observer, { layout, signal });
}

/** Resolves when a candidate is next and waits for the end of the pause. */
async function held(candidate: Candidate, times = 1): Promise<void> {
  await until(() => candidate.logged(WAITS), (count) => count === times);
}

Deno.test("a standby next in the queue while failovers are paused leads as soon as they resume", async () => {
  await using election = await TestElection.start();
  const { first, second } = await election.pair();
  const leadership = await first.lead();
  const waiting = second.campaign();
  await election.queued("first", "second");
  const outcome = await pause(election);
  assert.deepEqual([outcome.kind, "isNew" in outcome && outcome.isNew], ["paused", true]);
  const before = leadership.deadline();
  await until(() => leadership.deadline(), (deadline) => deadline > before);
  await leadership.release();
  await held(second);
  assert.deepEqual(await election.queue(), ["second"]);
  assert.equal((await resume(election))?.reason, "disk");
  assert.ok((await waiting).epoch > leadership.epoch);
});

Deno.test("a candidate that joins without a leader while failovers are paused waits as well", async () => {
  await using election = await TestElection.start();
  const forced = await pause(election, { isForced: true });
  assert.deepEqual(forced, { ...forced, kind: "paused", isNew: true, leader: undefined });
  await using candidate = await election.candidate("one");
  const waiting = candidate.campaign();
  await held(candidate);
  await resume(election);
  await waiting;
});

Deno.test("a candidate does not lead while it cannot read the pause", async () => {
  await using election = await TestElection.start();
  const proxy = election.proxy();
  const options = { address: proxy.address, sessionTimeoutMs: 2000 };
  await using candidate = await election.candidate("one", options);
  await pause(election, { isForced: true });
  let leads = false;
  const again = errorOf(candidate.campaign().then(() => leads = true));
  await held(candidate);
  // Without a response the candidate cannot know that the pause has ended, and must wait.
  await proxy.setMode("drop");
  await resume(election);
  await pause(election, { isForced: true });
  await proxy.setMode("pass");
  proxy.cutConnections();
  await retryOnConnectionLoss(() => candidate.zk.sync(layout.pause), { signal });
  await retryOnConnectionLoss(() => candidate.zk.exists(layout.pause), { signal });
  assert.equal(leads, false);
  await resume(election);
  assert.equal(await again, undefined);
});

Deno.test("a candidate whose node is deleted while it waits joins the queue again", async () => {
  await using election = await TestElection.start();
  await pause(election, { isForced: true });
  await using candidate = await election.candidate("one");
  const waiting = candidate.campaign();
  await held(candidate);
  await election.deleteNode("one");
  await resume(election);
  const { epoch } = await waiting;
  assert.equal((await election.observer.exists(await election.pathOf("one")))?.czxid, epoch);
});

Deno.test("campaign() leaves the queue when it is aborted while failovers are paused", async () => {
  await using election = await TestElection.start();
  await pause(election, { isForced: true });
  await using candidate = await election.candidate("one");
  const stop = new AbortController();
  const waiting = errorOf(candidate.campaign(stop.signal));
  await held(candidate);
  stop.abort(new Error("stopping"));
  assert.equal(await waiting, stop.signal.reason);
  assert.deepEqual(await election.queue(), []);
});

Deno.test("pauseFailovers() waits for a failover to finish, so that there is a leader", async () => {
  await using election = await TestElection.start();
  await using candidate = await election.candidate("one");
  const leadership = await candidate.campaign();
  const late = await pause(election, { timeoutMs: 3000 });
  assert.deepEqual(late, { kind: "no-leader" });
  assert.equal(await election.observer.exists(layout.pause), undefined);
  const pausing = pause(election);
  await leadership.publish(ADDRESS, { signal });
  const outcome = await pausing;
  assert.equal(outcome.kind === "paused" && outcome.leader?.details?.epoch, leadership.epoch);
});

Deno.test("pauseFailovers() pauses a failover as soon as the elected master waits to fence", async () => {
  await using election = await TestElection.start();
  await using candidate = await election.candidate("one");
  await candidate.campaign();
  const answers = [undefined, "former"];
  const outcome = await pause(election, { askAwaited: () => Promise.resolve(answers.shift()) });
  assert.deepEqual(outcome.kind === "paused" && outcome.held, {
    elected: "one",
    awaited: "former",
  });
  assert.deepEqual(await readPausedLeader(election.observer, layout.pause, { signal }), {
    leader: "one",
  });
});

Deno.test("pauseFailovers() keeps an existing pause, whatever its node contains", async () => {
  await using election = await TestElection.start();
  await pause(election, { isForced: true });
  const again = await pauseFailovers(
    election.observer,
    { ...PAUSE, reason: "other" },
    { ...{ layout, acl: OPEN_ACL, isForced: true, timeoutMs: 10_000, signal } },
  );
  assert.ok(again.kind === "paused" && !again.isNew && again.pause.reason === "disk");
  await election.observer.setData(layout.pause, new TextEncoder().encode('{"format":9,"by":7'));
  const damaged = await pause(election, { isForced: true });
  assert.ok(damaged.kind === "paused" && !damaged.isNew && damaged.pause.by === "unknown");
  assert.notEqual(await resume(election), undefined);
  assert.equal(await resume(election), undefined);
});

Deno.test("a pause and a switchover exclude each other: the second request is rejected", async () => {
  await using election = await TestElection.start();
  await using first = await election.candidate("localhost:8081");
  await using second = await election.candidate("localhost:8082");
  await first.lead();
  const waiting = errorOf(second.campaign());
  await election.queued("localhost:8081", "localhost:8082");
  const planning = await until(
    () => prepareSwitchover(election.observer, { layout, to: undefined, signal }),
    ({ kind }) => kind === "plan",
  );
  assert.ok(planning.kind === "plan");
  await election.observer.createPath(parentPath(layout.switchover.request));
  await election.observer.create(layout.switchover.request, new Uint8Array());
  assert.deepEqual(await pause(election, { timeoutMs: 3000 }), { kind: "switchover" });
  const pausing = pause(election);
  await election.observer.delete(layout.switchover.request);
  assert.equal((await pausing).kind, "paused");
  const failureTimeouts = { handoverMs: 1000, leaderMs: 1000 };
  const refused = await switchOver(election.observer, planning.plan, {
    ...{ layout, acl: OPEN_ACL, timeoutMs: 5000, failureTimeouts, signal },
  });
  assert.deepEqual(refused, { kind: "refused", refusal: { kind: "paused" } });
  assert.deepEqual(await election.queue(), ["localhost:8081", "localhost:8082"]);
  await resume(election);
  await election.deleteNode("localhost:8081");
  assert.equal(await waiting, undefined);
});

Deno.test("pauseFailovers() does not pretend to know the outcome if ZooKeeper does not answer", async () => {
  await using election = await TestElection.start();
  const proxy = election.proxy();
  await using operator = await election.candidate("operator", { address: proxy.address });
  await proxy.setMode("hold-replies");
  const options = { layout, acl: OPEN_ACL, isForced: false, timeoutMs: 300, signal };
  assert.deepEqual(await pauseFailovers(operator.zk, PAUSE, options), { kind: "timeout" });
  await proxy.setMode("pass");
});

Deno.test("pauseFailovers() reads the pause back when the answer is lost", async () => {
  await using election = await TestElection.start();
  const proxy = election.proxy();
  await using operator = await election.candidate("operator", { address: proxy.address });
  await proxy.setMode("hold-replies");
  const pausing = pauseFailovers(operator.zk, PAUSE, {
    ...{ layout, acl: OPEN_ACL, isForced: true, timeoutMs: 20_000, signal },
  });
  await until(() => election.observer.exists(parentPath(layout.pause)), Boolean);
  proxy.cutConnections();
  await proxy.setMode("pass");
  const outcome = await pausing;
  assert.deepEqual([outcome.kind, "isNew" in outcome && outcome.isNew], ["paused", true]);
  await proxy.setMode("hold-replies");
  const resuming = resumeFailovers(operator.zk, { layout, signal });
  await proxy.setMode("pass");
  proxy.cutConnections();
  assert.equal((await resuming)?.by, "root@host");
  assert.equal(await election.observer.exists(layout.pause), undefined);
});

Deno.test("a pause during a failover either reports the new leader or prevents it from leading", async () => {
  await using election = await TestElection.start();
  const { first, second } = await election.pair();
  for (let round = 0; round < 30; round++) {
    const old = await first.lead();
    const heldBefore = second.logged(WAITS);
    const leading = second.lead();
    await election.queued("first", "second");
    const pausing = delay(round % 3, { signal }).then(() => pause(election));
    await delay(round % 5, { signal });
    await old.release();
    const outcome = await pausing;
    assert.ok(outcome.kind === "paused" && outcome.isNew);
    const epoch = outcome.leader?.details?.epoch;
    const isNewLeader = epoch !== undefined && epoch !== old.epoch;
    // The first candidate either kept leading or was held back: exactly one of the two.
    if (!isNewLeader) await held(second, heldBefore + 1);
    else assert.equal(second.logged(WAITS), heldBefore);
    await resume(election);
    await (await leading).release();
  }
});

Deno.test("an unreadable pause holds a candidate until it is deleted, and an unreadable leader is replaced", async () => {
  await using election = await TestElection.start();
  const acl = [{ permissions: 31, id: { scheme: "digest", id: "other:secret" } }];
  for (const path of [layout.pause, layout.connectionInfo]) {
    await election.observer.createPath(parentPath(path));
    await election.observer.create(path, new Uint8Array(), { acl });
  }
  await using candidate = await election.candidate("one");
  const waiting = candidate.campaign();
  await held(candidate);
  // A session is answered in order, so the candidate has then finished its reads, and waits.
  for (let trip = 0; trip < 10; trip++) await candidate.zk.sync("/");
  await election.observer.delete(layout.pause);
  await (await waiting).publish(ADDRESS, { signal });
  assert.ok((await election.observer.exists(layout.connectionInfo))?.ephemeralOwner);
});
