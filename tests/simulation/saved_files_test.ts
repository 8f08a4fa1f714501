import assert from "node:assert/strict";
import { partsOf } from "../../src/state/files/archive.ts";
import { readManifest } from "../../src/state/files/archive_reader.ts";
import { StateReader } from "../../src/state/state_reader.ts";
import type { Cluster } from "./cluster.ts";
import { SERVERS } from "./ensemble.ts";
import { expectLeader, expectRecovery } from "./recovery.ts";
import { LONG_MS, scenario, SESSION_MS } from "./scenario.ts";
import { breakCommand } from "./failing_commands.ts";
import { servedShare } from "./clients.ts";
import { type Master, NAMESPACE } from "./master.ts";

const FILES = { masterCount: 2, hasFiles: true };

async function stopWithFailingSaves({ files, world }: Cluster, master: Master): Promise<void> {
  files!.failsUntil.set(master.host, world.now + 3 * SESSION_MS);
  await world.run(2 * SESSION_MS);
  master.stop();
  await world.run(LONG_MS);
}

scenario(
  "a standby waits for a leader that was stopped during an outage",
  async (cluster, world, { a, b }) => {
    cluster.ensemble.stop(SERVERS, LONG_MS);
    await world.run(3 * SESSION_MS);
    a.stop();
    assert.ok(await world.run(SESSION_MS, () => a.leadership!.lost.aborted));
    b.kill();
    cluster.start("b");
    await world.run(2 * LONG_MS);
    assert.equal(cluster.files!.awaited, a);
    cluster.start("a");
    await expectLeader(cluster);
  },
  FILES,
);

scenario(
  "a master that is stopped after its lease remembers unsaved files",
  async (cluster, world, { a }) => {
    cluster.files!.failsUntil.set(a.host, Infinity);
    await world.run(SESSION_MS);
    cluster.ensemble.stop(SERVERS, LONG_MS);
    await world.run(2 * SESSION_MS);
    a.stop();
    await world.run(LONG_MS);
    await expectLeader(cluster);
    assert.ok(world.trace.some((line) => line.includes("stopping with unsaved files")));
  },
  { ...FILES, isFailsafe: false },
);

scenario(
  "an outage keeps no standby waiting for unchanged files",
  async (cluster, world, { a, b }) => {
    cluster.files!.isIdle = true;
    await world.run(SESSION_MS);
    cluster.ensemble.stop(SERVERS, LONG_MS);
    await world.run(3 * SESSION_MS);
    a.stop();
    assert.ok(await world.run(2 * LONG_MS, () => b.isLeading));
  },
  FILES,
);

scenario("only a forced switchover discards unsaved files", async (cluster, world, { a, b }) => {
  cluster.files!.failsUntil.set(a.host, Infinity);
  await world.run(2 * SESSION_MS);
  cluster.switchOver();
  await world.run(LONG_MS);
  assert.ok(a.isLeading);
  cluster.switchOver(undefined, { isForced: true });
  assert.ok(await world.run(SESSION_MS, () => b.isLeading));
}, FILES);

scenario(
  "a forced maintenance without a switchover leaves a leader",
  async (cluster, world, { a, b }) => {
    cluster.files!.failsUntil.set(a.host, Infinity);
    b.stop();
    await world.run(2 * SESSION_MS);
    cluster.maintenanceOn("a", { isForced: true });
    await world.run(SESSION_MS);
    cluster.start("b");
    assert.equal(await expectLeader(cluster), undefined);
  },
  FILES,
);

scenario(
  "a forced maintenance of the awaited host leaves a leader",
  async (cluster, world, { a }) => {
    await stopWithFailingSaves(cluster, a);
    cluster.maintenanceOn("a", { isForced: true });
    await world.run(SESSION_MS);
    assert.equal(await expectLeader(cluster), undefined);
  },
  FILES,
);

scenario("a renamed host leads with its unsaved files", async (cluster, _, { a }) => {
  await stopWithFailingSaves(cluster, a);
  cluster.rename(a.host, "x");
  cluster.start("x");
  assert.equal(await expectLeader(cluster), undefined);
}, FILES);

scenario(
  "a renamed host knows its unsaved files after failed starts",
  async (cluster, world, { a }) => {
    breakCommand(a, { ms: LONG_MS, kind: "cannot-start" });
    a.kill();
    const restarted = cluster.boot(a.host);
    await world.run(2 * LONG_MS);
    await stopWithFailingSaves(cluster, restarted);
    cluster.rename(a.host, "x");
    cluster.start("x");
    assert.equal(await expectLeader(cluster), undefined);
  },
  { ...FILES, masterCount: 1 },
);

scenario(
  "the replacement of a host with unsaved files waits for the operator",
  async (cluster, _, { a }) => {
    await stopWithFailingSaves(cluster, a);
    cluster.remove(a.host);
    cluster.start("a");
    assert.equal(await expectLeader(cluster), "newer files");
    await expectRecovery(cluster);
  },
  FILES,
);

scenario(
  "a dead link that also leads to the storage does not end the service",
  async (cluster, world, { a }) => {
    cluster.files!.failsUntil.set(a.host, Infinity);
    await world.run(LONG_MS);
    a.host.kernel.cutLink(cluster.ips[1]!, Infinity);
    await world.run(LONG_MS);
    assert.equal(servedShare(cluster), 1);
  },
  { ...FILES, addressCount: 2 },
);

scenario(
  "changes that a master has left behind do not keep a dead link in service",
  async (cluster, world, { a, b }) => {
    cluster.files!.failsUntil.set(a.host, world.now + 4 * LONG_MS);
    await world.run(4 * LONG_MS - 1);
    a.kill();
    assert.ok(await world.run(LONG_MS, () => b.isLeading));
    cluster.boot(a.host);
    await world.run(LONG_MS);
    b.host.kernel.cutLink(cluster.ips[1]!, Infinity);
    await world.run(LONG_MS);
    assert.equal(servedShare(cluster), 1);
  },
  { ...FILES, addressCount: 2 },
);

scenario(
  "a slow save that outlasts a restart of the command stays complete",
  async (cluster, world, { a }) => {
    breakCommand(a, { kind: "cannot-start" });
    // Only a master that is not published yet restores its files before each restart.
    await world.run(LONG_MS);
    a.kill();
    cluster.boot(a.host);
    const missing = new Set<string>();
    let checks = 0;
    for (let delayMs = 2000; delayMs < 5000; delayMs += 20) {
      a.host.storageOutage = { until: Infinity, delayMs, isAway: false };
      cluster.operate("check of the save", async (zk, signal) => {
        const reader = new StateReader({ zk, namespace: NAMESPACE, storage: cluster.storage });
        const parts = partsOf(await readManifest(reader, { signal }));
        for (const { name } of (await reader.list({ signal })).entries) parts.delete(name);
        for (const name of parts) missing.add(name);
        return `${++checks}`;
      });
      await world.run(SESSION_MS);
    }
    assert.ok(checks > 100);
    assert.deepEqual([...missing], []);
  },
  { ...FILES, masterCount: 1 },
);
