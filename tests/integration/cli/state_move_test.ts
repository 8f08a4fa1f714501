import assert from "node:assert/strict";
import { plainCluster, state } from "./state_command.ts";
import { blobsOf } from "../../support/daemons/state_api.ts";

Deno.test("masterd state move takes the state into ZooKeeper and back", async () => {
  await using cluster = await plainCluster();
  const conf = cluster.path("conf/flink-conf.yaml");
  const original = await Deno.readTextFile(conf);
  const first = await cluster.leader();
  await state(cluster, ["put", "jobs"], "one");
  const refused = await state(cluster, ["move", "zookeeper:"]);
  assert.equal(refused.code, 1);
  assert.match(refused.errors, /while masters are running/);
  await first.stop();

  assert.match(
    (await state(cluster, ["move", "zookeeper:"])).out,
    /^Moved 1 entry \(1 version, 3 B/,
  );
  assert.deepEqual(await blobsOf(cluster, "jobs"), []);
  await Deno.writeTextFile(conf, original.replace("storageDir: storage", "storageDir: zookeeper:"));
  const second = await cluster.leader(cluster.ports[1]);
  assert.equal((await state(cluster, ["put", "jobs"], "two")).code, 0);
  await second.stop();

  assert.match((await state(cluster, ["move", "storage"])).out, /^Moved 1 entry \(2 versions, 6 B/);
  await Deno.writeTextFile(conf, original);
  assert.equal((await state(cluster, ["get", "jobs"])).out, "two");
});
