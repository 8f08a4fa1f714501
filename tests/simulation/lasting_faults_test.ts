import assert from "node:assert/strict";
import { IPS } from "./addresses.ts";
import { servedShare } from "./clients.ts";
import { breakCommand } from "./failing_commands.ts";
import { breakCheck } from "./host_checks.ts";
import { DAMPING_MS, expectBestService } from "./lasting_faults.ts";
import { expectLeader, recoveryMs } from "./recovery.ts";
import { LONG_MS, scenario } from "./scenario.ts";
import { breakStorage } from "./storage.ts";

/** With few heartbeats, an hour passes quickly. */
const PAIR = { sessionTimeoutMs: 10_000, tickTimeMs: 2000, masterCount: 2 };

scenario(
  "an address returns after its link was down during the start",
  async (cluster, world, { a }) => {
    a.host.kernel.cutLink(IPS[0], 8000);
    await world.run(8000);
    await expectLeader(cluster);
  },
  { masterCount: 1, addressCount: 1, bindsAddress: true, loadMs: 12_000 },
);

scenario("moves become rare if the host check fails under load", async (cluster, _, { a, b }) => {
  for (const master of [a, b]) breakCheck(master, { isUnderLoad: true });
  await expectBestService(cluster, [a, b], 2 * DAMPING_MS);
}, { ...PAIR, hasHostCheck: true });

scenario(
  "turns keep their length if the command fails under load",
  async (cluster, _, { a, b }) => {
    for (const master of [a, b]) breakCommand(master, { kind: "overloaded" });
    await expectBestService(cluster, [a, b], 2 * DAMPING_MS);
  },
  PAIR,
);

scenario("the address follows each pull of a cable", async (cluster, world, { a, b }) => {
  for (const { host } of [a, b, a, b, a, b, a, b]) {
    host.kernel.cutLink(IPS[0], Infinity);
    assert.ok(await world.run(10_000, () => servedShare(cluster) === 1));
    host.kernel.cutLink(IPS[0], 0);
    await world.run(3000);
  }
}, { ...PAIR, addressCount: 1 });

scenario("one network is served while the other is dead", async (cluster, _, { a, b }) => {
  for (const { host } of [a, b]) host.kernel.cutLink(IPS[1], Infinity);
  await expectBestService(cluster, [a, b], 3 * LONG_MS);
  a.powerOff();
  await expectBestService(cluster, [b], LONG_MS);
}, { ...PAIR, addressCount: 2 });

scenario("a standby with a slow link lets the others pass", async (cluster, world, { a }) => {
  cluster.slowDown("b", { share: 0.28 });
  await world.run(LONG_MS);
  a.stop();
  await world.run(LONG_MS);
  await expectLeader(cluster);
}, { ...PAIR, masterCount: 3, isFailsafe: false });

scenario(
  "the only master stays published if a restart does not get ready",
  async (cluster, _, { a }) => {
    breakCommand(a, { kind: "hangs" });
    cluster.program.request("restart");
    await expectBestService(cluster, [a], 2 * LONG_MS);
  },
  { masterCount: 1 },
);

scenario(
  "the service returns with the storage, however long that was away",
  async (cluster, world, { a, b }) => {
    breakStorage(b, { ms: DAMPING_MS, isAway: true });
    a.kill();
    await world.run(DAMPING_MS);
    await expectLeader(cluster);
  },
  { ...PAIR, requiresState: true },
);

scenario(
  "a leader whose slow link keeps stopping its command is replaced",
  async (cluster, world, { b }) => {
    cluster.slowDown("a", { share: 0.12 });
    assert.ok(await world.run(recoveryMs(cluster), () => b.isLeading));
  },
  { ...PAIR, isFailsafe: false },
);

scenario("masters without their storage wait for it", async (cluster, world, { a, b, c }) => {
  for (const { host } of [b, c]) {
    host.storageOutage = { until: world.now + 8 * LONG_MS, delayMs: 5000, isAway: true };
  }
  a.powerOff();
  await expectBestService(cluster, [b, c], 8 * LONG_MS);
  assert.ok(await world.run(LONG_MS, () => servedShare(cluster) === 1));
}, { ...PAIR, masterCount: 3, requiresState: true });

scenario("a turn does not pass to a host that has just died", async (cluster, world, { a, b }) => {
  for (const master of [a, b]) breakCommand(master, { kind: "crashes" });
  assert.ok(await world.run(LONG_MS, () => b.isPublished));
  await world.run(8000);
  a.powerOff();
  await expectBestService(cluster, [b], LONG_MS);
}, PAIR);

scenario("a leader stays if the target of its move has died", async (cluster, _, { a, b }) => {
  b.powerOff();
  a.host.kernel.cutLink(IPS[1], Infinity);
  await expectBestService(cluster, [a], 4 * LONG_MS);
}, { ...PAIR, sessionTimeoutMs: 40_000, addressCount: 2 });
