import assert from "node:assert/strict";
import { aborted } from "../../../../src/base/async/abortable.ts";
import { delay } from "../../../../src/base/async/delay.ts";
import { StateError } from "../../../../src/state/errors.ts";
import type { LeaderState } from "../../../../src/state/service/leader_state.ts";
import { StorageError } from "../../../../src/state/storage/errors.ts";
import { until } from "../../../support/until.ts";
import { pieces } from "../../../support/contents.ts";
import { diskFull, entry, fakeLeaderState, NEVER } from "../../../support/fakes/store.ts";

const signal = new AbortController().signal;
const BROKEN = { name: "b", problem: "b is broken: its blob is missing" };

Deno.test("LeaderState recovers and reports damaged entries, which do not block others", async () => {
  const { state, store, log } = fakeLeaderState();
  store.recover = () => Promise.resolve({ entries: 2, broken: [BROKEN], missing: [] });
  assert.deepEqual(await state.recover(signal), { kind: "recovered" });
  assert.deepEqual([state.status.kind, state.status.brokenCount], ["degraded", 1]);
  await log.line(/an entry of the state is broken name=b /);
});

Deno.test("LeaderState prevents leadership without required entries", async () => {
  const { state, store } = fakeLeaderState({ configuration: { required: ["a", "b"] } });
  store.recover = ({ required }) => {
    assert.deepEqual(required, ["a", "b"]);
    return Promise.resolve({ entries: 2, broken: [BROKEN], missing: [] });
  };
  assert.deepEqual(await state.recover(signal), {
    kind: "refused",
    reason: "a required entry of the state is lost: b is broken: its blob is missing",
  });
});

Deno.test("LeaderState allows leadership if required entries were never written", async () => {
  const { state, store, log } = fakeLeaderState({ configuration: { required: ["a"] } });
  store.recover = () => Promise.resolve({ entries: 0, broken: [], missing: ["a"] });
  assert.deepEqual(await state.recover(signal), { kind: "recovered" });
  await log.line(/WARN .*does not exist yet name=a/);
});

for (const [required, kind] of [[[], "recovered"], [["a"], "refused"]] as const) {
  Deno.test(`LeaderState with unreachable storage is ${kind} with ${required.length} required`, async () => {
    const { state, store } = fakeLeaderState({
      configuration: { required: [...required], recoverTimeoutMs: 20 },
    });
    store.recover = async ({ signal }) => {
      await aborted(signal);
      throw signal.reason;
    };
    assert.equal((await state.recover(signal)).kind, kind);
    assert.equal(state.status.kind, "degraded");
    assert.match(state.status.lastError!, /longer than 20 ms/);
  });
}

Deno.test("LeaderState that is aborted during recovery returns interrupted", async () => {
  const { state, store } = fakeLeaderState({ configuration: { required: ["a"] } });
  const stop = new AbortController();
  store.recover = ({ signal }) => {
    stop.abort(new Error("the daemon stops"));
    return Promise.reject(signal.reason);
  };
  assert.deepEqual(await state.recover(stop.signal), { kind: "interrupted" });
  assert.equal(state.status.kind, "recovering");
});

Deno.test("LeaderState is degraded after a storage error until a write succeeds", async () => {
  const { state, store } = fakeLeaderState();
  const { put } = store;
  await state.recover(signal);
  store.put = () => Promise.reject(diskFull());
  await assert.rejects(state.put("a", pieces("x"), {}), { kind: "storage" });
  assert.deepEqual(
    [state.status.kind, state.status.lastError],
    ["degraded", "Cannot write a: no space left"],
  );
  store.put = () => Promise.reject(new StateError("version-mismatch", "a has version 7"));
  await assert.rejects(state.put("a", pieces("x"), {}), { kind: "version-mismatch" });
  assert.equal(state.status.kind, "degraded");
  store.put = put;
  await state.put("a", pieces("x"), {});
  assert.deepEqual([state.status.kind, state.status.entries], ["healthy", 1]);
});

Deno.test("LeaderState is not degraded by invalid requests", async () => {
  const { state, store } = fakeLeaderState();
  await state.recover(signal);
  for (const kind of ["invalid-name", "too-large", "not-leading", "unknown-outcome"] as const) {
    store.put = () => Promise.reject(new StateError(kind, kind));
    await assert.rejects(state.put("a", pieces("x"), {}), { kind });
  }
  store.delete = () => Promise.reject(new StateError("not-found", "none"));
  await assert.rejects(state.delete("a", {}), { kind: "not-found" });
  assert.equal(state.status.kind, "healthy");
});

