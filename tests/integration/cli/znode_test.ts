import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { connect } from "#zookeeper";
import { candidatePrefix } from "../../../src/election/latch_order.ts";
import { doctorFinds } from "../../support/daemons/doctor.ts";
import { PUBLISHED } from "../../support/daemons/masterd_home.ts";
import { workerCluster } from "../../support/daemons/status.ts";
import { testTimeout } from "../../support/test_timeout.ts";
import { quickCluster } from "./quick_cluster.ts";

const CLUSTER = "/flink/cluster_one";
const LATCH = `${CLUSTER}/leader/latch`;

Deno.test("znode delete follows the advice of zombie-in-queue, and spares nodes of sessions", async () => {
  await using cluster = await quickCluster();
  await using zk = await connect(cluster.server.address, { signal: testTimeout() });
  await cluster.master(cluster.ports[0]).waitForLine(PUBLISHED);
  const zombie = `${LATCH}/${candidatePrefix(crypto.randomUUID())}0000009999`;
  await zk.create(zombie, new Uint8Array());
  const { findings } = await doctorFinds(cluster, "zombie-in-queue");
  const { advice } = findings.find(({ name }) => name === "zombie-in-queue")!;
  assert.equal((await cluster.home.run(...advice!.split(" masterd ")[1]!.split(" "))).code, 0);
  assert.ok(!await zk.exists(zombie));
  await zk.create("/alive", new Uint8Array(), { mode: "ephemeral" });
  assert.match((await cluster.home.run("znode", "delete", "/alive")).text, /belongs to a session/);
  assert.ok(await zk.exists("/alive"));
});

Deno.test("znode set-acl repairs wrong-acl, and znode create a missing chroot", async () => {
  await using cluster = await workerCluster();
  const znode = async (...args: string[]) => (await cluster.home.run("znode", ...args)).code;
  const owner = ["-D", "high-availability.zookeeper.client.authorization=digest:ann:secret"];
  assert.equal(await znode("create", LATCH), 0);
  assert.equal(await znode("set-acl", CLUSTER, "auth::cdrwa", ...owner), 0);
  await doctorFinds(cluster, "wrong-acl");
  assert.equal(await znode("set-acl", CLUSTER, "anyone"), 64);
  assert.equal(await znode("set-acl", CLUSTER, "world:anyone:cdrwa"), 1);
  assert.equal(await znode("set-acl", CLUSTER, "world:anyone:cdrwa", ...owner), 0);
  await cluster.master(cluster.ports[0]).waitForLine(PUBLISHED);

  assert.equal(
    await znode(
      "create",
      "/",
      "-D",
      `high-availability.zookeeper.quorum=${cluster.server.address}/a/b`,
    ),
    0,
  );
  await using zk = await connect(cluster.server.address, { signal: testTimeout() });
  assert.ok(await zk.exists("/a/b"));
});

Deno.test("znode set-acl refuses an ACL that would lock masterd out", async () => {
  await using cluster = await quickCluster();
  await using zk = await connect(cluster.server.address, { signal: testTimeout() });
  await zk.createPath(LATCH);
  await Deno.writeTextFile(`${cluster.home.homeDir}/conf/workers`, "192.0.2.1\n");
  const login = "high-availability.zookeeper.client.authorization=digest:ann:secret";
  const setAcl = (acl: string) => cluster.home.run("znode", "set-acl", CLUSTER, acl, "-D", login);
  for (
    const acl of ["digest:ann:secret:cdrwa", "auth::cdrw", "world:anyone:r", "ip:127.0.0.1:cdrwa"]
  ) {
    const { code, text } = await setAcl(acl);
    assert.equal(code, 1, acl);
    assert.match(text, /would lock masterd (on 192.0.2.1 )?out/);
    assert.equal((await zk.getAcl(LATCH)).stat.aversion, 0);
  }
  const hash = createHash("sha1").update("ann:secret").digest("base64");
  assert.equal((await setAcl(`digest:ann:${hash}:cdwa,world:anyone:r`)).code, 0);
  assert.deepEqual((await zk.getChildren(CLUSTER)).children, ["leader"]);
});
