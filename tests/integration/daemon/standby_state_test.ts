import assert from "node:assert/strict";
import { stateClient, stateCluster } from "../../support/daemons/state_api.ts";

Deno.test("a standby that cannot read the storage of the leader says so, also before the first entry", async () => {
  await using cluster = await stateCluster("", { "conf/workers": "" });
  const [first, second] = cluster.ports;
  await cluster.master(first).waitForLine("leader address published");
  const place = ["--host", "localhost", "--webui-port", String(second)];
  cluster.home.start("jobmanager", ...place, "-Dhigh-availability.storageDir=other");

  const early = await cluster.untilStatus(second, ({ stateAccess }) => stateAccess !== undefined);
  assert.equal(early.stateAccess?.kind, "unreadable");
  assert.equal(early.stateAccess?.isNeeded, false);
  const status = await cluster.home.run("status");
  assert.match(status.text, /cannot read the high-availability\.storageDir of the leader/);

  const state = await stateClient(cluster, first);
  assert.equal((await state.put("checkpoint", "one")).status, 201);
  await cluster.untilStatus(second, ({ stateAccess }) => stateAccess?.isNeeded === true);
  const { text } = await cluster.home.run("doctor");
  assert.match(
    text,
    new RegExp(
      `warning: localhost:${second} cannot read the state of the leader: .*must be the same`,
    ),
  );
  const response = await fetch(`http://localhost:${second}/standby`);
  assert.equal(response.status, 200);
  assert.equal((await response.json()).stateAccess.kind, "unreadable");
});

Deno.test("a standby with the storage of the leader reports that it can read the state", async () => {
  await using cluster = await stateCluster();
  const [first, second] = cluster.ports;
  await cluster.master(first).waitForLine("leader address published");
  cluster.master(second);
  const { stateAccess } = await cluster.untilStatus(
    second,
    ({ stateAccess }) => stateAccess !== undefined,
  );
  assert.deepEqual(stateAccess, { kind: "readable", isNeeded: false });
});
