import assert from "node:assert/strict";
import type { StateStatus } from "../../../src/state/status.ts";
import { blobsOf, stateClient, stateCluster } from "../../support/daemons/state_api.ts";
import { PUBLISHED } from "../../support/daemons/masterd_home.ts";
import type { LocalCluster } from "../../support/daemons/local_cluster.ts";
import { fullTest } from "../../support/full_run.ts";

const REQUIRED = "masterd.state.required: checkpoint, later\n";

/** A cluster with an entry written by a former leader. */
async function clusterWithState(conf = ""): Promise<LocalCluster> {
  const cluster = await stateCluster(conf);
  const [port] = cluster.ports;
  const master = await cluster.leader(port);
  const state = await stateClient(cluster, port);
  assert.equal((await state.put("checkpoint", "content")).status, 201);
  assert.equal((await state.put("other", "content")).status, 201);
  await master.stop();
  return cluster;
}

async function flipOneBit(path: string): Promise<void> {
  const bytes = await Deno.readFile(path);
  bytes[0]! ^= 1;
  await Deno.writeFile(path, bytes);
}

Deno.test("a leader reports a required entry that was never written, and leads", async () => {
  await using cluster = await stateCluster(REQUIRED);
  const [port] = cluster.ports;
  const master = await cluster.leader(port);
  const warnings = master.lines.filter(({ text }) => text.includes("does not exist yet"));
  assert.deepEqual(warnings.map(({ text }) => /name=(\w+)/.exec(text)?.[1]), [
    "checkpoint",
    "later",
  ]);
});

Deno.test("a master that cannot recover required entries hands leadership to one that can", async () => {
  await using cluster = await clusterWithState(REQUIRED);
  const { homeDir } = cluster.home;
  const copying = new Deno.Command("cp", { args: ["-r", "storage", "intact"], cwd: homeDir });
  assert.equal((await copying.output()).code, 0);
  const [blob] = await blobsOf(cluster, "checkpoint");
  await flipOneBit(blob!);
  const [first, second] = cluster.ports;
  const blind = cluster.master(first);
  const { text } = await blind.waitForLine("gave up leadership");
  assert.match(text, /checkpoint is broken: its blob has the wrong checksum/);
  const able = cluster.home.start(
    ...["jobmanager", "--host", "localhost", "--webui-port", String(second)],
    ...["-D", "high-availability.storageDir=intact"],
  );
  await able.waitForLine(PUBLISHED);
  assert.equal((await cluster.status(first)).role, "standby");
  assert.ok(!blind.text.includes(PUBLISHED));
});

Deno.test("a damaged optional entry is reported and does not affect the others", async () => {
  await using cluster = await clusterWithState("masterd.state.required: other\n");
  const [blob] = await blobsOf(cluster, "checkpoint");
  await Deno.truncate(blob!, 3);
  const [port] = cluster.ports;
  await cluster.leader(port);
  const { state: status } = await cluster.status(port);
  assert.deepEqual([status!.kind, status!.entries, status!.brokenCount], ["degraded", 2, 1]);
  assert.match(JSON.stringify(status!.broken), /checkpoint.*3 of 7 bytes/);
  const state = await stateClient(cluster, port);
  const reply = await state.get("checkpoint");
  assert.deepEqual([reply.status, reply.json.kind], [500, "broken"]);
  assert.equal((await state.get("other")).text, "content");
  assert.equal((await state.put("checkpoint", "repaired")).status, 200);
  assert.equal((await cluster.status(port)).state!.kind, "healthy");
});

fullTest("a blob that is damaged on disk is reported before anyone reads it", async () => {
  await using cluster = await clusterWithState();
  const [blob] = await blobsOf(cluster, "other");
  await flipOneBit(blob!);
  const [port] = cluster.ports;
  cluster.master(port);
  const { state } = await cluster.untilStatus(port, ({ state }) => state?.kind === "degraded");
  assert.deepEqual(state!.broken.map(({ name }) => name), ["other"]);
});

/** Makes the storage unavailable, and returns a function that restores it. */
async function hideStorage(cluster: LocalCluster): Promise<() => Promise<void>> {
  const path = `${cluster.home.homeDir}/storage`;
  await Deno.rename(path, `${path}.away`);
  // A missing directory would be created again; a file in its place also stops root.
  await Deno.writeTextFile(path, "");
  return async () => {
    await Deno.remove(path);
    await Deno.rename(`${path}.away`, path);
  };
}

Deno.test("a leader without storage keeps leading, reports this, and recovers when storage is back", async () => {
  await using cluster = await clusterWithState();
  const bringBack = await hideStorage(cluster);
  const [port] = cluster.ports;
  await cluster.leader(port);
  const degraded = (await cluster.status(port)).state as StateStatus;
  assert.deepEqual([degraded.kind, degraded.entries], ["degraded", null]);
  assert.match(degraded.lastError!, /storage\/cluster_one/);
  const state = await stateClient(cluster, port);
  const refused = await state.put("checkpoint", "two");
  assert.equal(refused.status, 503);
  assert.match(refused.json.kind, /^(?:wrong-)?storage$/);
  assert.equal((await cluster.status(port)).role, "leader");
  await bringBack();
  assert.equal((await state.get("checkpoint")).text, "content");
  assert.equal((await state.put("checkpoint", "two")).status, 200);
  assert.equal((await state.get("checkpoint")).text, "two");
});

fullTest("a master without storage does not lead if entries are required", async () => {
  await using cluster = await clusterWithState("masterd.state.required: checkpoint\n");
  await hideStorage(cluster);
  const master = cluster.master(cluster.ports[0]);
  const { text } = await master.waitForLine("gave up leadership");
  assert.match(text, /cannot check the required entries.*checkpoint/);
  assert.ok(!master.text.includes(PUBLISHED));
});

fullTest(
  "a master with a different storage directory than its cluster writes nothing to it",
  async () => {
    await using cluster = await clusterWithState();
    const [port] = cluster.ports;
    const master = cluster.home.start(
      ...["jobmanager", "--host", "localhost", "--webui-port", String(port)],
      ...["-D", "high-availability.storageDir=elsewhere"],
    );
    await master.waitForLine(PUBLISHED);
    const state = await stateClient(cluster, port);
    const refused = await state.put("checkpoint", "two");
    assert.deepEqual([refused.status, refused.json.kind], [503, "wrong-storage"]);
    assert.match(refused.json.error, /storage\/cluster_one.*elsewhere\/cluster_one/);
    assert.equal((await cluster.status(port)).state?.kind, "degraded");
  },
);
