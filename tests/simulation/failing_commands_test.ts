import assert from "node:assert/strict";
import {
  breakCommand,
  failDuringPause,
  failEverywhere,
  failExceptOnOne,
  failWithUnfitStandbys,
} from "./failing_commands.ts";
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
  "a command that fails everywhere moves rarely, and keeps its restart delays",
  (cluster, _, { a, b, c }) => failEverywhere(cluster, [a, b, c]),
);

scenario(
  "a standby that becomes fit replaces a leader that was never ready",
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
