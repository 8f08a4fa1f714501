import assert from "node:assert/strict";
import { LatestValue } from "../../../../src/base/async/latest_value.ts";
import {
  askLeader,
  type LeaderAnswer,
  type LeaderPollOptions,
} from "../../../../src/master/cluster_feed/leader_poll.ts";
import type { LeaderInformation } from "../../../../src/election/leadership.ts";
import { PlainHttpServer, type PlainReply } from "../../../support/plain_http_server.ts";
import { LEADER, leading } from "../../../support/examples/master_view.ts";
import { runInBackground } from "../../../support/background.ts";

const { signal } = new AbortController();
const own = () => ({ host: "own.example", webuiPort: 8081 });

/** A leader with this address. */
function leaderAt(host: string, webuiPort: number): LeaderInformation {
  return { ...LEADER, details: { ...LEADER.details!, host, webuiPort } };
}

/** Polls until there is a result for the leader. */
async function asked(
  leader: LeaderInformation | undefined,
  options: Partial<LeaderPollOptions> = {},
): Promise<LeaderAnswer> {
  const answer = new LatestValue<LeaderAnswer>({ kind: "pending" });
  const asking = runInBackground((signal) =>
    askLeader(answer, { leader: new LatestValue(leader), own, ...options }, signal)
  );
  const found = await answer.until(({ kind }) => kind !== "pending", { signal });
  await asking[Symbol.asyncDispose]();
  assert.equal(answer.value.kind, "pending", "what was told grows old");
  return found;
}

async function answered(reply: PlainReply, limitMs?: number): Promise<LeaderAnswer> {
  await using server = PlainHttpServer.start(() => Promise.resolve(reply));
  return await asked(leaderAt("127.0.0.1", server.port), { limitMs });
}

Deno.test("askLeader() returns the status of the leader", async () => {
  const found = await answered({ status: 200, body: JSON.stringify(leading()) });
  assert.equal(found.kind, "master");
  assert.equal((found as LeaderAnswer & { kind: "master" }).status.workersCount, 1);
});

Deno.test("askLeader() returns the reason why the leader does not answer", async () => {
  const other = await answered({ status: 200, body: "{}" });
  assert.deepEqual(other, {
    kind: "unreachable",
    cause: "it does not report that it is the leader",
  });
  const silent = await answered("silence", 20);
  assert.match((silent as { cause: string }).cause, /^no answer in time$/);
  assert.equal((await answered("hang-up")).kind, "unreachable");
});

Deno.test("askLeader() sends no request without a leader, or to itself", async () => {
  const { details: _, ...foreign } = LEADER;
  for (const leader of [undefined, foreign, leaderAt("own.example", 8081)]) {
    assert.deepEqual(await asked(leader), { kind: "unasked" });
  }
});

Deno.test("askLeader() sends no request to an invalid host name", async () => {
  for (const host of ["a/b", "a?b#c@d", "a b", "x".repeat(300), ""]) {
    const found = await asked(leaderAt(host, 80));
    assert.match((found as { cause: string }).cause, /its host name is invalid/, host);
  }
});

Deno.test("askLeader() asks a new leader immediately, without waiting for the interval", async () => {
  await using server = PlainHttpServer.start(() =>
    Promise.resolve({ status: 200, body: JSON.stringify(leading()) })
  );
  const leader = new LatestValue<LeaderInformation | undefined>(undefined);
  const answer = new LatestValue<LeaderAnswer>({ kind: "pending" });
  await using _ = runInBackground((signal) =>
    askLeader(answer, { leader, own, intervalMs: 60_000 }, signal)
  );
  await answer.until(({ kind }) => kind === "unasked", { signal });
  leader.set(leaderAt("127.0.0.1", server.port));
  await answer.until(({ kind }) => kind === "master", { signal });
});
