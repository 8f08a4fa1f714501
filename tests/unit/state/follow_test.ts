import assert from "node:assert/strict";
import type { Entry } from "../../../src/state/entry.ts";
import { nextTurn } from "../../support/event_loop.ts";
import { ENTRIES, OPTIONS, rejects, StateFixture } from "../../support/fakes/state_fixture.ts";

function follow(fixture: StateFixture, name = "a") {
  const stop = new AbortController();
  const changes = fixture.reader.follow(name, { signal: stop.signal });
  const next = async (): Promise<Entry | undefined | "end"> => {
    const { value, done } = await changes.next();
    return done ? "end" : value as Entry | undefined;
  };
  return { stop, changes, next };
}

async function versionOf(fixture: StateFixture): Promise<bigint> {
  return (await fixture.reader.get("a", OPTIONS)).entry.version;
}

Deno.test("follow() yields the current entry, each change and the deletion", async () => {
  const fixture = new StateFixture();
  const { next, stop } = follow(fixture);
  assert.equal(await next(), undefined);
  for (const text of ["v1", "v2"]) {
    const [entry] = await Promise.all([next(), fixture.put("a", text)]);
    assert.equal((entry as Entry).version, await versionOf(fixture));
  }
  const [gone] = await Promise.all([next(), fixture.store.delete("a", OPTIONS)]);
  assert.equal(gone, undefined);
  const [again] = await Promise.all([next(), fixture.put("a", "v3")]);
  assert.equal((again as Entry).version, await versionOf(fixture));
  const ended = next();
  stop.abort();
  assert.equal(await ended, "end");
});

Deno.test("follow() yields nothing twice", async () => {
  const fixture = await StateFixture.withEntry();
  const { next } = follow(fixture);
  await next();
  const following = next();
  // The same version with a different note, and a deletion that is only finished now.
  fixture.overwrite(`${ENTRIES}/a`, { ...fixture.pointer("a"), note: "by hand" });
  await nextTurn();
  await fixture.put("a", "v2");
  assert.equal((await following as Entry).version, await versionOf(fixture));
});

Deno.test("follow() reads the entry again after a reconnect", async () => {
  const fixture = new StateFixture();
  const { next } = follow(fixture);
  assert.equal(await next(), undefined);
  const following = next();
  const suspended = { kind: "suspended", sessionId: 1n, negotiatedTimeoutMs: 1 } as const;
  fixture.zk.faults.push({ operation: "exists", kind: "lost-before" });
  fixture.zk.changeState(suspended);
  await nextTurn();
  fixture.zk.isLagging = true;
  await fixture.put("a", "v1");
  fixture.zk.isLagging = false;
  const [server, attachSentAt] = ["s", 1];
  fixture.zk.changeState({ ...suspended, kind: "connected", server, attachSentAt });
  assert.equal((await following as Entry).version, await versionOf(fixture));
});

Deno.test("follow() reports an unreadable pointer", async () => {
  const fixture = await StateFixture.withEntry();
  const { next } = follow(fixture);
  await next();
  const following = next();
  fixture.overwrite(`${ENTRIES}/a`, "garbage");
  await rejects(following, "broken");
});

Deno.test("follow() fails when the session expires, unless its signal aborted", async () => {
  for (const isAborted of [false, true]) {
    const fixture = new StateFixture();
    const { next, stop } = follow(fixture);
    await next();
    const following = next();
    if (isAborted) stop.abort();
    fixture.ensemble.expire(1n);
    fixture.zk.changeState({ kind: "expired", sessionId: 1n });
    if (isAborted) assert.equal(await following, "end");
    else await rejects(following, "unavailable");
  }
});

Deno.test("follow() ends when its signal aborts during a request", async () => {
  const fixture = new StateFixture();
  const { next, stop } = follow(fixture);
  const following = next();
  stop.abort();
  assert.equal(await following, "end");
});

Deno.test("successive follow() calls leave one watcher behind", async () => {
  const fixture = new StateFixture();
  for (let count = 0; count < 50; count++) {
    const { next, stop, changes } = follow(fixture);
    await next();
    stop.abort();
    await changes.return();
  }
  assert.equal(fixture.zk.watcherCount, 1);
  const both = [follow(fixture), follow(fixture)];
  for (const { next } of both) assert.equal(await next(), undefined);
  const received = both.map(({ next }) => next());
  await fixture.put("a", "v1");
  for (const entry of await Promise.all(received)) {
    assert.equal((entry as Entry).version, await versionOf(fixture));
  }
});
