import assert from "node:assert/strict";
import { follow } from "../../../../../src/cli/commands/events/follow.ts";
import type { ReadEvent } from "../../../../../src/cli/commands/events/journal_text.ts";
import { LatestValue } from "../../../../../src/base/async/latest_value.ts";
import type { HostPort } from "../../../../../src/config/values/host_port.ts";
import { Journal } from "../../../../../src/master/journal/journal.ts";
import type { ClusterDocument } from "../../../../../src/api/cluster_document.ts";
import { clusterRoutes } from "../../../../../src/api/cluster_routes.ts";
import { EventHub } from "../../../../../src/api/events_hub.ts";
import { answerBy } from "../../../../../src/net/http/server/router.ts";
import { until } from "../../../../support/until.ts";
import { localServer } from "../../../../support/http/local_server.ts";

/** A master with a journal, on the given port or any. */
function master(boot: string, port = 0) {
  const clock = { ms: 0 };
  const journal = new Journal({ boot, now: () => new Date(clock.ms) });
  const hub = new EventHub({ journal });
  const document = () => Promise.resolve({} as ClusterDocument);
  const answer = answerBy(clusterRoutes({ document, events: hub }));
  const server = localServer({ port, answer });
  return {
    place: { host: "127.0.0.1", port: server.port },
    note(ms: number, message: string) {
      clock.ms = ms;
      journal.note("role", message);
    },
    async [Symbol.asyncDispose]() {
      hub[Symbol.dispose]();
      await server[Symbol.asyncDispose]();
    },
  };
}

/** Follows the events of the reported leader. */
function start() {
  const leader = new LatestValue<HostPort | undefined>(undefined);
  const stop = new AbortController();
  const messages: string[] = [];
  const said: string[] = [];
  let isRead = true;
  const following = follow({
    masters: (signal) => leader.changes({ signal }),
    show: (event: ReadEvent) => {
      messages.push(event.message);
      return Promise.resolve(isRead);
    },
    report: (text) => said.push(text),
  }, stop.signal);
  return {
    leader,
    messages,
    said,
    following,
    hangUp: () => isRead = false,
    shown: (text: string) => until(() => messages, (all) => all.at(-1) === text, { intervalMs: 2 }),
    async [Symbol.asyncDispose]() {
      stop.abort();
      await following.catch(() => {});
    },
  };
}

Deno.test("follow() prints stored events, new ones, and newer ones of the next leader", async () => {
  await using one = master("one");
  await using two = master("two");
  one.note(1000, "one leads");
  two.note(500, "two stands by");
  two.note(2000, "two leads");
  await using follower = start();
  follower.leader.set(one.place);
  await follower.shown("one leads");
  one.note(1500, "one stops");
  await follower.shown("one stops");
  follower.leader.set(undefined);
  follower.leader.set(two.place);
  await follower.shown("two leads");
  assert.deepEqual(follower.messages, ["one leads", "one stops", "two leads"]);
  assert.deepEqual(
    follower.said,
    [one, two].map(({ place: { port } }) => `following 127.0.0.1:${port}`),
  );
});

Deno.test("follow() continues after the last event when a master closes the stream", async () => {
  const first = master("one");
  first.note(1, "event 1");
  await using follower = start();
  follower.leader.set(first.place);
  await follower.shown("event 1");
  await first[Symbol.asyncDispose]();
  await until(() => follower.said, (said) => said.length > 1);
  await using again = master("one", first.place.port);
  again.note(1, "event 1");
  again.note(2, "event 2");
  await follower.shown("event 2");
  assert.deepEqual(follower.messages, ["event 1", "event 2"]);
  assert.match(follower.said.at(-1)!, /Connection refused/);
});

Deno.test("follow() ends when its reader is gone", async () => {
  await using one = master("one");
  one.note(1, "event 1");
  one.note(2, "event 2");
  await using follower = start();
  follower.hangUp();
  follower.leader.set(one.place);
  await follower.following;
  assert.deepEqual(follower.messages, ["event 1"]);
});
