import assert from "node:assert/strict";
import { loadConfiguredCluster } from "../../../../src/diagnosis/collect/configured_cluster.ts";
import { loadConfiguration } from "../../../../src/config/read_configuration.ts";
import { sourceIn, withConfDir } from "../../../support/conf_dir.ts";

function expected(conf: string, files: Record<string, string> = {}) {
  const lists = { masters: "a:8081\nb\nc:0\n[::1]:8082\n", workers: "w\nw\n", ...files };
  return withConfDir({ "flink-conf.yaml": conf, ...lists }, async (confDir) => {
    return await loadConfiguredCluster((await loadConfiguration(sourceIn(confDir))).configuration);
  });
}

const HA = `high-availability: zookeeper
high-availability.zookeeper.quorum: localhost:2181
high-availability.storageDir: state
rest.port: 9000
`;

Deno.test("loadConfiguredCluster() reads lines and the possible ports of masters", async () => {
  const { masters, workerHosts } = await expected(HA);
  assert.deepEqual(masters, [
    { host: "a", linePort: 8081, ports: [8081] },
    { host: "b", linePort: 9000, ports: [9000] },
    { host: "c", linePort: 0, ports: [] },
    { host: "::1", linePort: 8082, ports: [8082] },
  ]);
  assert.deepEqual(workerHosts, ["w", "w"]);
});

Deno.test("loadConfiguredCluster() prefers rest.bind-port to the ports of the lines", async () => {
  const { masters: [one] } = await expected(`${HA}rest.bind-port: 7000\n`);
  assert.deepEqual(one, { host: "a", linePort: 8081, ports: [7000] });
  const { masters: [any] } = await expected(`${HA}rest.bind-port: 7000-7003\n`);
  assert.deepEqual(any, { host: "a", linePort: 8081, ports: [] });
});

Deno.test("loadConfiguredCluster() returns every port of rest.port for a line without a port", async () => {
  const { masters } = await expected(HA.replace("9000", "9000-9003"));
  assert.deepEqual(masters.map(({ linePort, ports }) => [linePort, ports]), [
    [8081, [8081]],
    [9000, []],
    [0, []],
    [8082, [8082]],
  ]);
});

Deno.test("loadConfiguredCluster() returns one master without high availability", async () => {
  const conf = "jobmanager.rpc.address: lone\nrest.port: 9000\n";
  const { masters } = await expected(conf, { masters: "no line: at all" });
  assert.deepEqual(masters, [{ host: "lone", linePort: 9000, ports: [9000] }]);
  const ranged = await expected(`${conf}rest.bind-port: 0,7000-65535\n`);
  assert.equal(ranged.masters[0]?.ports[0], 7000);
  assert.equal(ranged.masters[0]?.ports.length, 15);
});
