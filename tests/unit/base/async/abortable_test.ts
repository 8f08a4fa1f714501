import assert from "node:assert/strict";
import { abandonAfter, abortable, aborted } from "../../../../src/base/async/abortable.ts";
import { abortAfter } from "../../../../src/base/async/time_limit.ts";

const never = new Promise<never>(() => {});

Deno.test("abortable() settles as the promise does", async () => {
  const { signal } = new AbortController();
  assert.equal(await abortable(Promise.resolve(7), signal), 7);
  assert.equal(await abortable(Promise.resolve(7), undefined), 7);
  await assert.rejects(abortable(Promise.reject(new Error("no")), signal), { message: "no" });
});

Deno.test("abortable() rejects with the reason of the signal, before or while waiting", async () => {
  const stop = new AbortController();
  const waiting = abortable(never, stop.signal);
  stop.abort(new Error("enough"));
  await assert.rejects(waiting, { message: "enough" });
  await assert.rejects(abortable(Promise.reject(new Error("no")), stop.signal), {
    message: "enough",
  });
});

Deno.test("aborted() resolves when the signal aborts", async () => {
  const stop = new AbortController();
  const waiting = aborted(stop.signal);
  stop.abort();
  await waiting;
  await aborted(stop.signal);
});

Deno.test("abandonAfter() aborts a step that takes too long, and names it in the error", async () => {
  let seen: AbortSignal | undefined;
  const step = (signal: AbortSignal) => {
    seen = signal;
    return never;
  };
  await assert.rejects(abandonAfter(step, { act: "Waiting", timeoutMs: 1 }), {
    name: "TimeoutError",
    message: "Waiting took longer than 1 ms",
  });
  assert.ok(seen?.aborted);
});

Deno.test("abandonAfter() aborts the step when its signal aborts", async () => {
  const signal = AbortSignal.abort(new Error("enough"));
  await assert.rejects(abandonAfter(() => never, { act: "Waiting", timeoutMs: 1000, signal }), {
    message: "enough",
  });
});

Deno.test("abortAfter() aborts with its reason, and waits for the result", async () => {
  const reason = new Error("too slow");
  const act = (signal: AbortSignal) => aborted(signal).then(() => signal.reason);
  assert.equal(await abortAfter({ ms: 1, reason }, act), reason);
});

Deno.test("abortAfter() leaves no timer, however it ends", async () => {
  const stop = new AbortController();
  const limit = { ms: 60_000, signal: stop.signal };
  assert.equal(await abortAfter(limit, () => Promise.resolve(5)), 5);
  const waiting = abortAfter(limit, (signal) => abortable(never, signal));
  stop.abort(new Error("enough"));
  await assert.rejects(waiting, /enough/);
});