Deno.test("LeaderState checks a failed storage periodically with a test write", async () => {
  const { state, store, storage } = fakeLeaderState({ times: { ...NEVER, examineEveryMs: 5 } });
  const { write } = storage;
  await state.recover(signal);
  store.put = () => Promise.reject(diskFull());
  let trials = 0;
  storage.write = () => {
    trials++;
    return Promise.reject(new StorageError("full", "no space left"));
  };
  state.startHousekeeping();
  await state.put("a", pieces("x"), {}).catch(() => {});
  await until(() => trials, (trials) => trials >= 3);
  assert.equal(state.status.kind, "degraded");
  storage.write = write;
  await until(() => state.status.kind, (kind) => kind === "healthy");
  assert.equal(storage.blobs.size, 0);
  await state[Symbol.asyncDispose]();
});

Deno.test("LeaderState reads damaged entries again in each check", async () => {
  const { state, store } = fakeLeaderState();
  store.recover = () => Promise.resolve({ entries: 2, broken: [BROKEN], missing: [] });
  await state.recover(signal);
  store.recover = ({ required }) => {
    assert.deepEqual(required, ["b"]);
    return Promise.resolve({ entries: 2, broken: [], missing: [] });
  };
  await state.examine();
  assert.equal(state.status.kind, "healthy");
});

Deno.test("LeaderState detects a repaired entry at the next garbage collection", async () => {
  const { state, store } = fakeLeaderState({
    times: { ...NEVER, startAfterMs: 1, collectEveryMs: 5 },
  });
  store.recover = () => Promise.resolve({ entries: 2, broken: [BROKEN], missing: [] });
  await state.recover(signal);
  state.startHousekeeping();
  await assert.rejects(
    until(() => state.status.kind, (kind) => kind === "healthy", { limitMs: 50 }),
  );
  store.recover = () => Promise.resolve({ entries: 2, broken: [], missing: [] });
  await until(() => state.status.kind, (kind) => kind === "healthy");
  await state[Symbol.asyncDispose]();
});

Deno.test("LeaderState continues its housekeeping after a failure until it is closed", async () => {
  const { state, store } = fakeLeaderState({
    times: { ...NEVER, startAfterMs: 1, collectEveryMs: 1 },
  });
  let collections = 0;
  store.collect = ({ graceMs, isDryRun }) => {
    assert.deepEqual([graceMs, isDryRun], [1000, false]);
    collections++;
    return collections === 1
      ? Promise.reject(diskFull())
      : Promise.resolve({ removed: [], waiting: [], finishedDeletions: [] });
  };
  state.startHousekeeping();
  await until(() => collections, (count) => count >= 3);
  await state[Symbol.asyncDispose]();
  const before = collections;
  await delay(10, { signal });
  assert.equal(collections, before);
});

Deno.test("LeaderState can be closed whatever its housekeeping waits for", async () => {
  const { state, store } = fakeLeaderState({ times: { ...NEVER, startAfterMs: 1 } });
  const begun = Promise.withResolvers<void>();
  store.collect = () => {
    begun.resolve();
    return new Promise(() => {});
  };
  state.startHousekeeping();
  await begun.promise;
  await state[Symbol.asyncDispose]();
  assert.ok(store.isDisposed);
});

Deno.test("LeaderState stops its housekeeping when leadership is lost", async () => {
  const { state, store, leadership, log } = fakeLeaderState({
    times: { ...NEVER, startAfterMs: 1 },
  });
  const begun = Promise.withResolvers<void>();
  store.collect = () => {
    begun.resolve();
    return new Promise(() => {});
  };
  state.startHousekeeping();
  await begun.promise;
  leadership.lose("the session expired");
  assert.ok(state.ended.aborted);
  assert.ok(!state.isHeld());
  await state[Symbol.asyncDispose]();
  assert.ok(!log.lines.some((line) => /housekeeping/.test(line)));
});

Deno.test("LeaderState aborts running operations when it is closed", async () => {
  const { state, store } = fakeLeaderState();
  store.put = async (_name, _content, { signal }) => {
    await aborted(signal);
    throw signal.reason;
  };
  const putting = state.put("a", pieces("x"), {});
  putting.catch(() => {});
  await state[Symbol.asyncDispose]();
  await assert.rejects(putting, { message: "This leadership has ended" });
  assert.ok(store.isDisposed);
});

