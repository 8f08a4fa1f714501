import assert from "node:assert/strict";
import { formatProblem } from "../../../../src/base/config_error.ts";
import {
  checkConnectionLimit,
  countConnections,
  DEFAULT_CONNECTIONS_PER_ADDRESS,
} from "../../../../src/config/zoo_cfg/connection_limit.ts";
import { DEFAULT_SETTINGS } from "../../../../src/zookeeper/server/mod.ts";

const FILE = "conf/zoo.cfg";

function on(host: string, count: number): { host: string }[] {
  return Array.from({ length: count }, () => ({ host }));
}

function check(text: string, connectionsPerAddress: number): string[] {
  return checkConnectionLimit({ file: FILE, text }, { connectionsPerAddress }).map(formatProblem);
}

Deno.test("countConnections() returns the number for the host that opens most", () => {
  const demand = countConnections({
    masters: [{ host: "a" }, { host: "b" }],
    workers: [...on("A", 3), ...on("b", 80), ...on("localhost", 2), ...on("127.0.0.1", 2)],
  });
  assert.equal(demand.host, "b");
  // One connection per worker, two for the master, and some for commands.
  assert.ok(demand.connectionsPerAddress >= 82 && demand.connectionsPerAddress < 90);
  assert.equal(countConnections({ masters: [], workers: [] }).connectionsPerAddress, 0);
});

Deno.test("checkConnectionLimit() suggests the line to write", () => {
  assert.deepEqual(check("tickTime=2000\nmaxClientCnxns=70\n", 87), [
    "conf/zoo.cfg:2: maxClientCnxns: a ZooKeeper server accepts 70 connections from one address, " +
    "but the masters and workers on one address can open 87; write maxClientCnxns=1000",
  ]);
  assert.match(check("", 61)[0]!, /^conf\/zoo\.cfg: maxClientCnxns: .* 60 .*\(the default\)/);
});

for (
  const { text, connections } of [
    { text: "", connections: 60 },
    { text: "maxClientCnxns=0", connections: 10_000 },
    { text: "maxClientCnxns=87", connections: 87 },
    { text: "maxClientCnxns=5\nmaxClientCnxns=100", connections: 87 },
  ]
) {
  Deno.test(`checkConnectionLimit() accepts ${connections} with ${JSON.stringify(text)}`, () => {
    assert.deepEqual(check(text, connections), []);
  });
}

Deno.test("the embedded server has Apache ZooKeeper's default limit of connections per address", () => {
  assert.equal(DEFAULT_SETTINGS.maxConnectionsPerAddress, DEFAULT_CONNECTIONS_PER_ADDRESS);
});
