import assert from "node:assert/strict";
import { Semaphore } from "../../../../src/base/async/semaphore.ts";

/** Takes a permit and records when it has it. */
function taker(semaphore: Semaphore, order: string[]) {
  return async (name: string, signal?: AbortSignal) => {
    const slot = await semaphore.take(signal);
    order.push(name);
    return slot;
  };
}

Deno.test("take() grants permits in the order of the requests", async () => {
  const order: string[] = [];
  const take = taker(new Semaphore(1), order);
  const first = await take("first");
  const second = take("second");
  const third = take("third");
  assert.deepEqual(order, ["first"]);
  first[Symbol.dispose]();
  (await second)[Symbol.dispose]();
  (await third)[Symbol.dispose]();
  assert.deepEqual(order, ["first", "second", "third"]);
});

Deno.test("take() rejects when its signal aborts, without losing a permit", async () => {
  const semaphore = new Semaphore(1);
  const take = taker(semaphore, []);
  const first = await take("first");
  const stop = new AbortController();
  const second = take("second", stop.signal);
  const third = take("third", new AbortController().signal);
  stop.abort(new Error("enough"));
  await assert.rejects(second, { message: "enough" });
  await assert.rejects(take("fourth", stop.signal), { message: "enough" });
  first[Symbol.dispose]();
  (await third)[Symbol.dispose]();
  (await take("fifth"))[Symbol.dispose]();
});

Deno.test("take() passes on a permit that was granted during the abort", async () => {
  const semaphore = new Semaphore(1);
  const first = await semaphore.take();
  const stop = new AbortController();
  const second = semaphore.take(stop.signal);
  first[Symbol.dispose]();
  stop.abort(new Error("enough"));
  await second.then((slot) => slot[Symbol.dispose](), () => {});
  (await semaphore.take())[Symbol.dispose]();
});
