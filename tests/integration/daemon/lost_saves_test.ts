/** Saved files neither go back in silence, nor cause a needless outage. */
import assert from "node:assert/strict";
import { filesCluster, type FilesHost } from "../../support/daemons/files_cluster.ts";
import { fullTest } from "../../support/full_run.ts";
import { until } from "../../support/until.ts";

const CONF = `masterd.jobmanager.command: sleep 1000
masterd.jobmanager.files: data/
high-availability.zookeeper.client.session-timeout: 60 s`;

/** Each text must have another length than the previous one. */
async function save(host: FilesHost, text: string): Promise<void> {
  await host.sh(`mkdir -p data; printf ${text} >data/jobs`);
  await host.until(({ state }) => state?.files?.bytes === text.length);
}

/** The former leader reports its changes, first in their place, and after its takeover in a backup. */
async function assertLeftBehind(former: FilesHost, leader: FilesHost, text: string): Promise<void> {
  await former.start("standby");
  await until(
    () => leader.home.run("doctor"),
    ({ text }) => text.includes(`/data on localhost:${former.port}`),
  );
  await leader.stop();
  const { filesLeftBehind } = await former.until(({ role }) => role === "leader");
  assert.equal(await former.sh(`find ${filesLeftBehind![0]} -name jobs -exec cat {} +`), text);
}

Deno.test("changes that could not be saved are reported after a crash of the daemon", async () => {
  await using cluster = await filesCluster(() =>
    `${CONF}\nmasterd.storage.zookeeper.max-size: 1 mb`
  );
  const { a, b } = cluster;
  await a.start("leader");
  await save(a, "old");
  await a.sh("truncate -s 2M data/large; printf newer >data/jobs");
  await until(
    () => a.sh("cat log/masterd-replaced-files/path-*.json"),
    (text) => text.includes("unsavedEpoch"),
  );
  a.process!.signal("SIGKILL");
  await b.start("leader");
  await assertLeftBehind(a, b, "newer");
});

Deno.test("a save that ZooKeeper has lost is reported, but not one that an operator has replaced", async () => {
  await using cluster = await filesCluster(() => CONF);
  const { a, b, directory } = cluster;
  await a.start("leader");
  await save(a, "old");
  await a.stop();
  await a.cli("state export export");
  await cluster.withoutZooKeeper(() => a.sh(`cp -a ${directory} older`));
  await a.start("leader");
  await save(a, "newer");
  await a.stop();
  await cluster.withoutZooKeeper(() => a.sh(`rm -r ${directory}; mv older ${directory}`));
  await b.start("leader");
  for (const text of ["1", "22", "4444"]) await save(b, text);
  await assertLeftBehind(a, b, "newer");

  await a.stop();
  await a.cli("state import export --force");
  await b.start("leader");
  assert.equal(await b.sh("cat data/jobs"), "old");
  await save(b, "newest");
  await b.stop();
  await b.cli(`state restore ${JSON.parse(await b.cli("state files --json")).generations[1].id}`);
  await b.start("leader");
  assert.equal((await b.until(Boolean)).filesLeftBehind, undefined);
});

fullTest("a leader that has lost its directory ends its turn", async () => {
  await using cluster = await filesCluster(() =>
    `${CONF}\nmasterd.jobmanager.command: sh start.sh --config app.conf`
  );
  const { a, b } = cluster;
  // Until its first start, the standby seems to lack a file, and so is no better.
  for (const host of [a, b]) {
    await host.sh("echo 'touch app.conf; while test -d data; do sleep 0.2; done' >start.sh");
  }
  await a.sh("mkdir data");
  await a.start("leader");
  await save(a, "job");
  await b.start();
  await b.until(({ fitness }) => fitness?.level === "down");
  await a.sh("mv data lost");
  await b.until(({ role }) => role === "leader");
  assert.equal(await b.sh("cat data/jobs"), "job");
});

fullTest("a switchover stops nothing if its target cannot read the last save now", async () => {
  await using cluster = await filesCluster(() => `${CONF}\nhigh-availability.storageDir: storage`);
  const { a, b, directory } = cluster;
  const mount = `mkdir -p ${directory}/shared; ln -s ${directory}/shared storage`;
  for (const host of [a, b]) await host.sh(mount);
  await a.start("leader");
  await save(a, "job");
  await b.start("standby");
  await b.until(({ stateAccess }) => stateAccess?.kind === "readable");
  await b.sh("rm storage");
  assert.match(await a.cli("switchover", 1), /cannot read the saved files|is impaired/);
  assert.doesNotMatch(a.process!.text, /command ended/);
  await b.sh(mount);
  await until(() => a.home.run("switchover"), ({ code }) => code === 0);
});
