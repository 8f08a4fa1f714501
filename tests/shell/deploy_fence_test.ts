import assert from "node:assert/strict";
import { rm } from "node:fs/promises";
import { EmbeddedServer } from "../support/embedded_server.ts";
import { standby } from "../support/examples/master_view.ts";
import { fullTest } from "../support/full_run.ts";
import { Deployment, exists } from "./deployment.ts";
import { flinkConf } from "./installation.ts";

const AGENT = { "masterd.jobmanager.fence-agent": "fence_ipmilan" };

async function outcomeOf(deployment: Deployment, ...args: string[]): Promise<string> {
  const { code, errors } = await deployment.run(...args);
  return `${code} ${errors}`;
}

Deno.test("deploy-cluster.sh refuses a master without a fence file, and warns of an invalid one", async () => {
  await using deployment = await Deployment.create("n1");
  await Deno.mkdir(deployment.source.path("conf", "fence"), { mode: 0o700 });
  await deployment.source.configure({
    "flink-conf.yaml": flinkConf(AGENT),
    "masters": "localhost:8081\nn1:8081\n",
    "fence/localhost": "ip=a\n",
  });
  const refusal = /^1 .*No master could fence n1 without .*conf\/fence\/n1\./s;
  assert.match(await outcomeOf(deployment), refusal);
  assert.match(await outcomeOf(deployment, "--dry-run"), refusal);
  assert.ok(!await exists(deployment.on("n1")));
  assert.match(await outcomeOf(deployment, "--force"), /^0 \[WARN\] No master could fence n1/);
  await deployment.write("conf/fence/N1", "ip=\n");
  assert.match(await outcomeOf(deployment), /^0 \[WARN\] .*fence\/N1.*line 1/);
});

fullTest("no rollback or deployment deletes the fence files of a running master", async () => {
  await using deployment = await Deployment.create("n1");
  const { source } = deployment;
  await using server = await EmbeddedServer.start();
  const quorum = { "high-availability.zookeeper.quorum": server.address };
  let fencing: unknown;
  await using master = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    () => Response.json({ ...standby({ clusterId: "/default" }), fencing }),
  );
  await source.configure({ masters: `127.0.0.1:${master.addr.port}\nn1:1\n` });
  assert.match(await outcomeOf(deployment), /^0/);
  await Deno.mkdir(source.path("conf", "fence"), { mode: 0o700 });
  await source.configure({
    "flink-conf.yaml": flinkConf({ ...quorum, ...AGENT }),
    "fence/127.0.0.1": "ip=a\n",
    "fence/n1": "ip=b\nidentity_file=key\n",
    "fence/key": "secret\n",
  });
  assert.match(await outcomeOf(deployment), /^0/);
  fencing = { agent: "fence_ipmilan", hasClaim: false, devices: [] };
  const refusal = /^1 .*deletes conf\/fence\/n1, which the running masters need.*masterd apply/s;
  assert.match(await outcomeOf(deployment, "--rollback"), refusal);

  await source.configure({ "fence/key": null });
  assert.match(await outcomeOf(deployment, "--dry-run"), /^1 .*deletes conf\/fence\/key,/s);

  await source.configure({ "flink-conf.yaml": flinkConf(quorum) });
  await rm(source.path("conf", "fence"), { recursive: true });
  assert.match(await outcomeOf(deployment, "--partial"), refusal);
  assert.ok(await exists(deployment.on("n1", "conf", "fence", "n1")));
  assert.match(await outcomeOf(deployment, "--dry-run", "--force"), /^0 \[WARN\] That deletes/);

  fencing = undefined; // It was restarted without the key.
  assert.equal(await outcomeOf(deployment), "0 ");
  assert.ok(!await exists(deployment.on("n1", "conf", "fence", "n1")));
});
