import assert from "node:assert/strict";
import {
  breakCommand,
  failDuringPause,
  failEverywhere,
  failExceptOnOne,
  failWithUnfitStandbys,
} from "./failing_commands.ts";
import { IPS } from "./addresses.ts";
import { DAMPING_MS, expectBestService } from "./lasting_faults.ts";
import { expectLeader } from "./recovery.ts";
import { LONG_MS, scenario } from "./scenario.ts";

scenario("the last master ends its cool-down", async (cluster, world, { a, b }) => {
  breakCommand(a, { ms: LONG_MS, kind: "crashes" });
  await world.run(LONG_MS);
  assert.ok(b.isLeading);
  b.powerOff();
  await expectLeader(cluster);
}, { masterCount: 2, coolDownMs: 900_000 });

scenario(
  "masters whose commands all fail take turns, and keep their restart delays",
  (cluster, _, { a, b, c }) => failEverywhere(cluster, [a, b, c]),
);

scenario(
  "a standby that becomes fit replaces a leader that was never ready",
  async (cluster, world, { a, b, c }) => {
    c.host.kernel.cutLink(IPS[0], 2 * LONG_MS);
    breakCommand(b, { kind: "cannot-start" });
    await world.run(LONG_MS);
    a.kill();
    await world.run(LONG_MS);
    await expectBestService(cluster, [c], 0);
  },
  { addressCount: 1 },
);

scenario(
  "a repair ends a long outage as quickly as a short one",
  async (cluster, world, { a, b }) => {
    for (const master of [a, b]) breakCommand(master, { kind: "hangs" });
    await world.run(2 * DAMPING_MS);
    (a.role.term ? b : a).host.defect = undefined;
    await expectBestService(cluster, [a, b], 0);
  },
  { sessionTimeoutMs: 10_000, tickTimeMs: 2000, masterCount: 2 },
);

scenario(
  "the leader keeps its turn until it has saved its files",
  async (cluster, world, { a, b }) => {
    cluster.unfitUntil.b = Infinity;
    cluster.files!.failsUntil.set(a.host, Infinity);
    await world.run(LONG_MS);
    breakCommand(a, { kind: "crashes" });
    assert.ok(!await world.run(2 * LONG_MS, () => !a.isPublished));
    cluster.files!.failsUntil.clear();
    await expectBestService(cluster, [a, b], 0);
  },
  { masterCount: 2, hasFiles: true },
);

scenario(
  "a standby gets its turn although a file seems to be missing",
  (cluster, _, { a, b, c }) => failExceptOnOne(cluster, [a, b, c]),
);

scenario(
  "two broken masters with a higher priority do not keep out a third",
  (cluster, _, { a, b, c }) => failExceptOnOne(cluster, [a, b, c]),
  { priorities: { a: 10, b: 10 }, coolDownMs: 1000 },
);

scenario(
  "a leader does not give up for unfit standbys",
  (cluster, _, { a, b, c }) => failWithUnfitStandbys(cluster, [a, b, c]),
  { addressCount: 1 },
);

scenario(
  "a leader keeps restarting its command during a pause",
  (cluster, _, { a }) => failDuringPause(cluster, [a]),
);

scenario(
  "a leader keeps restarting its command in failsafe mode",
  async (cluster, world, { a }) => {
    cluster.ensemble.actor.freeze(3 * LONG_MS);
    breakCommand(a, { ms: LONG_MS / 2, kind: "crashes" });
    await world.run(2 * LONG_MS);
    assert.ok(a.isLeading);
  },
);