Deno.test("LeaderState reports an entry that proves damaged, unless it was replaced meanwhile", async () => {
  const { state, store } = fakeLeaderState();
  await state.recover(signal);
  store.read.history = () => Promise.resolve([entry("a", { version: 2n })]);
  await state.reportIfCurrent(entry("a", { version: 1n }), "a is broken");
  assert.equal(state.status.brokenCount, 0);
  await state.reportIfCurrent(entry("a", { version: 2n }), "a is broken");
  assert.deepEqual(state.status.broken, [{ name: "a", problem: "a is broken" }]);
});

for (const repair of ["put", "delete"] as const) {
  const repaired = (state: LeaderState): Promise<unknown> =>
    repair === "put" ? state.put("b", pieces("x"), {}) : state.delete("b", {});

  Deno.test(`LeaderState drops what its first reading finds before a ${repair}`, async () => {
    const { state, store, log } = fakeLeaderState({ times: { ...NEVER, startAfterMs: 1 } });
    await state.recover(signal);
    store.read.list = () => Promise.resolve({ entries: [entry("b"), entry("c")], broken: [] });
    let readings = 0;
    store.read.get = async (name) => {
      // The second reading confirms the damage.
      if (++readings === 2) await repaired(state);
      throw new StateError("broken", `${name} is broken`);
    };
    await using _ = state;
    state.startHousekeeping();
    await log.line(/an entry of the state is broken name=c /);
    assert.deepEqual(state.status.broken.map(({ name }) => name), ["c"]);
  });

  Deno.test(`LeaderState does not undo a ${repair} with the result of an earlier check`, async () => {
    const { state, store } = fakeLeaderState();
    const found = { entries: 2, broken: [BROKEN], missing: [] };
    store.recover = () => Promise.resolve(found);
    await state.recover(signal);
    store.put = (name) => Promise.resolve({ entry: entry(name), isNew: false });
    store.recover = () => repaired(state).then(() => found);
    await state.examine();
    const { kind, entries } = state.status;
    assert.deepEqual({ kind, entries }, { kind: "healthy", entries: repair === "put" ? 2 : 1 });
  });

  Deno.test(`LeaderState drops the damage that a client has read before a ${repair}`, async () => {
    const { state, store } = fakeLeaderState();
    await state.recover(signal);
    store.read.history = () => repaired(state).then(() => [entry("b")]);
    await state.reportIfCurrent(entry("b"), BROKEN.problem);
    assert.equal(state.status.kind, "healthy");
  });
}

Deno.test("LeaderState reports the damage of an entry that was written while it read another", async () => {
  const { state, store, log } = fakeLeaderState({ times: { ...NEVER, startAfterMs: 1 } });
  await state.recover(signal);
  store.read.list = () =>
    Promise.resolve({ entries: ["a", "b", "c"].map((name) => entry(name)), broken: [] });
  store.read.get = async (name) => {
    if (name !== "a") throw new StateError("broken", `${name} is broken`);
    await state.put("b", pieces("x"), {});
    return { entry: entry(name), content: pieces("x") };
  };
  await using _ = state;
  state.startHousekeeping();
  await log.line(/an entry of the state is broken name=c /);
  assert.deepEqual(state.status.broken.map(({ name }) => name), ["b", "c"]);
});

Deno.test("LeaderState keeps the damage that a client finds during a check", async () => {
  const { state, store } = fakeLeaderState();
  await state.recover(signal);
  store.read.history = () => Promise.resolve([entry("b")]);
  store.recover = async () => {
    await state.reportIfCurrent(entry("b"), BROKEN.problem);
    return { entries: 1, broken: [], missing: [] };
  };
  await state.examine();
  assert.deepEqual(state.status.broken, [BROKEN]);
});

Deno.test("LeaderState refuses to lead if a client reads a lost required entry during the recovery", async () => {
  const { state, store } = fakeLeaderState({ configuration: { required: ["b"] } });
  store.read.history = () => Promise.resolve([entry("b")]);
  store.recover = async () => {
    await state.reportIfCurrent(entry("b"), BROKEN.problem);
    return { entries: 1, broken: [BROKEN], missing: [] };
  };
  assert.equal((await state.recover(signal)).kind, "refused");
});

Deno.test("LeaderState reports only errors of its storage", async () => {
  const { state, store, storageFailures } = fakeLeaderState();
  await state.recover(signal);
  store.put = () => Promise.reject(new StateError("version-mismatch", "a has version 7"));
  await assert.rejects(state.put("a", pieces("x"), {}));
  assert.deepEqual(storageFailures, []);
  store.put = () => Promise.reject(diskFull());
  await assert.rejects(state.put("a", pieces("x"), {}));
  await assert.rejects(state.put("a", pieces("x"), {}));
  assert.equal(storageFailures.length, 2);
});
