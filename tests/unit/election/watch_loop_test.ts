import assert from "node:assert/strict";
import type { ZooKeeper } from "#zookeeper";
import { aborted } from "../../../src/base/async/abortable.ts";
import { recordedLog } from "../../support/recorded_log.ts";
import { FakeZooKeeper } from "../../support/fakes/zookeeper.ts";
import { monotonicNow } from "../../../src/base/clock.ts";
import {
  followByEachSession,
  keepWatching,
  type Round,
  watchUntil,
} from "../../../src/election/watch_loop.ts";

/** A session that is connected until the test changes its state. */
function session() {
  return { state: { kind: "connected" } } as unknown as ZooKeeper & { state: { kind: string } };
}

Deno.test("followByEachSession() continues with the next session, without a log message", async () => {
  const stop = new AbortController();
  const log = recordedLog();
  const sessions = [session(), session()];
  const followed: ZooKeeper[] = [];
  await followByEachSession({
    source: { connected: () => Promise.resolve(sessions[followed.length]!) },
    async follow(zk, signal) {
      followed.push(zk);
      if (followed.length === 2) stop.abort();
      else {
        Object.assign(zk, { state: { kind: "expired" } });
        throw new Error("the session expired");
      }
      await aborted(signal);
    },
    failure: "it cannot be followed",
    logger: log.logger,
  }, stop.signal);
  assert.deepEqual(followed, sessions);
  assert.deepEqual(log.lines, []);
});

Deno.test("followByEachSession() retries after a failure, and logs the same one once", async () => {
  const stop = new AbortController();
  const log = recordedLog();
  const failures = ["not allowed", "not allowed", "not there"];
  const zk = session();
  await followByEachSession({
    source: { connected: () => Promise.resolve(zk) },
    follow() {
      const failure = failures.shift();
      if (failure === undefined) stop.abort();
      return Promise.reject(new Error(failure));
    },
    failure: "it cannot be followed",
    logger: log.logger,
    pauses: { initialMs: 1, maxMs: 1 },
  }, stop.signal);
  assert.equal(failures.length, 0);
  assert.deepEqual(log.lines.map((line) => /"(not \w+)"/.exec(line)?.[1]), [
    "not allowed",
    "not there",
  ]);
});

const signal = new AbortController().signal;

Deno.test("watchUntil() reads again after a lost connection, a change and its time, with one watcher", async () => {
  const zk = new FakeZooKeeper();
  zk.faults.push({ operation: "exists", kind: "lost-before" });
  const result = await watchUntil(zk.asZooKeeper, async (round) => {
    await zk.exists("/a", round);
    const count = zk.requestsOf("exists").length;
    if (count === 2) await zk.createPath("/a");
    else if (count === 3) round.wakeAt(monotonicNow() + 1);
    else return count;
  }, { signal });
  assert.deepEqual([result, zk.watcherCount, zk.listeners.size], [4, 1, 0]);
});

Deno.test("watchUntil() rejects when the session has ended, although the read succeeds", async () => {
  const zk = new FakeZooKeeper();
  zk.changeState({ kind: "expired", sessionId: 1n });
  await assert.rejects(
    watchUntil(zk.asZooKeeper, () => Promise.resolve(), { signal }),
    /SessionExpired/,
  );
});

Deno.test("watchUntil() rejects with the signal's reason, and leaves no timer", async () => {
  const stop = new AbortController();
  const read = ({ wakeAt }: Round) => {
    wakeAt(monotonicNow() + 600_000);
    return Promise.resolve(stop.abort(new Error("stopped")));
  };
  await assert.rejects(watchUntil(new FakeZooKeeper().asZooKeeper, read, stop), /stopped/);
});

Deno.test("keepWatching() retries an error without a change, and ends with the session", async () => {
  const zk = new FakeZooKeeper();
  zk.faults.push(
    { operation: "exists", kind: "lost-before" },
    { operation: "exists", kind: "NoAuth" },
  );
  const errors: string[] = [];
  await keepWatching(zk.asZooKeeper, async (round) => {
    await zk.exists("/a", round);
    zk.changeState({ kind: "expired", sessionId: 1n });
  }, { onError: (error) => errors.push(String(error)), signal });
  assert.deepEqual(errors, ["ZkError: Cannot exists /a: NoAuth"]);
  assert.equal(zk.requests.length, 3);
});
