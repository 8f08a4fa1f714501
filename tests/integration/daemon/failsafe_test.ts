import assert from "node:assert/strict";
import { call } from "../../../src/api/client/call.ts";
import type { NodeStatus } from "../../../src/api/status.ts";
import { MemberFile } from "../../../src/election/failsafe/member_store.ts";
import { fullTest } from "../../support/full_run.ts";
import { testTimeout } from "../../support/test_timeout.ts";
import { until } from "../../support/until.ts";
import { stateClient, stateCluster } from "../../support/daemons/state_api.ts";
import { EXPIRING, twoMasters } from "../../support/daemons/two_masters.ts";
import { type LocalCluster, SHORT_SESSION } from "../../support/daemons/local_cluster.ts";

const CONF = `masterd.failsafe: true
masterd.jobmanager.command: ["sh", "-c", "echo $MASTERD_EPOCH >>starts; exec sleep 600"]
masterd.jobmanager.stop-grace: 100 ms
`;
const isIn = (kind: string) => ({ failsafe }: NodeStatus) => failsafe?.kind === kind;

async function startMasters(cluster: LocalCluster) {
  const [first, second] = cluster.ports;
  const leader = cluster.master(first);
  await cluster.untilStatus(first, isIn("off"));
  const standby = cluster.master(second);
  return { leader, standby, status: await cluster.untilStatus(first, isIn("ready")) };
}

Deno.test("in failsafe mode, the same command outlasts ZooKeeper and the leader's session", async () => {
  await using cluster = await stateCluster(SHORT_SESSION + CONF, { "conf/workers": "" });
  const { server, home, ports: [first, second] } = cluster;
  const { status: before } = await startMasters(cluster);
  const state = await stateClient(cluster, first);
  assert.equal((await state.put("entry", "before")).status, 201);

  server.freeze();
  const pending = await state.put("other", "meanwhile");
  assert.equal(pending.status, 503, pending.text);
  await cluster.untilStatus(first, isIn("active"));
  const refused = await state.put("entry", "meanwhile");
  assert.deepEqual([refused.status, refused.json.kind], [503, "unavailable"]);
  const { code, text } = await home.run("status");
  assert.equal(code, 1, text);
  assert.match(text, /leads in failsafe mode, because ZooKeeper/);

  // Apache ZooKeeper expires all sessions when it wakes up.
  server.resume();
  await cluster.untilStatus(first, isIn("ready"));
  assert.equal((await state.get("entry")).text, "before");
  assert.equal((await state.put("entry", "after")).status, 200);
  await until(() => home.run("leader"), ({ code }) => code === 0);
  assert.equal(await Deno.readTextFile(`${home.homeDir}/starts`), `${before.leader!.epoch}\n`);

  const switched = await home.run("switchover");
  assert.equal(switched.code, 0, switched.text);
  assert.equal((await (await stateClient(cluster, second)).get("entry")).text, "after");
});

fullTest("a switchover waits for the promise that its target gave before a restart", async () => {
  await using cluster = await stateCluster(CONF, { "conf/workers": "" });
  const { home, ports: [first, second] } = cluster;
  await cluster.leader(first);
  const { clusterId } = await cluster.status(first);
  const identity = [...Deno.readDirSync(cluster.path("state"))].find(({ name }) =>
    name.endsWith(".id")
  )!;
  const path = cluster.path(`state/${identity.name.replace(/id$/, `${second}.failsafe`)}`);
  const promised = { leader: `localhost:${first}`, promiseMs: 8000 };
  await new MemberFile(path, `/flink${clusterId}`).write({ promised });

  const startedAt = performance.now();
  cluster.master(second);
  // It is refused until the standby is in the queue.
  const { code, text } = await until(
    () => home.run("switchover", "--to", `localhost:${second}`),
    ({ text }) => text.includes("switching over"),
  );
  assert.equal(code, 0, text);
  assert.ok(performance.now() - startedAt >= promised.promiseMs);
});

Deno.test("a master that the dead leader did not know leads only after reset-failsafe --force", async () => {
  await using cluster = await stateCluster(SHORT_SESSION + CONF, { "conf/workers": "" });
  const { home, ports: [first, second] } = cluster;
  await Deno.writeTextFile(`${home.homeDir}/conf/masters`, `localhost:${first}\n`);
  const leader = cluster.master(first);
  await cluster.untilStatus(first, isIn("ready"));
  for (const body of [{}, null, { payload: "{}", signatures: ["0".repeat(64), 7, "é"] }]) {
    const options = { method: "POST", body, signal: testTimeout() } as const;
    assert.equal((await call(`http://localhost:${first}/api/v1/failsafe`, options)).status, 403);
  }
  await leader.kill();

  await Deno.writeTextFile(`${home.homeDir}/conf/masters`, `localhost:${second}\n`);
  cluster.master(second);
  await cluster.untilStatus(second, ({ cannotLead }) => cannotLead !== undefined);
  assert.match((await home.run("doctor")).text, /masterd reset-failsafe/);
  const refused = await home.run("reset-failsafe");
  assert.equal(refused.code, 1, refused.text);
  assert.equal((await home.run("reset-failsafe", "--force")).code, 0);
  await cluster.untilStatus(second, ({ role }) => role === "leader");
});

Deno.test("the state is not replaced under a leader that has no session", async () => {
  await using cluster = await twoMasters(EXPIRING);
  const [{ home, link, port }] = cluster.masters;
  await Deno.writeTextFile(`${home.homeDir}/conf/masters`, `localhost:${port}\n`);
  cluster.masters[0].start([], "-D", "masterd.failsafe=true");
  await until(() => cluster.masters[0].status(), isIn("ready"));
  await link.setMode("drop");
  const other = cluster.masters[1].home;
  await until(() => other.run("leader"), ({ code }) => code === 1, { intervalMs: 2000 });
  // From here, a dead leader looks like one behind a partition.
  await cluster.masters[0].process.kill();
  const move = () => other.run("state", "move", `file://${cluster.shared}`);
  assert.match((await move()).text, /may still lead in failsafe mode.*reset-failsafe --force/);
  assert.equal((await other.run("reset-failsafe", "--force")).code, 0);
  assert.doesNotMatch((await move()).text, /while masters are running/);
});
