import assert from "node:assert/strict";
import { LatestValue } from "../../../src/base/async/latest_value.ts";
import { monotonicNow } from "../../../src/base/clock.ts";
import type { LeaderInformation } from "../../../src/election/leadership.ts";
import { ServiceWitness } from "../../../src/master/service_witness.ts";
import type { CommandState } from "../../../src/supervisor/command_state.ts";
import { published } from "../../support/examples/snapshots.ts";
import { until } from "../../support/until.ts";

const HOUR_MS = 3_600_000;

Deno.test("ServiceWitness dates an outage from the last heartbeat or passed check, and forgets it at its end", async () => {
  const witness = new ServiceWitness(() => undefined);
  const leader = new LatestValue<LeaderInformation | undefined>(published("a:8081"));
  const command = new LatestValue<CommandState>({ kind: "idle" });
  const heartbeat = { silentSince: monotonicNow() - HOUR_MS };
  const stop = new AbortController();
  const following = witness.follow({ leader, command, heartbeat }, stop.signal).catch(() => {});
  const outage = async () => {
    const { until: time, ...rest } = (await until(() => witness.lastService, Boolean))!;
    return { ...rest, hours: Math.round((Date.now() - Date.parse(time)) / HOUR_MS) };
  };
  await new Promise((resolve) => setTimeout(resolve));
  leader.set(undefined);
  assert.deepEqual(await outage(), { epoch: "7", own: false, hours: 1 });
  witness.published({ epoch: 8n });
  command.set({ kind: "stopping", pid: 1, unhealthyMs: 2 * HOUR_MS });
  assert.deepEqual(await outage(), { epoch: "8", own: true, hours: 2 });
  leader.set(published("a:8081", 9n));
  await until(() => witness.lastService, (last) => last === undefined);
  stop.abort();
  await following;
});
