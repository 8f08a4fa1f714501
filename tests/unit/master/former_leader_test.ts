import assert from "node:assert/strict";
import { FormerLeader, type FormerLeaderOptions } from "../../../src/master/state/former_leader.ts";
import { testTimeout } from "../../support/test_timeout.ts";
import { until } from "../../support/until.ts";

const unsavedFiles = { writer: "w", epoch: "7" };

function standby(options: Partial<FormerLeaderOptions> = {}): FormerLeader {
  return new FormerLeader({
    others: () => ["a:8081"],
    ask: () => Promise.resolve({ unsavedFiles }),
    isLatest: () => Promise.resolve(true),
    isPublished: () => true,
    isLeading: () => false,
    sessionTimeoutMs: 60_000,
    ...options,
  });
}

Deno.test("a former leader with unsaved files goes first, for one session timeout", async () => {
  const former = standby({ sessionTimeoutMs: 200 });
  assert.deepEqual((await former.obstacle(testTimeout()))?.yieldsTo, [{ participant: "a:8081" }]);
  await until(() => former.obstacle(testTimeout()), (obstacle) => obstacle === undefined);
  assert.equal(await former.obstacle(testTimeout()), undefined);
});

const NOT_AWAITED: Record<string, Partial<FormerLeaderOptions>> = {
  "has saved its files": { ask: () => Promise.resolve({}) },
  "is down": {
    ask: () => Promise.resolve({ unsavedFiles, fitness: { kind: "impaired", level: "down" } }),
  },
  "is barred": {
    ask: () => Promise.resolve({ unsavedFiles, fitness: { kind: "barred", level: "barred" } }),
  },
  "does not answer": { ask: () => new Promise(() => {}) },
  "has had a successor": { isLatest: () => Promise.resolve(false) },
};
for (const [what, options] of Object.entries(NOT_AWAITED)) {
  Deno.test(`a former leader that ${what} does not go first`, async () => {
    assert.equal(await standby(options).obstacle(testTimeout()), undefined);
  });
}

Deno.test("a failover sends no request to a master that was silent before it", async () => {
  let [requests, checks] = [0, 0];
  const former = standby({
    ask: () => Promise.reject(new Error(`No answer to request ${++requests}`)),
    isLeading: () => checks++ === 0,
    sessionTimeoutMs: 4000,
  });
  const stop = new AbortController();
  const watching = former.watch(stop.signal);
  await until(() => requests, (count) => count > 0);
  stop.abort();
  await assert.rejects(watching);
  const before = requests;
  assert.equal(await former.obstacle(testTimeout()), undefined);
  assert.equal(requests, before);
});
