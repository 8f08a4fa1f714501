import assert from "node:assert/strict";
import { LatestValue } from "../../../../../src/base/async/latest_value.ts";
import {
  confirmedChanges,
  type LeaderProbe,
} from "../../../../../src/cli/commands/leader/confirmed_changes.ts";
import type { LeaderInformation } from "../../../../../src/election/leadership.ts";
import type { ConnectionState } from "../../../../../src/coordination/services.ts";
import { testTimeout } from "../../../../support/test_timeout.ts";
import { until } from "../../../../support/until.ts";

const A = { address: "http://a:1", leaderSessionId: "a" };
const B = { address: "http://b:1", leaderSessionId: "b" };
const CONNECTED = {
  kind: "connected",
  sessionId: "1",
  server: "z",
  sessionTimeoutMs: 1e6,
} as const;

Deno.test("without ZooKeeper, a leader is lost only when it no longer says that it leads", async () => {
  const published = new LatestValue<LeaderInformation | undefined>(A);
  const connection = new LatestValue<ConnectionState>(CONNECTED);
  let answers: LeaderProbe[] = ["leads", "silent", "leads", "silent", "leads"];
  const changes = confirmedChanges({
    published: (signal) => published.changes({ signal }),
    connection,
    probe: () => Promise.resolve(answers.length > 1 ? answers.shift()! : answers[0]!),
    intervalMs: 1,
    signal: testTimeout(),
  });
  assert.equal((await changes.next()).value, A);
  const next = changes.next();
  connection.set({ kind: "connecting" });
  published.set(undefined);
  await until(() => answers.length, (left) => left === 1);
  assert.equal(await Promise.race([next, Promise.resolve("waits")]), "waits");
  answers = ["denies"];
  assert.equal((await next).value, undefined);
  answers = ["leads"];
  assert.equal((await changes.next()).value, A);
  answers = ["silent"];
  assert.equal((await changes.next()).value, undefined);

  // ZooKeeper still names the dead leader.
  connection.set(CONNECTED);
  published.set({ ...A });
  answers = ["silent", "silent", "silent"];
  const last = changes.next();
  await until(() => answers.length, (left) => left === 1);
  published.set(B);
  assert.equal((await last).value, B);

  // B has never answered, so its silence means nothing.
  answers = Array(5).fill("silent");
  const afterB = changes.next();
  connection.set({ kind: "connecting" });
  await until(() => answers.length, (left) => left === 1);
  connection.set(CONNECTED);
  published.set(A);
  assert.equal((await afterB).value, A);
  await changes.return();
});

Deno.test("a leader that misses the first request is asked again, so that its loss is noticed", async () => {
  const published = new LatestValue<LeaderInformation | undefined>(A);
  const connection = new LatestValue<ConnectionState>(CONNECTED);
  const answers: LeaderProbe[] = ["silent", "leads"];
  const changes = confirmedChanges({
    published: (signal) => published.changes({ signal }),
    connection,
    probe: () => Promise.resolve(answers.shift() ?? "silent"),
    intervalMs: 1,
    signal: testTimeout(),
  });
  assert.equal((await changes.next()).value, A);
  await until(() => answers.length, (left) => left === 0);
  connection.set({ kind: "connecting" });
  assert.equal((await changes.next()).value, undefined);
  await changes.return();
});
