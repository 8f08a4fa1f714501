import assert from "node:assert/strict";
import { isZkError, OPEN_ACL, parentPath } from "#zookeeper";
import type { PastLeadership } from "../../../src/election/history.ts";
import {
  changeHistory,
  HistoryFormatError,
  writeHistory,
} from "../../../src/election/history_node.ts";
import { recordedLog } from "../../support/recorded_log.ts";
import { led } from "../../support/examples/past_leaderships.ts";
import { FakeZooKeeper } from "../../support/fakes/zookeeper.ts";
import { FakeEnsemble } from "../../support/fakes/ensemble.ts";

const PATH = "/flink/one/masterd/history";
const LATCH_PATH = "/latch/mine";
const { signal } = new AbortController();

/** A session with a latch node, and the history node if there is a text. */
function leader(text?: string): FakeZooKeeper {
  const ensemble = new FakeEnsemble().add(LATCH_PATH, parentPath(PATH));
  if (text !== undefined) ensemble.put(PATH, { data: new TextEncoder().encode(text) });
  return new FakeZooKeeper(ensemble);
}

const nodeOf = (zk: FakeZooKeeper) => zk.ensemble.tree.get(PATH);
const textOf = (zk: FakeZooKeeper) => new TextDecoder().decode(nodeOf(zk)!.data);

function historyOptions(zk: FakeZooKeeper) {
  const log = recordedLog();
  const { logger } = log;
  const acl = OPEN_ACL;
  return { log, zk: zk.asZooKeeper, path: PATH, acl, latchPath: LATCH_PATH, logger };
}

/** Adds a leadership at the front unless it exists. */
function begin(one: PastLeadership) {
  return (all: readonly PastLeadership[]) =>
    Promise.resolve(all.some(({ epoch }) => epoch === one.epoch) ? all : [one, ...all]);
}

const epochs = (zk: FakeZooKeeper) =>
  JSON.parse(textOf(zk)).leaderships.map(({ epoch }: PastLeadership) => epoch);

Deno.test("changeHistory() creates the node and its missing parents", async () => {
  const zk = leader();
  zk.ensemble.remove("/flink");
  const written = await changeHistory(historyOptions(zk), begin(led("1")), signal);
  assert.deepEqual(written, { leaderships: [led("1")], version: 0 });
  assert.deepEqual(epochs(zk), ["1"]);
});

Deno.test("changeHistory() retries after a conflicting write", async () => {
  const zk = leader();
  await changeHistory(historyOptions(zk), begin(led("1")), signal);
  let calls = 0;
  const change = async (all: readonly PastLeadership[]) => {
    if (calls++ === 0) await changeHistory(historyOptions(zk), begin(led("2")), signal);
    return await begin(led("3"))(all);
  };
  const { version } = await changeHistory(historyOptions(zk), change, signal);
  assert.deepEqual(epochs(zk), ["3", "2", "1"]);
  assert.equal(version, nodeOf(zk)!.version);
});

Deno.test("changeHistory() reads the history after an unknown outcome, and writes nothing twice", async () => {
  for (const takesEffect of [true, false]) {
    for (const before of [undefined, '{"format":1,"leaderships":[]}']) {
      const zk = leader(before);
      const lostRead = { operation: "getData", kind: "lost-before" } as const;
      zk.faults.push({ operation: "multi", kind: takesEffect ? "lost-after" : "lost-before" });
      zk.faults.push(lostRead, lostRead);
      const { version } = await changeHistory(historyOptions(zk), begin(led("1")), signal);
      assert.deepEqual(epochs(zk), ["1"]);
      assert.equal(version, nodeOf(zk)!.version);
      assert.equal(zk.transactions.length, takesEffect ? 1 : 2);
    }
  }
});

Deno.test("changeHistory() writes nothing once its latch node is gone", async () => {
  const zk = leader();
  zk.ensemble.remove(LATCH_PATH);
  await assert.rejects(
    changeHistory(historyOptions(zk), begin(led("1")), signal),
    (error) => isZkError(error, "NoNode"),
  );
  assert.equal(nodeOf(zk), undefined);
  assert.equal(zk.transactions.length, 1);
});

Deno.test("changeHistory() stops after several conflicting writes", async () => {
  const zk = leader('{"format":1,"leaderships":[]}');
  const change = (all: readonly PastLeadership[]) => {
    zk.ensemble.put(PATH, { data: nodeOf(zk)!.data });
    return begin(led("1"))(all);
  };
  await assert.rejects(
    changeHistory(historyOptions(zk), change, signal),
    (error) => isZkError(error, "BadVersion"),
  );
  assert.equal(zk.transactions.length, 5);
});

Deno.test("changeHistory() replaces unreadable data, and logs this once", async () => {
  for (const text of ["", "not JSON", "[1,2]", "x".repeat(1_000_000)]) {
    const zk = leader(text);
    const { log, ...rest } = historyOptions(zk);
    await changeHistory(rest, begin(led("1")), signal);
    await changeHistory(rest, begin(led("2")), signal);
    assert.deepEqual(epochs(zk), ["2", "1"]);
    assert.equal(
      log.lines.filter((line) => line.includes("is invalid and will be replaced")).length,
      1,
    );
    assert.ok(log.lines[0]!.includes(`bytes=${text.length}`));
  }
});

Deno.test("changeHistory() does not change the history of another version of masterd", async () => {
  const zk = leader('{"format":2}');
  await assert.rejects(
    changeHistory(historyOptions(zk), begin(led("1")), signal),
    new HistoryFormatError(`${PATH} was written by another version of masterd`),
  );
  assert.equal(textOf(zk), '{"format":2}');
});

Deno.test("writeHistory() returns the new node version, even beyond 32 bits", async () => {
  const zk = leader("{}");
  for (const [version, next] of [[7, 8], [2 ** 31 - 1, -(2 ** 31)], [-2, 0]] as const) {
    zk.ensemble.patch(PATH, { version });
    const history = { leaderships: [], version };
    const written = await writeHistory(historyOptions(zk), history, signal);
    assert.equal(written.version, next);
  }
});
