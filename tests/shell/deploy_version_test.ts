import assert from "node:assert/strict";
import { connect } from "#zookeeper";
import { encodeRegistration } from "../../src/election/registration.ts";
import { EmbeddedServer } from "../support/embedded_server.ts";
import { standby } from "../support/examples/master_view.ts";
import { fullTest } from "../support/full_run.ts";
import { testTimeout } from "../support/test_timeout.ts";
import { Deployment, exists } from "./deployment.ts";
import { flinkConf } from "./installation.ts";

const REFUSAL = /is older than 0\.9\.0, .*masterd stop-cluster and masterd upgrade --no-restart/;

Deno.test("deploy-cluster.sh changes nothing while a master that is too old is registered", async () => {
  await using deployment = await Deployment.create("n1");
  await using server = await EmbeddedServer.start();
  await using zk = await connect(server.address, { signal: testTimeout() });
  const quorum = { "high-availability.zookeeper.quorum": server.address };
  await deployment.source.configure({ "flink-conf.yaml": flinkConf(quorum) });
  const parent = "/flink/default/masterd/masters";
  const registration = (version: string) => encodeRegistration({ participant: "n2:1", version });
  await zk.createPath(parent);
  await zk.create(`${parent}/stub`, registration("0.8.0"), { mode: "ephemeral" });
  for (const option of ["--force", "--rollback"]) {
    const { code, errors } = await deployment.run(option);
    assert.equal(code, 1);
    assert.match(errors, REFUSAL);
  }
  assert.ok(!await exists(deployment.on("n1")));
  await zk.setData(`${parent}/stub`, registration("0.9.0"));
  assert.equal((await deployment.run()).code, 0);
});

fullTest("deploy-cluster.sh asks masters for their versions if ZooKeeper is silent", async () => {
  await using deployment = await Deployment.create("n1");
  const status = standby({ clusterId: "/default" });
  await using master = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    () => Response.json({ ...status, node: { ...status.node, version: "0.8.0" } }),
  );
  await deployment.source.configure({ masters: `127.0.0.1:${master.addr.port}\n` });
  assert.match((await deployment.run()).errors, REFUSAL);
  assert.ok(!await exists(deployment.on("n1")));
});
