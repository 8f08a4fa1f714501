import assert from "node:assert/strict";
import { NodeSurvey } from "../../../../src/diagnosis/collect/node_survey.ts";
import { applyRules } from "../../../../src/diagnosis/rules/diagnosis.ts";
import { load } from "../../../support/conf_dir.ts";
import { STATUS } from "../../../support/examples/node_status.ts";
import { PlainHttpServer } from "../../../support/plain_http_server.ts";
import { RawServer } from "../../../support/raw_server.ts";

const HOST = "127.0.0.1";

/** The server reports these zxids in turn. The master answers after the first, and has seen 0x20. */
async function findsLostData(zxids: string[]): Promise<boolean> {
  const asked = Promise.withResolvers<void>();
  await using server = RawServer.start(async (visit) => {
    await visit.readUntil("srvr");
    await visit.say(`Zookeeper version: 3.9.7\nZxid: ${zxids.shift()}\nMode: leader\n`);
    asked.resolve();
  });
  const status = { ...STATUS, connection: { kind: "suspended", lastZxid: "0x20" } };
  await using master = PlainHttpServer.start(async () => {
    await asked.promise;
    return { status: 503, body: JSON.stringify(status) };
  }, { hostname: HOST });
  const { configuration } = await load(
    `high-availability.type: zookeeper\nhigh-availability.cluster-id: ${STATUS.clusterId}\n` +
      `high-availability.zookeeper.quorum: ${HOST}:${server.port}\nhigh-availability.storageDir: state`,
  );
  const masters = [{ host: HOST, linePort: master.port, ports: [master.port] }];
  const snapshot = await new NodeSurvey(configuration, undefined).collect(
    { kind: "unreachable", cause: "no answer" },
    { clusterId: STATUS.clusterId, masters, workerHosts: [] },
    { limitMs: 10_000, signal: new AbortController().signal },
  );
  return applyRules(snapshot).findings.some(({ name }) => name === "zookeeper-lost-data");
}

Deno.test("a master that answers later than ZooKeeper's leader proves no loss of data", async () => {
  assert.equal(await findsLostData(["0x1f", "0x20"]), false);
  assert.equal(await findsLostData(["0x1e", "0x1f"]), true);
});
