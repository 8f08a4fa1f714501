import assert from "node:assert/strict";
import { formatProblem } from "../../../../src/base/config_error.ts";
import { checkHosts } from "../../../../src/diagnosis/preflight/hosts.ts";
import { type ConfFiles, installationOf } from "./installation.ts";

const LOOPBACK = "jobmanager.bind-host: localhost\nrest.bind-address: 127.0.0.1\n";
const TWO_MASTERS = "node1:8081\nnode2:8081\n";

/** Returns the location and key of each warning on a host named `here`. */
async function warnings(files: ConfFiles): Promise<string[]> {
  const isLocal = (host: string) => ["localhost", "127.0.0.1", "here"].includes(host);
  return checkHosts(await installationOf(files), isLocal).map(formatProblem);
}

function assertWarnings(found: readonly string[], expected: readonly RegExp[]): void {
  assert.equal(found.length, expected.length, found.join("\n"));
  for (const [index, pattern] of expected.entries()) assert.match(found[index]!, pattern);
}

Deno.test("checkHosts() warns about loopback listen addresses only if other hosts must connect", async () => {
  assert.deepEqual(await warnings({ conf: LOOPBACK }), []);
  assert.deepEqual(await warnings({ conf: LOOPBACK, masters: "here:8081\nlocalhost:8082\n" }), []);
  assertWarnings(await warnings({ conf: LOOPBACK, masters: TWO_MASTERS }), [
    /^conf\/flink-conf\.yaml:5: jobmanager\.bind-host: workers .*\(node1, node2\).*remove this line/,
    /^conf\/flink-conf\.yaml:6: rest\.bind-address: .*127\.0\.0\.1; remove this line/,
  ]);
  assert.deepEqual(await warnings({ masters: TWO_MASTERS }), []);
});

Deno.test("checkHosts() warns about a master whose name other hosts cannot resolve to it", async () => {
  assertWarnings(await warnings({ masters: "localhost:8081\nnode2:8081\n" }), [
    /^conf\/masters:1: localhost means a different machine on each host \(node2\).*:8081$/,
  ]);
  assertWarnings(await warnings({ workers: "node1\nnode2\nnode3\nnode4\nnode5\n" }), [
    /^conf\/masters:1: .*\(node1, node2, node3 and 2 more\)/,
  ]);
});

Deno.test("checkHosts() warns about names that resolve to a different machine on each host", async () => {
  const worker = "taskmanager.host: localhost\n";
  assertWarnings(await warnings({ conf: worker, masters: TWO_MASTERS }), [
    /^conf\/flink-conf\.yaml:5: taskmanager\.host: every worker .*remove this line/,
  ]);
  const alone = "high-availability: NONE\n";
  assertWarnings(await warnings({ conf: alone, masters: "here:8081\n", workers: "node1\n" }), [
    /^jobmanager\.rpc\.address: workers on other hosts \(node1\)/,
  ]);
});

Deno.test("checkHosts() warns if each host would use its own ZooKeeper", async () => {
  const conf = "high-availability.zookeeper.quorum: localhost:2181\n";
  assertWarnings(await warnings({ conf, masters: TWO_MASTERS }), [
    /quorum: every host .* would use the ZooKeeper server on its own machine.*zk1\.example\.com:2181$/,
  ]);
  const ensemble = "server.1=node1\nserver.2=node2\nserver.3=node3\n";
  assert.deepEqual(await warnings({ conf, masters: TWO_MASTERS, zooCfg: ensemble }), []);
});

Deno.test("checkHosts() warns about ZooKeeper servers that other hosts cannot reach", async () => {
  const zooCfg = `clientPortAddress=localhost
server.1=localhost
server.2=node2:2888:3888;127.0.0.1:2181
`;
  assertWarnings(await warnings({ masters: TWO_MASTERS, zooCfg }), [
    /^conf\/zoo\.cfg:1: clientPortAddress: .* cannot connect to localhost; remove this line/,
    /^conf\/zoo\.cfg:2: server\.1: the servers on other hosts cannot reach localhost/,
    /^conf\/zoo\.cfg:3: server\.2: .* write only the port: ;2181$/,
  ]);
  assert.deepEqual(
    await warnings({ zooCfg: "clientPortAddress=localhost\nserver.0=localhost\n" }),
    [],
  );
});
