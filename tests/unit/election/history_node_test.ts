import assert from "node:assert/strict";
import { isZkError, OPEN_ACL } from "zookeeper";
import type { PastLeadership } from "../../../src/election/history.ts";
import {
  changeHistory,
  HistoryFormatError,
  writeHistory,
} from "../../../src/election/history_node.ts";
import { recordedLog } from "../../support/recorded_log.ts";
import { FakeHistoryNode } from "../../support/fakes/history.ts";
import { led } from "../../support/examples/past_leaderships.ts";

const PATH = "/flink/one/masterd/history";
const { signal } = new AbortController();

function historyOptions(node: FakeHistoryNode) {
  const log = recordedLog();
  const { logger } = log;
  const acl = OPEN_ACL;
  return { log, zk: node.asZooKeeper, path: PATH, acl, latchPath: "/latch/mine", logger };
}

/** Adds a leadership at the front unless it exists. */
function begin(one: PastLeadership) {
  return (all: readonly PastLeadership[]) =>
    Promise.resolve(all.some(({ epoch }) => epoch === one.epoch) ? all : [one, ...all]);
}

const epochs = (node: FakeHistoryNode) =>
  JSON.parse(node.text!).leaderships.map(({ epoch }: PastLeadership) => epoch);

Deno.test("changeHistory() creates the node and its missing parents", async () => {
  const node = new FakeHistoryNode();
  node.hasParent = false;
  const written = await changeHistory(historyOptions(node), begin(led("1")), signal);
  assert.deepEqual(written, { leaderships: [led("1")], version: 0 });
  assert.deepEqual(epochs(node), ["1"]);
});

Deno.test("changeHistory() retries after a conflicting write", async () => {
  const node = new FakeHistoryNode();
  await changeHistory(historyOptions(node), begin(led("1")), signal);
  let calls = 0;
  const change = async (all: readonly PastLeadership[]) => {
    if (calls++ === 0) await changeHistory(historyOptions(node), begin(led("2")), signal);
    return await begin(led("3"))(all);
  };
  const { version } = await changeHistory(historyOptions(node), change, signal);
  assert.deepEqual(epochs(node), ["3", "2", "1"]);
  assert.equal(version, node.version);
});

Deno.test("changeHistory() reads the history after an unknown outcome, and writes nothing twice", async () => {
  for (const takesEffect of [true, false]) {
    for (const before of [undefined, '{"format":1,"leaderships":[]}']) {
      const node = new FakeHistoryNode();
      if (before !== undefined) node.put(before);
      node.plans.push({ takesEffect, answer: "ConnectionLoss" });
      node.readsLost = 2;
      const { version } = await changeHistory(historyOptions(node), begin(led("1")), signal);
      assert.deepEqual(epochs(node), ["1"]);
      assert.equal(version, node.version);
      assert.equal(node.writes, takesEffect ? 1 : 2);
    }
  }
});

Deno.test("changeHistory() writes nothing once its latch node is gone", async () => {
  const node = new FakeHistoryNode();
  node.hasLatch = false;
  await assert.rejects(
    changeHistory(historyOptions(node), begin(led("1")), signal),
    (error) => isZkError(error, "NoNode"),
  );
  assert.equal(node.data, undefined);
  assert.equal(node.writes, 1);
});

Deno.test("changeHistory() stops after several conflicting writes", async () => {
  const node = new FakeHistoryNode().put('{"format":1,"leaderships":[]}');
  const change = (all: readonly PastLeadership[]) => {
    node.version++;
    return begin(led("1"))(all);
  };
  await assert.rejects(
    changeHistory(historyOptions(node), change, signal),
    (error) => isZkError(error, "BadVersion"),
  );
  assert.equal(node.writes, 5);
});

Deno.test("changeHistory() replaces unreadable data, and logs this once", async () => {
  for (const text of ["", "not JSON", "[1,2]", "x".repeat(1_000_000)]) {
    const node = new FakeHistoryNode().put(text);
    const { log, ...rest } = historyOptions(node);
    await changeHistory(rest, begin(led("1")), signal);
    await changeHistory(rest, begin(led("2")), signal);
    assert.deepEqual(epochs(node), ["2", "1"]);
    assert.equal(
      log.lines.filter((line) => line.includes("is invalid and will be replaced")).length,
      1,
    );
    assert.ok(log.lines[0]!.includes(`bytes=${text.length}`));
  }
});

Deno.test("changeHistory() does not change the history of another version of masterd", async () => {
  const node = new FakeHistoryNode().put('{"format":2}');
  await assert.rejects(
    changeHistory(historyOptions(node), begin(led("1")), signal),
    new HistoryFormatError(`${PATH} was written by another version of masterd`),
  );
  assert.equal(node.text, '{"format":2}');
});

Deno.test("writeHistory() returns the new node version, even beyond 32 bits", async () => {
  const node = new FakeHistoryNode().put("{}");
  for (const [version, next] of [[7, 8], [2 ** 31 - 1, -(2 ** 31)], [-2, 0]] as const) {
    node.version = version;
    const history = { leaderships: [], version };
    const written = await writeHistory(historyOptions(node), history, signal);
    assert.equal(written.version, next);
  }
});
