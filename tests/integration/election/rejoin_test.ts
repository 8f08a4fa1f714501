/** A standby that changes its rank or place is registered, but missing from the queue for a moment. */
import assert from "node:assert/strict";
import { OPEN_ACL, type ZooKeeper } from "#zookeeper";
import { joinLatch } from "../../../src/election/latch.ts";
import { enterMaintenance, type EnterOptions } from "../../../src/election/maintenance_change.ts";
import { checkSwitchover } from "../../../src/switchover/target_check.ts";
import { load } from "../../support/conf_dir.ts";
import { testTimeout } from "../../support/test_timeout.ts";
import { type Candidate, layout, LIMIT_MS, TestElection } from "./test_election.ts";

/** `first` leads, and `second` has only registered. */
async function startGap(election: TestElection): Promise<Candidate> {
  const { first, second } = await election.pair();
  await first.lead();
  await second.heartbeat.confirm(testTimeout());
  return second;
}

/** Lets the standby join after the observer has missed it this many times. */
function joinAfter(misses: number, observer: ZooKeeper, { zk, participant }: Candidate): void {
  const getChildren = observer.getChildren.bind(observer);
  observer.getChildren = async (path, options) => {
    if (path === layout.latch && misses-- === 0) {
      const joining = { ...layout, acl: OPEN_ACL, onForeign: () => {}, signal: testTimeout() };
      await joinLatch(zk, participant, joining);
    }
    return await getChildren(path, options);
  };
}

function enter(zk: ZooKeeper, name: string, options?: Partial<EnterOptions>) {
  return enterMaintenance(
    zk,
    { name, since: "2026-01-01T00:00:00Z", by: "test", reason: null },
    {
      layout,
      acl: OPEN_ACL,
      timeoutMs: LIMIT_MS,
      isForced: false,
      switchOver: (to) => Promise.resolve({ kind: "refused", problem: `${to} fails validation` }),
      signal: testTimeout(),
      ...options,
    },
  );
}

for (const isForced of [false, true]) {
  Deno.test(`${isForced ? "forced " : ""}maintenance checks a standby that is joining again`, async () => {
    await using election = await TestElection.start();
    joinAfter(1, election.observer, await startGap(election));
    assert.deepEqual(await enter(election.observer, "first", { isForced }), {
      kind: "refused",
      problem: "second fails validation",
    });
  });
}

Deno.test("maintenance is refused if the only standby stays out of the queue", async () => {
  await using election = await TestElection.start();
  await startGap(election);
  assert.deepEqual(await enter(election.observer, "first"), {
    kind: "refused",
    problem: "no other master could take over",
  });
});

Deno.test("the result of a maintenance includes a standby that is joining again", async () => {
  await using election = await TestElection.start();
  joinAfter(3, election.observer, await startGap(election));
  const outcome = await enter(election.observer, "third");
  assert.ok(outcome.kind === "entered");
  assert.deepEqual(outcome.state.queue.map(({ participant }) => participant), ["first", "second"]);
});

Deno.test("a switchover waits for a standby that is joining again", async () => {
  await using election = await TestElection.start();
  const { configuration } = await load(`high-availability: zookeeper
high-availability.zookeeper.quorum: ${election.server.address}
high-availability.storageDir: /unused
high-availability.cluster-id: /cluster_one`);
  joinAfter(2, election.observer, await startGap(election));
  const options = { to: "second", timeoutMs: LIMIT_MS, isForced: true, signal: testTimeout() };
  const check = await checkSwitchover(election.observer, configuration, options);
  assert.equal(check.kind === "plan" ? check.plan.target.participant : check, "second");
});
