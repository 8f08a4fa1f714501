/** A maintenance or removal of the leader's host whose switchover fails. */
import assert from "node:assert/strict";
import { OPEN_ACL } from "#zookeeper";
import {
  enterMaintenance,
  readMaintenanceState,
} from "../../../src/election/maintenance_change.ts";
import { testTimeout } from "../../support/test_timeout.ts";
import { ADDRESS, layout, LIMIT_MS, TestElection } from "./test_election.ts";

/** Returns the outcome and the stored names. `first` leads at the start, and `second` waits. */
async function enterWhile(
  event: "nothing" | "a death" | "a failover",
  waitMs: number = LIMIT_MS,
): Promise<string[]> {
  await using election = await TestElection.start();
  const { first, leadership, waiting } = await election.queuedPair();
  waiting.catch(() => {});
  await leadership.publish(ADDRESS, { signal: testTimeout() });
  const options = { layout, acl: OPEN_ACL, timeoutMs: LIMIT_MS, signal: testTimeout() };
  const entry = { name: "first", since: "2026-01-01T00:00:00Z", by: "test", reason: null };
  const outcome = await enterMaintenance(election.observer, entry, {
    ...options,
    // A short timeoutMs would also limit the requests to ZooKeeper.
    now: () => performance.now() * LIMIT_MS / waitMs,
    isForced: false,
    async switchOver() {
      if (event !== "nothing") await first.zk.close();
      if (event === "a failover") await (await waiting).publish(ADDRESS, { signal: testTimeout() });
      return "the switchover has failed";
    },
  });
  const { entries } = await readMaintenanceState(election.observer, options);
  return [
    outcome.kind === "refused" ? outcome.problem : outcome.kind,
    ...entries.map(({ name }) => name),
  ];
}

Deno.test("a maintenance begins if a failover overtakes its switchover", async () => {
  assert.deepEqual(await enterWhile("a failover"), ["entered", "first"]);
});

Deno.test("a maintenance is refused if the leader dies during its switchover, and no other serves", async () => {
  assert.deepEqual(await enterWhile("a death", 500), ["no other master has become the leader"]);
});

Deno.test("a maintenance is refused if its switchover fails, and the leader stays", async () => {
  assert.deepEqual(await enterWhile("nothing"), ["the switchover has failed"]);
});
