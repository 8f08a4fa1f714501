import assert from "node:assert/strict";
import { ElectionSource } from "../../../../src/diagnosis/collect/election_source.ts";
import { loadConfiguration } from "../../../../src/config/read_configuration.ts";
import { freePort } from "../../../support/ports.ts";
import { Installation } from "../../../support/command_line.ts";

const signal = new AbortController().signal;

/**
 * Reads the election with this configuration; `module` is the body of the factory module's
 * followLeader().
 */
async function look(conf: string, { module = "", limitMs = 10_000 } = {}) {
  await using installation = await Installation.create({
    "flink-conf.yaml": conf,
    "factory.js": `export const createHighAvailabilityServices = () => ({
      campaign() {},
      async *followLeader({ signal }) { ${module} },
    });`,
  });
  const { homeDir } = installation;
  const source = { confDir: `${homeDir}/conf`, homeDir, environment: {}, dynamicProperties: [] };
  const { configuration } = await loadConfiguration(source);
  await using view = await ElectionSource.open(configuration, { signal });
  return await view.read({ limitMs, signal });
}

const MODULE = "high-availability: conf/factory.js\nhigh-availability.storageDir: state\n";

Deno.test("ElectionSource reports no election without high availability", async () => {
  assert.deepEqual(await look("high-availability: none\n"), { kind: "none" });
});

Deno.test("ElectionSource returns the first leader that a factory module reports", async () => {
  const leader = { leaderSessionId: "id", address: "http://a:8081" };
  const module = `yield ${JSON.stringify(leader)}; yield undefined;`;
  assert.deepEqual(await look(MODULE, { module }), { kind: "seen", leader });
  assert.deepEqual(await look(MODULE), { kind: "seen" });
});

Deno.test("ElectionSource does not wait for a silent module, and reports why one fails", async () => {
  const silent = await look(MODULE, { module: "await new Promise(() => {});", limitMs: 1 });
  assert.deepEqual(silent, { kind: "unreachable", cause: "no answer in time" });
  const failing = await look(MODULE, { module: `throw new Error("no\\x1b[2J way");` });
  assert.deepEqual(failing, { kind: "unreachable", cause: "no?[2J way" });
});

Deno.test("ElectionSource reports why ZooKeeper does not answer", async () => {
  const conf = `high-availability: zookeeper
high-availability.zookeeper.quorum: 127.0.0.1:${freePort()}
high-availability.storageDir: state
`;
  const refused = await look(conf, { limitMs: 3000 });
  assert.deepEqual(refused, { kind: "unreachable", cause: "Connection refused" });
});
