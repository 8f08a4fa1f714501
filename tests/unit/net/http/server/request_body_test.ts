import assert from "node:assert/strict";
import { readJson } from "../../../../../src/net/http/server/request_body.ts";
import { request } from "../../../../support/http/requests.ts";

const limits = { maxBytes: 10, timeoutMs: 1000 };

Deno.test("readJson() reads a body up to the limit, in any number of chunks", async () => {
  const body = new ReadableStream({
    start(controller) {
      for (const byte of new TextEncoder().encode('{"a":1234}')) {
        controller.enqueue(new Uint8Array([byte]));
      }
      controller.close();
    },
  });
  assert.deepEqual(await readJson(request("POST", "/", body), limits), { a: 1234 });
});

Deno.test("readJson() answers 413 if the body is one byte too long", async () => {
  await assert.rejects(readJson(request("POST", "/", '{"a":12345}'), limits), {
    name: "RequestError",
    status: 413,
  });
});

Deno.test("readJson() answers 400 if the body is not JSON", async () => {
  for (const body of ["{", "", "nonsense", new Uint8Array([0x22, 0xff, 0x22])]) {
    await assert.rejects(readJson(request("POST", "/", body), limits), {
      name: "RequestError",
      status: 400,
    });
  }
  await assert.rejects(readJson(request("POST", "/"), limits), {
    name: "RequestError",
    status: 400,
  });
});

Deno.test("readJson() answers 408 if the body does not end in time", async () => {
  let isCancelled = false;
  const endless = new ReadableStream<Uint8Array>({
    cancel() {
      isCancelled = true;
    },
  });
  const slow = { maxBytes: 10, timeoutMs: 5 };
  await assert.rejects(readJson(request("POST", "/", endless), slow), {
    name: "RequestError",
    status: 408,
  });
  assert.ok(isCancelled);
});

Deno.test("readJson() answers 400 if the body is incomplete", async () => {
  const broken = new ReadableStream<Uint8Array>({
    pull(controller) {
      controller.error(new TypeError("connection reset"));
    },
  });
  await assert.rejects(readJson(request("POST", "/", broken), limits), {
    name: "RequestError",
    status: 400,
  });
});
