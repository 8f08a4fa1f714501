import assert from "node:assert/strict";
import { ServerList } from "../../../../src/zookeeper/client/server_list.ts";

const SERVERS = ["a", "b", "c", "d", "e"].map((hostname, index) => ({ hostname, port: index + 1 }));

function taken(list: ServerList, count: number): string[] {
  return Array.from({ length: count }, () => list.next().hostname);
}

Deno.test("ServerList.next() returns all servers before it repeats one", () => {
  const names = taken(new ServerList(SERVERS), 15);
  const rounds = [names.slice(0, 5), names.slice(5, 10), names.slice(10)];
  assert.deepEqual(rounds[0]!.toSorted(), ["a", "b", "c", "d", "e"]);
  assert.deepEqual(rounds[1], rounds[0]);
  assert.deepEqual(rounds[2], rounds[0]);
});

Deno.test("ServerList shuffles with the given random numbers", () => {
  assert.deepEqual(taken(new ServerList(SERVERS, () => 0), 5), ["b", "c", "d", "e", "a"]);
  assert.deepEqual(taken(new ServerList(SERVERS, () => 0.999), 5), ["a", "b", "c", "d", "e"]);
});

Deno.test("ServerList can start with any server", () => {
  const first = new Set(Array.from({ length: 500 }, () => new ServerList(SERVERS).next().hostname));
  assert.equal(first.size, 5);
});

Deno.test("ServerList does not change the given list", () => {
  const servers = [...SERVERS];
  new ServerList(servers, () => 0);
  assert.deepEqual(servers, SERVERS);
});

Deno.test("ServerList.next() refuses an empty list", () => {
  assert.equal(new ServerList([]).size, 0);
  assert.throws(() => new ServerList([]).next(), RangeError);
});

Deno.test("ServerList.avoidLast() skips one of at least three servers for a time", () => {
  const list = new ServerList(SERVERS.slice(0, 3), () => 0.999);
  list.next();
  list.avoidLast(60_000);
  assert.deepEqual(taken(list, 4), ["b", "c", "b", "c"]);
  list.avoidLast(0);
  assert.deepEqual(taken(list, 3), ["a", "b", "c"]);
  const two = new ServerList(SERVERS.slice(0, 2), () => 0.999);
  two.next();
  two.avoidLast(60_000);
  assert.deepEqual(taken(two, 2), ["b", "a"]);
});
