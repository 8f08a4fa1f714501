import assert from "node:assert/strict";
import { Journal } from "../../../src/master/journal/journal.ts";
import { EventHub, type EventHubOptions } from "../../../src/api/events_hub.ts";
import { RequestError } from "../../../src/net/http/server/responses.ts";
import { until } from "../../support/until.ts";
import { request } from "../../support/http/requests.ts";

/** A hub, and a clock that only the test advances. */
function start(options: Partial<EventHubOptions> = {}) {
  const journal = new Journal({ boot: "b1", now: () => new Date(0) });
  const clock = { ms: 0 };
  const hub = new EventHub({ journal, now: () => clock.ms, ...options });
  return { hub, journal, clock };
}

/** A reader of a stream, and the text it has read. */
function read(hub: EventHub, lastEventId?: string) {
  const asked = request("GET", "/api/v1/events");
  if (lastEventId !== undefined) asked.headers.set("last-event-id", lastEventId);
  const response = hub.open(asked);
  const reader = response.body!.getReader();
  const decoder = new TextDecoder();
  let text = "";
  return {
    response,
    reader,
    get text() {
      return text;
    },
    /** Reads until the text has arrived or the stream has ended. */
    async until(part: string): Promise<string> {
      while (!text.includes(part)) {
        const { done, value } = await reader.read();
        if (done) break;
        text += decoder.decode(value, { stream: true });
      }
      return text;
    },
  };
}

const ids = (text: string) => [...text.matchAll(/^id: (.*)$/gm)].map(([, id]) => id);

Deno.test("EventHub sends a new stream the current states and the journal", async () => {
  const { hub, journal } = start();
  journal.note("role", "stands by");
  hub.send("cluster", { clusterId: "/one" });
  const stream = read(hub);
  assert.equal(
    await stream.until("stands by"),
    'retry: 1000\n\nevent: cluster\ndata: {"clusterId":"/one"}\n\n' +
      "id: b1.1\nevent: journal\n" +
      'data: {"at":"1970-01-01T00:00:00.000Z","kind":"role","message":"stands by"}\n\n',
  );
  hub.send("lease", { leftMs: 1, lengthMs: 2 });
  await stream.until('event: lease\ndata: {"leftMs":1,"lengthMs":2}\n\n');
  journal.note("role", "leads");
  await stream.until("leads");
  assert.deepEqual(ids(stream.text), ["b1.1", "b1.2"]);
  hub[Symbol.dispose]();
});

Deno.test("EventHub prevents caching, compression and buffering of its streams", () => {
  const { hub } = start();
  const { headers, status } = hub.open(request("GET", "/api/v1/events"));
  assert.equal(status, 200);
  assert.equal(headers.get("content-type"), "text/event-stream");
  assert.equal(headers.get("cache-control"), "no-store, no-transform");
  assert.equal(headers.get("x-accel-buffering"), "no");
  hub[Symbol.dispose]();
});

Deno.test("EventHub resumes the journal after Last-Event-ID, and sends all of it for an ID from before a restart", async () => {
  const { hub, journal } = start();
  for (const number of [1, 2, 3]) journal.note("role", `number ${number}`);
  const cases = [
    ["b1.1", ["b1.2", "b1.3"]],
    ["b1.0", ["b1.1", "b1.2", "b1.3"]],
    ["b0.2", ["b1.1", "b1.2", "b1.3"]],
    ["b1.7", ["b1.1", "b1.2", "b1.3"]],
    ["\x7f;.<", ["b1.1", "b1.2", "b1.3"]],
  ] as const;
  for (const [id, expected] of cases) {
    const stream = read(hub, id);
    assert.deepEqual(ids(await stream.until("number 3")), expected, id);
  }
  const last = read(hub, "b1.3");
  journal.note("role", "number 4");
  assert.deepEqual(ids(await last.until("number 4")), ["b1.4"]);
  hub[Symbol.dispose]();
});

