import assert from "node:assert/strict";
import { filesCluster } from "../support/daemons/files_cluster.ts";
import { ZooKeeperEnsemble } from "../support/zookeeper_ensemble.ts";

Deno.test("saved files survive the manual's procedures for Apache ZooKeeper", async (t) => {
  await using ensemble = await ZooKeeperEnsemble.start();
  await using cluster = await filesCluster(() =>
    "masterd.jobmanager.command: sleep 999\nmasterd.jobmanager.files: data"
  );
  const { a, b } = cluster;
  const { servers } = ensemble;
  const data = servers.map(({ directory }) => `${directory}/data/version-2`);
  const whileStopped = async (stopped: typeof servers, script: string) => {
    await Promise.all(stopped.map((server) => server.stop()));
    await a.sh(script);
    await Promise.all(stopped.map((server) => server.restart()));
    await ensemble.followers();
  };
  const assertRestored = async (expected: string) => {
    await b.sh("rm -f data");
    await b.start("leader");
    assert.equal(await b.sh("cat data"), expected);
    await b.stop();
  };
  for (const host of [a, b]) {
    await host.sh(`sed -i 's/quorum: .*/quorum: ${ensemble.address}/' conf/flink-conf.yaml`);
  }
  await a.sh("echo old >data");
  await a.cli("state save");

  await t.step("each server is replaced by an empty one", async () => {
    for (const [index, server] of servers.entries()) {
      await whileStopped([server], `rm -r ${data[index]}`);
    }
    await assertRestored("old");
  });

  await t.step("all servers start again with their data", async () => {
    await whileStopped(servers, `cp -a ${data[0]} backup`);
    await assertRestored("old");
  });

  await t.step("all servers get the backup of one, and a host adds its newer files", async () => {
    await a.sh("echo new >data");
    await a.cli("state save");
    await whileStopped(
      servers,
      data.map((path) => `rm -r ${path}; cp -a backup ${path}`).join("; "),
    );
    await assertRestored("old");
    await a.cli("state save");
    await a.cli("state fsck");
    await assertRestored("new");
  });
});
