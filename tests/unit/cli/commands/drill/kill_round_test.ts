import assert from "node:assert/strict";
import {
  killRound,
  type KillRoundOptions,
} from "../../../../../src/cli/commands/drill/kill_round.ts";
import type { DrilledLeader } from "../../../../../src/cli/commands/drill/rounds.ts";
import type { HighAvailabilityServices } from "../../../../../src/coordination/services.ts";
import type { LeaderInformation } from "../../../../../src/election/leadership.ts";
import { OTHER_SESSION_ID, published, SESSION_ID } from "../../../../support/examples/snapshots.ts";

const LEADER: DrilledLeader = {
  name: "a:8081",
  host: "a",
  port: 8081,
  pid: 4711,
  leaderSessionId: SESSION_ID,
};
const NEXT = { ...published("b:8081", 8n), leaderSessionId: OTHER_SESSION_ID };

/** Services that report these leaders in turn, and then wait. */
function services(
  leaders: readonly (LeaderInformation | undefined)[],
  { isPaused = false } = {},
): HighAvailabilityServices {
  const exists = () => Promise.resolve(isPaused ? {} : undefined);
  return {
    zookeeper: { connected: () => Promise.resolve({ exists }) },
    async *followLeader({ signal }: { signal: AbortSignal }) {
      yield* leaders;
      await new Promise((resolve) => signal.addEventListener("abort", resolve));
    },
  } as unknown as HighAvailabilityServices;
}

async function killing(more: Partial<KillRoundOptions>) {
  const done: string[] = [];
  const end = await killRound(LEADER, {
    services: services([published("a:8081"), undefined, NEXT]),
    namespace: "/flink/cluster_one",
    timeoutMs: 60_000,
    restart: ({ name }) => Promise.resolve(void done.push(`restart ${name}`)),
    kill: (pid) => void done.push(`kill ${pid}`),
    isMaster: () => Promise.resolve(true),
    signal: new AbortController().signal,
    ...more,
  });
  return { end, done };
}

Deno.test("killRound() kills the leader, waits for the next one, and restarts the old one", async () => {
  const { end, done } = await killing({});
  assert.ok(end.kind === "done" && end.gapMs !== undefined && end.gapMs >= 0);
  assert.deepEqual([end.act, end.from, end.to, end.epoch], ["kill", "a:8081", "b:8081", 8n]);
  assert.deepEqual(done, ["kill 4711", "restart a:8081"]);
});

Deno.test("killRound() does not kill while failovers are paused, nor a process other than masterd", async () => {
  const paused = await killing({ services: services([published("a:8081")], { isPaused: true }) });
  const stranger = await killing({ isMaster: () => Promise.resolve(false) });
  const another = await killing({ services: services([NEXT]) });
  assert.match((paused.end as { reason: string }).reason, /^failovers are paused/);
  assert.match(
    (stranger.end as { reason: string }).reason,
    /^process 4711 of a:8081 was not found on this host, or is not a mas/,
  );
  assert.match((another.end as { reason: string }).reason, /had already lost leadership$/);
  for (const { done } of [paused, stranger, another]) assert.deepEqual(done, []);
});

Deno.test("killRound() fails without a new leader in time, and still restarts the old one", async () => {
  const { end, done } = await killing({
    services: services([published("a:8081"), undefined]),
    timeoutMs: 1,
  });
  assert.match((end as { reason: string }).reason, /^The failover of .* took longer than 1 ms$/);
  assert.deepEqual(done, ["kill 4711", "restart a:8081"]);
});
