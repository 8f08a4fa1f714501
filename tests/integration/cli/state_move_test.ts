import assert from "node:assert/strict";
import { StateCluster } from "./state_cluster.ts";

Deno.test("masterd state move takes the state into ZooKeeper and back", async () => {
  await using cluster = await StateCluster.create();
  const conf = cluster.path("conf/flink-conf.yaml");
  const original = await Deno.readTextFile(conf);
  const first = await cluster.leader();
  await cluster.state(["put", "jobs"], "one");
  const refused = await cluster.state(["move", "zookeeper:"]);
  assert.equal(refused.code, 1);
  assert.match(refused.errors, /while masters are running/);
  await first.stop();

  assert.match(
    (await cluster.state(["move", "zookeeper:"])).out,
    /^Moved 1 entry \(1 version, 3 B/,
  );
  assert.deepEqual(await cluster.blobs("jobs"), []);
  await Deno.writeTextFile(conf, original.replace("storageDir: state", "storageDir: zookeeper:"));
  const second = await cluster.leader(1);
  assert.equal((await cluster.state(["put", "jobs"], "two")).code, 0);
  await second.stop();

  assert.match((await cluster.state(["move", "state"])).out, /^Moved 1 entry \(2 versions, 6 B/);
  await Deno.writeTextFile(conf, original);
  assert.equal((await cluster.state(["get", "jobs"])).out, "two");
});