Deno.test("EventHub sends a slow reader the newest state and the complete journal", async () => {
  const { hub, journal } = start();
  const stream = read(hub);
  await stream.until("retry");
  for (const number of [1, 2, 3]) {
    hub.send("cluster", { number });
    journal.note("role", `event ${number}`);
    await Promise.resolve();
  }
  const text = await stream.until("event 3");
  assert.doesNotMatch(text, /"number":[12]/);
  assert.match(text, /"number":3/);
  assert.deepEqual(ids(text), ["b1.1", "b1.2", "b1.3"]);
  hub[Symbol.dispose]();
});

Deno.test("EventHub encodes each event once for all streams", async () => {
  const { hub, journal } = start();
  const streams = Array.from({ length: 3 }, () => read(hub));
  for (const stream of streams) await stream.until("retry");
  const reads = streams.map(({ reader }) => reader.read());
  hub.send("cluster", {});
  const [first, ...others] = (await Promise.all(reads)).map(({ value }) => value!);
  for (const other of others) assert.equal(other, first);
  const entries = streams.map(({ reader }) => reader.read());
  journal.note("role", "leads");
  const buffers = new Set((await Promise.all(entries)).map(({ value }) => value!.buffer));
  assert.equal(buffers.size, 1);
  hub[Symbol.dispose]();
});

Deno.test("EventHub.forget() removes a state from new streams", async () => {
  const { hub } = start();
  hub.send("cluster", { number: 1 });
  hub.send("lease", { leftMs: 1, lengthMs: 1 });
  hub.forget("cluster");
  hub.forget("lease");
  const stream = read(hub);
  hub.send("cluster", { number: 2 });
  assert.doesNotMatch(await stream.until('"number":2'), /"number":1|lease/);
  hub[Symbol.dispose]();
});

Deno.test("EventHub sends keep-alive comments periodically", async () => {
  const { hub } = start({ beatIntervalMs: 1 });
  const stop = new AbortController();
  const running = hub.run(stop.signal);
  await read(hub).until(": beat\n\n");
  stop.abort();
  await assert.rejects(running);
  hub[Symbol.dispose]();
});

Deno.test("EventHub disconnects only clients that leave data unread for too long", async () => {
  const { hub, clock } = start({ beatIntervalMs: 1, maxUnreadMs: 30_000 });
  const stop = new AbortController();
  const running = hub.run(stop.signal);
  const slow = read(hub);
  const quick = read(hub);
  await slow.until("retry");
  hub.send("cluster", {});
  await quick.until(": beat\n\n: beat");
  assert.equal(hub.size, 2);
  clock.ms = 30_000;
  const reading = quick.until("never").catch(() => {});
  await until(() => hub.size, (size) => size === 1);
  await assert.rejects(slow.until("never"), /too slow/);
  stop.abort();
  await assert.rejects(running);
  hub[Symbol.dispose]();
  await reading;
});

Deno.test("EventHub removes a stream whose reader is gone", async () => {
  const { hub } = start();
  const stream = read(hub);
  await stream.until("retry");
  assert.equal(hub.size, 1);
  await stream.reader.cancel();
  assert.equal(hub.size, 0);
  hub.send("cluster", {});
  hub[Symbol.dispose]();
});

Deno.test("EventHub limits the number of streams, and opens none after it is closed", () => {
  let opened = 0;
  const { hub } = start({ maxStreams: 2, onOpen: () => opened++ });
  const open = () => hub.open(request("GET", "/api/v1/events"));
  const refused = (error: unknown) => error instanceof RequestError && error.status === 503;
  open();
  open();
  assert.throws(open, refused);
  hub[Symbol.dispose]();
  assert.throws(open, refused);
  assert.equal(opened, 2);
});

Deno.test("EventHub does not count a HEAD request as a stream", () => {
  const { hub } = start();
  assert.equal(hub.open(request("HEAD", "/api/v1/events")).body, null);
  assert.equal(hub.size, 0);
});

Deno.test("EventHub sends pending events before it closes its streams", async () => {
  const { hub, journal } = start();
  const waiting = read(hub);
  const late = read(hub);
  await waiting.until("retry");
  const rest = waiting.until("never");
  journal.note("role", "stops");
  hub[Symbol.dispose]();
  assert.match(await rest, /stops/);
  assert.match(await late.until("never"), /stops/);
  journal.note("role", "nobody hears this");
});
