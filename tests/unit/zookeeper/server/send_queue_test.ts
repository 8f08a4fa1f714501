import assert from "node:assert/strict";
import { SendQueue } from "../../../../src/zookeeper/server/send_queue.ts";

const bytes = (...values: number[]) => new Uint8Array(values);

function push(
  queue: SendQueue,
  value: number,
  requiredZxid: bigint,
  durableZxid = 0n,
  sinceMs = 0,
) {
  queue.push(bytes(value), { requiredZxid, durableZxid, sinceMs });
}

function taken(queue: SendQueue): number[] {
  const chunk = queue.take();
  const values = [...chunk];
  queue.recycle(chunk);
  return values;
}

Deno.test("SendQueue releases frames without a transaction immediately", () => {
  const queue = new SendQueue();
  push(queue, 1, 5n, 5n);
  push(queue, 2, 0n, 5n);
  assert.deepEqual(taken(queue), [1, 2]);
  assert.equal(queue.unsentBytes, 0);
});

Deno.test("SendQueue holds frames back until their transaction is durable, in order", () => {
  const queue = new SendQueue();
  push(queue, 1, 6n, 5n);
  push(queue, 2, 0n, 5n);
  push(queue, 3, 8n, 5n);
  assert.deepEqual([queue.releasedBytes, queue.waitingCount], [0, 3]);
  const received: number[] = [];
  queue.release(7n, (count) => received.push(count));
  assert.deepEqual(taken(queue), [1, 2]);
  assert.equal(queue.waitingCount, 1);
  push(queue, 4, 7n, 7n);
  assert.deepEqual(taken(queue), []);
  queue.release(8n, (count) => received.push(count));
  assert.deepEqual(taken(queue), [3, 4]);
  assert.equal(received.reduce((sum, count) => sum + count), 4);
});

Deno.test("SendQueue keeps every byte in order, for any sequence of calls", () => {
  const queue = new SendQueue();
  const sent: number[] = [];
  let pushed = 0;
  for (let round = 0n; round < 500n; round++) {
    for (let count = 0; count < Number(round % 7n); count++) {
      push(queue, pushed++ % 256, round, round - 3n, Number(round % 2n));
    }
    queue.release(round - 2n, () => {});
    if (round % 3n === 0n) sent.push(...taken(queue));
  }
  queue.release(1000n, () => {});
  sent.push(...taken(queue));
  assert.deepEqual(sent, Array.from({ length: pushed }, (_, index) => index % 256));
  assert.deepEqual([queue.unsentBytes, queue.waitingCount], [0, 0]);
});

Deno.test("SendQueue.clear() removes all frames", () => {
  const queue = new SendQueue();
  push(queue, 1, 6n);
  queue.clear();
  queue.release(10n, () => assert.fail("nothing is left"));
  assert.deepEqual([queue.unsentBytes, queue.waitingCount], [0, 0]);
  push(queue, 2, 1n, 1n);
  assert.deepEqual(taken(queue), [2]);
});
