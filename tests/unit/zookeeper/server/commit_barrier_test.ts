import assert from "node:assert/strict";
import { CommitBarrier, type Waiter } from "../../../../src/zookeeper/server/commit_barrier.ts";

function setUp(isLogBehind = () => false) {
  const barrier = new CommitBarrier({ durableZxid: 5n, maxOutstanding: 10, isLogBehind });
  const calls: string[] = [];
  const waiter = (name: string, until: bigint): Waiter => ({
    release: (zxid) => {
      calls.push(`${name} ${zxid}`);
      return zxid < until;
    },
    flush: () => calls.push(`${name} sent`),
  });
  return { barrier, calls, waiter };
}

Deno.test("CommitBarrier.advance() releases and flushes waiting sockets until they wait no longer", () => {
  const { barrier, calls, waiter } = setUp();
  barrier.addWaiting(waiter("one", 6n));
  barrier.addWaiting(waiter("other", 7n));
  barrier.advance(6n);
  barrier.advance(7n);
  barrier.advance(8n);
  assert.deepEqual(calls, [
    ...["one 6", "other 6", "one sent", "other sent"],
    ...["other 7", "other sent"],
  ]);
  assert.equal(barrier.durableZxid, 8n);
});

Deno.test("CommitBarrier.flush() flushes each waiting socket once", () => {
  const { barrier, calls, waiter } = setUp();
  const one = waiter("one", 0n);
  barrier.addUnsent(one);
  barrier.addUnsent(one);
  barrier.flush();
  barrier.flush();
  assert.deepEqual(calls, ["one sent"]);
});

Deno.test("CommitBarrier.remove() removes a waiting socket", () => {
  const { barrier, calls, waiter } = setUp();
  const one = waiter("one", 9n);
  barrier.addWaiting(one);
  barrier.addUnsent(one);
  barrier.remove(one);
  barrier.advance(9n);
  assert.deepEqual(calls, []);
});

Deno.test("CommitBarrier.isCongested is true with too many pending replies or a lagging log", () => {
  const { barrier } = setUp();
  barrier.outstanding = 10;
  assert.equal(barrier.isCongested, false);
  barrier.outstanding = 11;
  assert.equal(barrier.isCongested, true);
  assert.equal(setUp(() => true).barrier.isCongested, true);
});
