import assert from "node:assert/strict";
import { ZooKeeperServer } from "../../support/zookeeper_server.ts";
import type { LocalCluster } from "../../support/daemons/local_cluster.ts";
import { quickCluster } from "./quick_cluster.ts";
import { quickKind } from "../../support/zookeeper_kind.ts";

/** The files of the state by their paths below storageDir. */
async function stateFiles(cluster: LocalCluster): Promise<string[]> {
  const directory = `${cluster.home.homeDir}/state/cluster_one`;
  const states = await Array.fromAsync(Deno.readDir(directory));
  const files = await Promise.all(states.map(async ({ name }) => {
    const blobs = await Array.fromAsync(Deno.readDir(`${directory}/${name}`));
    return blobs.map((blob) => `${directory}/${name}/${blob.name}`);
  }));
  return files.flat().filter((path) => !path.endsWith("/marker"));
}

Deno.test("docs/troubleshooting.md: state can be restored from storageDir after ZooKeeper loses all data", async () => {
  await using cluster = await quickCluster();
  const { homeDir } = cluster.home;
  const { leader, standby, worker } = await cluster.start();
  for (const text of ["old", "new"]) {
    await Deno.writeTextFile(`${homeDir}/file`, text);
    assert.equal((await cluster.home.run("state", "put", "jobs", `${homeDir}/file`)).code, 0);
  }
  for (const daemon of [worker, standby, leader]) await daemon.stop();
  const before = await stateFiles(cluster);

  await using empty = await ZooKeeperServer.start({ kind: quickKind });
  const conf = `${homeDir}/conf/flink-conf.yaml`;
  const text = await Deno.readTextFile(conf);
  await Deno.writeTextFile(conf, text.replace(cluster.server.address, empty.address));
  for (const command of [["state", "accept-loss"], ["confirm-election"]]) {
    assert.equal((await cluster.home.run(...command, "--force")).code, 0);
  }
  await cluster.start();
  assert.equal((await cluster.home.run("state", "ls")).text, "there are no entries");
  assert.deepEqual(await stateFiles(cluster), before);

  const ordered = before.toSorted((one, other) => numberOf(one) - numberOf(other));
  assert.equal((await cluster.home.run("state", "put", "jobs", ordered.at(-1)!)).code, 0);
  assert.equal((await cluster.home.run("state", "get", "jobs")).text, "new");
  assert.equal((await cluster.home.run("state", "fsck")).code, 0);
  const after = await stateFiles(cluster);
  assert.deepEqual(before.filter((path) => !after.includes(path)), []);
});

/** The sequence number in `jobs.<epoch>.<number>.<16 hex digits>`; all have the same epoch here. */
function numberOf(path: string): number {
  return Number(path.split(".").at(-2));
}
