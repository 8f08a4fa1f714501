import assert from "node:assert/strict";
import { LatestValue } from "../../../../../src/base/async/latest_value.ts";
import { leaderJson, noLeaderText } from "../../../../../src/cli/commands/leader/leader_text.ts";
import { watch, type WatchOptions } from "../../../../../src/cli/commands/leader/watch.ts";
import type {
  ConnectionState,
  HighAvailabilityServices,
} from "../../../../../src/coordination/services.ts";
import { StartError } from "../../../../../src/base/start_error.ts";
import type { LeaderInformation } from "../../../../../src/election/leadership.ts";
import { aborted } from "../../../../../src/base/async/abortable.ts";
import { published } from "../../../../support/examples/snapshots.ts";

const A = published("a:8081");
const B = published("b:8081");
const signal = new AbortController().signal;

function servicesWith(state: ConnectionState): HighAvailabilityServices {
  return { connection: new LatestValue(state) } as unknown as HighAvailabilityServices;
}

/** Watches these leaders in turn, and then waits; returns the output. */
async function watching(
  leaders: (LeaderInformation | undefined)[],
  more: Partial<WatchOptions> = {},
): Promise<(string | undefined)[]> {
  const shown: (string | undefined)[] = [];
  await watch({
    services: servicesWith({ kind: "connecting", lastError: "refused" }),
    async *leaderChanges(signal) {
      yield* leaders;
      await aborted(signal);
    },
    waitMs: undefined,
    show: (leader) => {
      shown.push(leader?.address);
      return Promise.resolve(shown.length < leaders.filter((it) => it !== null).length);
    },
    execCommand: undefined,
    onNoLeader: () => {},
    ...more,
  }, signal);
  return shown;
}

Deno.test("watch() prints the current leader and each change, until its reader is gone", async () => {
  const addresses = [undefined, A.address, undefined, B.address];
  assert.deepEqual(await watching([undefined, A, undefined, B]), addresses);
});

Deno.test("watch() waits for the first leader, and later reports if there is none", async () => {
  const shown: (string | undefined)[] = [];
  const show = (leader?: LeaderInformation) => {
    shown.push(leader?.address);
    return Promise.resolve(shown.length < 2);
  };
  await watching([undefined, A, undefined], { waitMs: 60_000, show });
  assert.deepEqual(shown, [A.address, undefined]);
});

Deno.test("watch() fails if there is no leader in time", async () => {
  await assert.rejects(
    watching([undefined, undefined], { waitMs: 1, show: () => Promise.resolve(true) }),
    new StartError("No leader is known: ZooKeeper cannot be reached (refused)"),
  );
});

Deno.test("noLeaderText() mentions the connection only if it is the reason", () => {
  assert.equal(noLeaderText(servicesWith({ kind: "none" })), "No leader is known");
  const suspended = servicesWith({ kind: "suspended", sessionId: "0x1" });
  assert.match(noLeaderText(suspended), /: ZooKeeper cannot be reached \(suspended\)$/);
});

Deno.test("leaderJson() contains the leader, or that there is none", () => {
  const { host, epoch, webuiPort } = JSON.parse(leaderJson(A));
  assert.deepEqual([host, epoch, webuiPort], ["a", "7", 8081]);
  assert.deepEqual(JSON.parse(leaderJson(undefined)), {
    address: null,
    leaderSessionId: null,
    epoch: null,
  });
});
