/** The record in a real ZooKeeper, and the real handler. tests/simulation/drbd tests the rule, and tests/vm DRBD itself. */
import assert from "node:assert/strict";
import { OPEN_ACL } from "#zookeeper";
import { SILENT_LOGGER } from "../../../src/base/log/logger.ts";
import { Records } from "../../../src/supervisor/drbd/record.ts";
import { HostResource } from "../../../src/supervisor/drbd/resource.ts";
import { createReplica } from "../../../src/supervisor/drbd/steps.ts";
import { LocalCluster } from "../../support/daemons/local_cluster.ts";
import { TestDirectory } from "../../support/test_directory.ts";
import { testTimeout } from "../../support/test_timeout.ts";
import { until } from "../../support/until.ts";
import { layout, TestElection } from "./test_election.ts";

const SETUP = `tools yes
version 8.4.11
file drbdsetup new-minor r0 0 0 --fencing=resource-and-stonith
handler /bin/sh -c /bin/sh /run/masterd-drbd/r0/fence-peer
running device minor 0;
boot enabled`;

Deno.test("a write of the record needs the version and the leader's latch node", async () => {
  await using election = await TestElection.start();
  const leadership = await (await election.pair()).first.campaign();
  const signal = testTimeout();
  await election.observer.createPath(layout.masters);
  const records = new Records({ resource: "r0", path: layout.drbd, acl: OPEN_ACL, file: "" });
  const write = (serial: number, version?: number): Promise<boolean> =>
    records.write(leadership, { record: { serial, since: "" }, version }, signal);
  assert.deepEqual(await records.read(leadership, signal), {});
  const results = [await write(1), await write(2), await write(3, 0), await write(4, 0)];
  assert.deepEqual(results, [true, false, true, false]);
  await election.observer.delete(leadership.latchCheck!.path);
  await assert.rejects(write(5, 1));
  assert.equal((await records.read(leadership, signal)).record?.serial, 3);

  records.session = election.observer;
  const { version, epoch } = await records.readLate(signal);
  assert.equal(epoch, String(leadership.epoch));
  const late = { record: { serial: 6, since: "" }, version: version!, epoch };
  assert.deepEqual(
    [await records.writeLate(late, signal), await records.writeLate(late, signal)],
    [true, false],
  );
});

Deno.test("the handler succeeds after the leader has recorded itself, and fails without a term", async () => {
  await using election = await TestElection.start();
  await using directory = await TestDirectory.create({});
  const leadership = await (await election.pair()).first.campaign();
  await election.observer.createPath(layout.masters);
  let state = "cs:Connected ro:Secondary/Secondary ds:UpToDate/UpToDate C r-----";
  const resource = new HostResource("r0", {
    runDirectory: directory.path(),
    readStates: () => ` 0: ${state}`,
    run([, verb]) {
      if (verb === "primary") state = state.replace("ro:Secondary", "ro:Primary");
      if (verb === "secondary") state = state.replace("ro:Primary", "ro:Secondary");
      return Promise.resolve(verb === "get-gi" ? "9F85E5F1C9D04A4F:0000000000000000:" : SETUP);
    },
  });
  const place = { path: layout.drbd, acl: OPEN_ACL, file: directory.path("newest") };
  const records = new Records({ resource: "r0", ...place });
  const recorded = async () =>
    (await records.readWith(election.observer, { signal: testTimeout() })).record;
  const callHandler = async (): Promise<number> =>
    (await new Deno.Command("sh", { args: [directory.path("r0/fence-peer")] }).output()).code;
  const { replica, run } = createReplica({
    ...{ host: "a", peer: () => "b", askPeer: () => Promise.resolve(undefined) },
    ...{ resource, place, members: () => [], logger: SILENT_LOGGER },
    source: { connected: () => Promise.resolve(election.observer) },
  });
  await using _steps = run({ holdsNothing: () => true });
  {
    using _ = replica.lead(leadership);
    await replica.promote(testTimeout());
    assert.deepEqual([resource.state().role, (await recorded())!.only], ["Primary", undefined]);
    state = "cs:WFConnection ro:Primary/Unknown ds:UpToDate/DUnknown C s-----";
    assert.deepEqual([await callHandler(), (await recorded())!.only], [7, "a"]);
    await election.observer.delete(layout.drbd);
    await until(recorded, (record) => record?.only === "a");
    await until(() => records.readNewest()?.serial, (serial) => serial === 3);
  }
  assert.equal(await callHandler(), 1);
  await until(() => resource.state().role, (role) => role === "Secondary");
  assert.deepEqual(await directory.names("r0"), ["fence-peer", "in-sync", "minor"]);
});

Deno.test("a master without the key observes no replica", async () => {
  await using cluster = await LocalCluster.create({
    conf: "masterd.jobmanager.command: sleep 1000\n",
  });
  await cluster.leader();
  // Each master that runs the steps of a replica reports it, even if DRBD is missing.
  assert.equal((await cluster.status(cluster.ports[0])).drbd, undefined);
  assert.doesNotMatch(
    await (await cluster.fetch(cluster.ports[0], "/metrics")).text(),
    /^masterd_drbd/m,
  );
});
