import assert from "node:assert/strict";
import { streamedBody } from "../../../src/net/http/server/request_body.ts";
import { request } from "../../support/http/requests.ts";

const limits = { maxBytes: 10, idleMs: 1000 };

async function read(body: BodyInit | undefined, changes: Partial<typeof limits> = {}) {
  const pieces: number[] = [];
  const all = streamedBody(request("PUT", "/", body), { ...limits, ...changes });
  for await (const piece of all) pieces.push(...piece);
  return pieces;
}

function stream(pull: UnderlyingDefaultSource<Uint8Array>["pull"], cancel?: () => void) {
  return new ReadableStream<Uint8Array>({ pull, cancel });
}

Deno.test("streamedBody() yields chunks as they arrive, up to the limit", async () => {
  assert.deepEqual(await read(new Uint8Array([1, 2, 3])), [1, 2, 3]);
  assert.equal((await read(new Uint8Array(10))).length, 10);
});

Deno.test("streamedBody() accepts an empty body only if its length was declared", async () => {
  const empty = () => stream((controller) => controller.close());
  for (const [name, value] of [["content-length", "0"], ["transfer-encoding", "chunked"]]) {
    for (const body of [undefined, empty()]) {
      const headers = { [name!]: value! };
      const announced = new Request("http://h/", { method: "PUT", headers, body });
      assert.equal((await streamedBody(announced, limits).next()).done, true);
    }
  }
  for (const body of [undefined, empty()]) await assert.rejects(read(body), { status: 411 });
});

Deno.test("streamedBody() reads no more than is requested", async () => {
  let pulled = 0;
  const endless = stream((controller) => {
    pulled++;
    controller.enqueue(new Uint8Array(1));
  });
  const pieces = streamedBody(request("PUT", "/", endless), { ...limits, maxBytes: Infinity });
  for (let count = 0; count < 3; count++) await pieces.next();
  assert.ok(pulled <= 5, `${pulled} pieces for 3`);
  await pieces.return();
});

Deno.test("streamedBody() rejects a body that is too long, declared or not, and stops reading", async () => {
  const announced = new Request("http://h/", {
    method: "PUT",
    headers: { "content-length": "11" },
    body: "x",
  });
  await assert.rejects(streamedBody(announced, limits).next(), { status: 413 });
  let isCancelled = false;
  const body = stream(
    (controller) => controller.enqueue(new Uint8Array(6)),
    () => isCancelled = true,
  );
  await assert.rejects(read(body), { status: 413, fields: { kind: "too-large" } });
  assert.ok(isCancelled);
});

Deno.test("streamedBody() fails when no data arrives in time", async () => {
  let count = 0;
  const body = stream((controller) => {
    if (count++ < 3) controller.enqueue(new Uint8Array(1));
    else return new Promise(() => {});
  });
  await assert.rejects(read(body, { idleMs: 20 }), { status: 408 });
});

Deno.test("streamedBody() fails if the body is incomplete", async () => {
  const body = stream((controller) => controller.error(new TypeError("connection reset")));
  await assert.rejects(read(body), { status: 400, message: "The body is incomplete" });
});
