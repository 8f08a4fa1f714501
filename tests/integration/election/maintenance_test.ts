/** A maintenance or removal of the leader's host whose switchover fails. */
import assert from "node:assert/strict";
import { OPEN_ACL, type ZooKeeper } from "#zookeeper";
import { joinLatch } from "../../../src/election/latch.ts";
import {
  enterMaintenance,
  readMaintenanceState,
} from "../../../src/election/maintenance_change.ts";
import { testTimeout } from "../../support/test_timeout.ts";
import { ADDRESS, type Candidate, layout, LIMIT_MS, TestElection } from "./test_election.ts";

/** Lets a master join after the observer has seen the queue without it. */
function returnLater(observer: ZooKeeper, { zk, participant }: Candidate): void {
  const getChildren = observer.getChildren.bind(observer);
  let misses = 2;
  observer.getChildren = async (path, options) => {
    if (path === layout.latch && misses-- === 0) {
      const joining = { ...layout, acl: OPEN_ACL, onForeign: () => {}, signal: testTimeout() };
      await joinLatch(zk, participant, joining);
    }
    return await getChildren(path, options);
  };
}

/** Returns the outcome and the stored names. `first` leads at the start, and `second` waits. */
async function enterWhile(
  event: "nothing" | "a death" | "a return" | "a failover",
  waitMs: number = LIMIT_MS,
): Promise<string[]> {
  await using election = await TestElection.start();
  const { first, leadership, waiting } = await election.queuedPair();
  await using returning = await election.candidate("first");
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
      if (event === "a return") returnLater(election.observer, returning);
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

Deno.test("a maintenance is refused at once if the leader returns before another one serves", async () => {
  assert.deepEqual(await enterWhile("a return", 10_000), ["the switchover has failed"]);
});
