import assert from "node:assert/strict";
import { CREATOR_ACL, type NodeData, type Stat, ZkError } from "#zookeeper";
import { electionLayout } from "../../../src/election/layout.ts";
import { decodePause, encodePause, readPausedLeader } from "../../../src/election/pause.ts";
import { pauseFailovers, resumeFailovers } from "../../../src/election/pause_failovers.ts";
import { FakeEnsemble } from "../../support/fakes/ensemble.ts";
import { FakeZooKeeper } from "../../support/fakes/zookeeper.ts";

const layout = electionLayout("/cluster");
const PAUSE = { since: "2025-01-02T03:04:05.678Z", by: "root@host", reason: "disk" };
const OPTIONS = { layout, acl: CREATOR_ACL, isForced: true, timeoutMs: 10_000 };
const { signal } = new AbortController();

function start() {
  const ensemble = new FakeEnsemble();
  const session = new FakeZooKeeper(ensemble, 1n);
  return { ensemble, session, zk: session.asZooKeeper };
}

function nodeOf(text: string): NodeData {
  return { data: new TextEncoder().encode(text), stat: { ctime: 1000n } as Stat };
}

Deno.test("decodePause() reads what encodePause() wrote", () => {
  const bytes = encodePause({ ...PAUSE, id: "x" });
  assert.deepEqual(decodePause({ data: bytes, stat: {} as Stat }), { ...PAUSE, id: "x" });
});

Deno.test("decodePause() treats any content as a pause, with the time from ZooKeeper", () => {
  const unknown = {
    id: undefined,
    since: "1970-01-01T00:00:01.000Z",
    by: "unknown",
    reason: null,
  };
  for (const text of ["", "{", "null", '{"format":2,"by":"x"}', '{"format":1,"by":7,"since":""}']) {
    assert.deepEqual(decodePause(nodeOf(text)), unknown, text);
  }
  const long = decodePause(nodeOf(JSON.stringify({ format: 1, by: "x".repeat(5000) })));
  assert.equal(long.by.length, 300);
});

Deno.test("readPausedLeader() names no leader for a pause of an older version, or an unreadable one", async () => {
  const { ensemble, zk } = start();
  const read = () => readPausedLeader(zk, layout.pause, { signal });
  assert.equal(await read(), undefined);
  const old = '{"format":1,"since":"2025-01-02T03:04:05.678Z","by":"a@b","reason":null,"id":"x"}';
  ensemble.make(layout.pause, nodeOf(old));
  assert.deepEqual(await read(), { leader: undefined });
  const { data } = nodeOf(old.replace("}", ',"leader":"a:8081"}'));
  ensemble.commit([{ kind: "setData", path: layout.pause, data }]);
  assert.deepEqual(await read(), { leader: "a:8081" });
  ensemble.forbidden.add(layout.pause);
  assert.deepEqual(await read(), {});
});

Deno.test("pauseFailovers() reads the node after an unknown outcome", async () => {
  for (const kind of ["lost-before", "lost-after"] as const) {
    const { ensemble, session, zk } = start();
    session.faults.push({ operation: "multi", path: layout.pause, kind });
    const outcome = await pauseFailovers(zk, PAUSE, { ...OPTIONS, signal });
    assert.ok(outcome.kind === "paused" && outcome.isNew, kind);
    assert.equal(outcome.pause.reason, "disk");
    assert.ok(session.acls.every((acl) => acl === CREATOR_ACL));
    assert.equal(ensemble.tree.has(layout.switchover.request), false);
  }
});

Deno.test("pauseFailovers() returns the pause that another client created first", async () => {
  const { ensemble, session, zk } = start();
  const data = encodePause({ ...PAUSE, by: "other@host", id: "theirs" });
  const then = () => void ensemble.make(layout.pause, { data });
  session.faults.push({ operation: "multi", path: layout.pause, kind: "lost-before", then });
  const outcome = await pauseFailovers(zk, PAUSE, { ...OPTIONS, signal });
  assert.ok(outcome.kind === "paused" && !outcome.isNew);
  assert.equal(outcome.pause.by, "other@host");
});

Deno.test("pauseFailovers() reports errors of ZooKeeper", async () => {
  const { ensemble, zk } = start();
  ensemble.forbidden.add(layout.pause);
  const pausing = pauseFailovers(zk, PAUSE, { ...OPTIONS, signal });
  await assert.rejects(pausing, (error: ZkError) => error.code === "NoAuth");
});

Deno.test("resumeFailovers() retries after an unknown outcome", async () => {
  for (const kind of ["lost-before", "lost-after"] as const) {
    const { ensemble, session, zk } = start();
    ensemble.make(layout.pause, { data: encodePause({ ...PAUSE, id: "x" }) });
    session.faults.push({ operation: "delete", kind });
    assert.equal((await resumeFailovers(zk, { layout, signal }))?.by, "root@host");
    assert.equal(ensemble.tree.has(layout.pause), false);
    assert.equal(await resumeFailovers(zk, { layout, signal }), undefined);
  }
});
