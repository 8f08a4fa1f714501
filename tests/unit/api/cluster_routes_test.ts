import assert from "node:assert/strict";
import { Journal } from "../../../src/master/journal/journal.ts";
import type { ClusterDocument } from "../../../src/api/cluster_document.ts";
import { clusterRoutes } from "../../../src/api/cluster_routes.ts";
import { EventHub, type EventHubOptions } from "../../../src/api/events_hub.ts";
import { answerBy } from "../../../src/net/http/server/router.ts";
import { until } from "../../support/until.ts";
import { exchange, localServer, send } from "../../support/http/local_server.ts";
import { runInBackground } from "../../support/background.ts";

const STREAM = "GET /api/v1/events HTTP/1.1\r\nhost: a\r\n\r\n";

/** Serves the routes on the loopback interface. */
function start(options: Partial<EventHubOptions> = {}) {
  const journal = new Journal({ boot: "b" });
  const hub = new EventHub({ journal, ...options });
  const running = runInBackground((signal) => hub.run(signal));
  const document = () => Promise.resolve({ clusterId: "/one" } as ClusterDocument);
  const answer = answerBy(clusterRoutes({ document, events: hub }));
  const server = localServer({ answer });
  return {
    hub,
    journal,
    server,
    async [Symbol.asyncDispose]() {
      await running[Symbol.asyncDispose]();
      hub[Symbol.dispose]();
      await server[Symbol.asyncDispose]();
    },
  };
}

Deno.test("clusterRoutes() serves the document, the journal and the events", async () => {
  await using started = start();
  started.journal.note("role", "leads");
  const document = await exchange(started.server, "GET /api/v1/cluster HTTP/1.0\r\n\r\n");
  assert.match(document, /^HTTP\/1\.0 200 [^]*application\/json[^]*\{"clusterId":"\/one"\}\n$/);
  const journal = await exchange(started.server, "GET /api/v1/journal HTTP/1.0\r\n\r\n");
  assert.match(journal, /\{"boot":"b","events":\[\{"id":"b\.1",[^]*"message":"leads"\}\]\}\n$/);
  const stream = exchange(started.server, "GET /api/v1/events?x=1 HTTP/1.0\r\n\r\n");
  await until(() => started.hub.size, (size) => size === 1);
  started.hub[Symbol.dispose]();
  assert.match(
    await stream,
    /text\/event-stream[^]*retry: 1000\n\nid: b\.1\nevent: journal\ndata: /,
  );
});

Deno.test("clusterRoutes() rejects unknown paths and methods with a JSON error", async () => {
  await using started = start();
  const code = async (head: string) => {
    const answer = await exchange(started.server, `${head} HTTP/1.0\r\n\r\n`);
    assert.match(answer, /^content-type: application\/json\r$/m, head);
    assert.match(answer, /\{"error":".*"\}\n$/, head);
    return answer.slice(9, 12);
  };
  for (const path of ["cluster", "events", "journal"]) {
    for (const method of ["POST", "PUT", "DELETE", "OPTIONS", "PATCH", "BREW"]) {
      assert.equal(await code(`${method} /api/v1/${path}`), "405");
    }
    for (const other of [`${path}/`, `${path}/x`, `%63${path}`, `//${path}`, `../${path}`]) {
      assert.equal(await code(`GET /api/v1/${other}`), "404", other);
    }
  }
  assert.equal(started.hub.size, 0);
});

Deno.test("clusterRoutes() answers HEAD for events without opening a stream", async () => {
  await using started = start();
  const answer = await exchange(started.server, "HEAD /api/v1/events HTTP/1.0\r\n\r\n");
  assert.match(answer, /^HTTP\/1\.0 200 [^]*text\/event-stream[^]*\r\n\r\n$/);
  assert.equal(started.hub.size, 0);
});

Deno.test("clusterRoutes() answers 503 beyond the limit of streams, and accepts a new one when one closes", async () => {
  await using started = start({ maxStreams: 2 });
  using _first = await send(started.server, STREAM);
  const second = await send(started.server, STREAM);
  await until(() => started.hub.size, (size) => size === 2);
  const refused = await exchange(started.server, "GET /api/v1/events HTTP/1.0\r\n\r\n");
  assert.match(refused, /^HTTP\/1\.0 503 [^]*retry-after: 5\r[^]*Too many streams are open/);
  second.close();
  await until(() => {
    started.hub.send("cluster", {});
    return started.hub.size;
  }, (size) => size === 1);
  using _third = await send(started.server, STREAM);
  await until(() => started.hub.size, (size) => size === 2);
});

Deno.test("clusterRoutes() disconnects a client that does not read, without affecting others", async () => {
  // Time passes only while the quick client reads, so a busy machine cannot make it late, too.
  let nowMs = 0;
  await using started = start({ beatIntervalMs: 5, maxUnreadMs: 50, now: () => nowMs });
  using slow = await send(started.server, STREAM);
  using quick = await send(started.server, STREAM);
  await until(() => started.hub.size, (size) => size === 2);
  let isReading = true;
  const reading = (async () => {
    const piece = new Uint8Array(1024 * 1024);
    for (let count; isReading && (count = await quick.read(piece)) !== null;) {
      nowMs += 2 * count / piece.length;
    }
  })();
  // More than all buffers on the way can hold.
  const large = { text: "x".repeat(1024 * 1024) };
  await until(
    () => {
      started.hub.send("cluster", large);
      return started.hub.size;
    },
    (size) => size === 1,
    { intervalMs: 5 },
  );
  isReading = false;
  started.hub.send("cluster", large);
  await reading;
  const rest = await new Response(slow.readable).text().catch(() => "");
  assert.ok(!rest.endsWith("\r\n0\r\n\r\n"), "it is cut off, not ended in order");
});
