import assert from "node:assert/strict";
import { createLogger } from "../../../src/base/log/logger.ts";
import { readConfiguration } from "../../../src/config/read_configuration.ts";
import {
  planAndSwitchOver,
  type PlannedSwitchover,
  type PlannedSwitchoverOptions,
} from "../../../src/switchover/planned_switchover.ts";
import { withConfDir } from "../../support/conf_dir.ts";
import { until } from "../../support/until.ts";
import { LeadershipLog } from "./leadership_log.ts";
import { addSilentCandidate, Master } from "./switchover_master.ts";
import { layout, LIMIT_MS, TestElection } from "./test_election.ts";

const [LEADER, TARGET, THIRD] = ["localhost:8081", "localhost:8082", "localhost:8083"];

async function switchOver(
  election: TestElection,
  options: Partial<PlannedSwitchoverOptions> = {},
): Promise<PlannedSwitchover> {
  const conf = `high-availability: zookeeper
high-availability.zookeeper.quorum: ${election.server.address}
high-availability.cluster-id: /cluster_one
high-availability.storageDir: /unused`;
  const { configuration } = await withConfDir(
    { "flink-conf.yaml": conf },
    (confDir) =>
      readConfiguration({ confDir, homeDir: confDir, environment: {}, dynamicProperties: [] }),
  );
  return await planAndSwitchOver(configuration, {
    to: undefined,
    timeoutMs: LIMIT_MS,
    // Skips the check of the target, because another program may listen on its port.
    isForced: true,
    actor: { by: "ann", from: "localhost" },
    logger: createLogger("test", { write: () => {} }),
    signal: AbortSignal.timeout(LIMIT_MS),
    onPlan: () => {},
    ...options,
  });
}

/** Replaces the place of a master in the queue between the plan and the request. */
async function switchOverWhileMoving(moving: string) {
  await using election = await TestElection.start();
  const leaderships = new LeadershipLog();
  await using leader = await Master.start(election, 8081, leaderships);
  await until(() => leaderships.all[0]?.isPublished, Boolean);
  await using target = await Master.start(election, 8082, leaderships);
  await election.queued(leader.participant, target.participant);
  await using replacement = new AsyncDisposableStack();
  return await switchOver(election, {
    async onPlan() {
      const [old, port, other] = moving === LEADER
        ? [leader, 8081, TARGET]
        : [target, 8082, LEADER];
      await old.die();
      await election.queued(other);
      replacement.use(await Master.start(election, port, leaderships));
      await election.queued(other, moving);
    },
  });
}

Deno.test("planAndSwitchOver() follows a target that changes its place in the queue", async () => {
  const result = await switchOverWhileMoving(TARGET);
  assert.equal(result.kind, "switched");
  assert.equal(result.plan.target.participant, TARGET);
});

Deno.test("planAndSwitchOver() refuses if the leader has changed since the plan", async () => {
  assert.deepEqual(await switchOverWhileMoving(LEADER), {
    kind: "refused",
    refusal: { kind: "changing" },
  });
});

Deno.test("planAndSwitchOver() follows a target that leaves its place just after the request", async () => {
  await using election = await TestElection.start();
  const leaderships = new LeadershipLog();
  await using _leader = await Master.start(election, 8081, leaderships);
  await until(() => leaderships.all[0]?.isPublished, Boolean);
  const zk = election.observer;
  const place = await addSilentCandidate(zk, TARGET, { isMaster: true });
  const result = switchOver(election);
  await until(() => zk.exists(layout.switchover.request), Boolean);
  await using _target = await Master.start(election, 8082, leaderships);
  await zk.delete(place.path);
  assert.equal((await result).kind, "switched");
});

for (const to of [LEADER, THIRD]) {
  Deno.test(`a second switchover leaves a target whose start hangs, for ${to}`, async () => {
    await using election = await TestElection.start();
    const leaderships = new LeadershipLog();
    await using _leader = await Master.start(election, 8081, leaderships);
    await until(() => leaderships.all[0]?.isPublished, Boolean);
    await using _target = await Master.start(election, 8082, leaderships, { isSilent: true });
    await election.queued(LEADER, TARGET);
    await using _third = await Master.start(election, 8083, leaderships);
    const first = switchOver(election);
    await election.queued(TARGET, LEADER);
    assert.equal((await switchOver(election, { to })).kind, "switched");
    assert.equal((await first).kind, "failed");
    assert.equal((await election.queue())[0], to);
  });
}
