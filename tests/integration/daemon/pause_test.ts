import assert from "node:assert/strict";
import { fullTest } from "../../support/full_run.ts";
import type { TestProcess } from "../../support/process.ts";
import { until } from "../../support/until.ts";
import { doctor } from "../../support/daemons/doctor.ts";
import { runStatus, workerCluster } from "../../support/daemons/status.ts";
import { MasterdHome } from "../../support/daemons/masterd_home.ts";
import type { LocalCluster } from "../../support/daemons/local_cluster.ts";

const CONF = `masterd.zookeeper.tick-time: 500 ms
masterd.jobmanager.command: ["sh", "-c", "while :; do echo beat >>beats; sleep 0.02; done"]
masterd.jobmanager.stop-grace: 100 ms
`;
const PUBLISHED = (line: string) => line.includes("leader address published");
const WAITS = (line: string) => line.includes("not taking over because failovers are paused");

/** Two masters; the first one leads. */
async function start() {
  // The lease must be longer than a restart of ZooKeeper, even on a busy machine.
  const cluster = await workerCluster({ conf: CONF, sessionTimeout: "10 s" });
  const leader = await cluster.leader(cluster.ports[0]);
  const standby = cluster.master(cluster.ports[1]);
  await cluster.untilStatus(
    cluster.ports[1],
    ({ role, leader }) => role === "standby" && leader !== null,
  );
  await until(
    () => runStatus(cluster, "--roles"),
    ({ out }) => out.at(-1)?.endsWith("standby") ?? false,
  );
  return { cluster, leader, standby };
}

/** Returns how often the leader's command has written its output. */
async function outputCount({ home: { homeDir } }: LocalCluster): Promise<number> {
  const file = await Deno.stat(`${homeDir}/beats`).catch(() => ({ size: 0 }));
  return file.size;
}

async function pause({ home }: LocalCluster, ...args: string[]) {
  const { code, text } = await home.run("pause", "--json", ...args);
  return { code, ...JSON.parse(text) };
}

Deno.test("masterd pause prevents failovers, and masterd resume allows them again", async () => {
  const { cluster, leader, standby } = await start();
  await using _ = cluster;
  const [first, second] = cluster.names;
  const paused = await pause(cluster, "--reason", "switch replaced");
  assert.deepEqual(
    [paused.code, paused.outcome, paused.paused.reason],
    [...[0, "paused", "switch replaced"]],
  );
  assert.match(paused.paused.by, /^\S+@\S+$/);
  assert.ok(paused.leader.startsWith(`${first} (epoch `));
  const again = await pause(cluster, "--reason", "other");
  assert.deepEqual([again.code, again.outcome, again.paused], [0, "already-paused", paused.paused]);

  // The leader and its command keep running during a restart of ZooKeeper.
  await cluster.server.restart();
  const before = await outputCount(cluster);
  await until(() => outputCount(cluster), (size) => size > before);
  const examined = await doctor(cluster, first);
  assert.equal(examined.prospect?.name, "leads", Deno.inspect(examined, { depth: 9 }));
  for (const { text } of [leader, standby]) assert.ok(!WAITS(text), leader.text + standby.text);
  const refused = await cluster.home.run("switchover", "--to", second);
  assert.equal(refused.code, 1);
  assert.match(refused.text, /Failovers and switchovers are paused/);

  await leader.stop();
  await standby.waitForLine(WAITS);
  const stopped = await outputCount(cluster);
  await untilNoLeader(cluster);
  await cluster.server.restart();
  const { code, out } = await runStatus(cluster, "--json");
  const status = JSON.parse(out[0]!);
  assert.deepEqual([code, status.paused, status.problems[0].kind], [1, paused.paused, "no-leader"]);
  assert.equal(await outputCount(cluster), stopped);

  const resumed = await cluster.home.run("resume");
  assert.equal(resumed.code, 0);
  assert.match(
    resumed.text,
    /^failovers are enabled again; they were paused since .* \(switch replaced\)$/,
  );
  await standby.waitForLine(PUBLISHED);
  await until(() => outputCount(cluster), (size) => size > stopped);
  assert.equal((await cluster.home.run("resume")).text, "failovers are not paused");
});

async function untilNoLeader(cluster: LocalCluster): Promise<void> {
  const { verdict, prospect } = await doctor(cluster, cluster.names[1]);
  assert.deepEqual([verdict.name, prospect?.name], ["paused-without-leader", "paused"]);
  assert.match(
    verdict.sentence,
    /^There is no leader, and no standby takes over: failovers are paused since /,
  );
  assert.equal((await cluster.home.run("leader")).code, 1);
}

fullTest(
  "a leader killed while failovers are paused has no successor until they are resumed",
  async () => {
    const { cluster, leader, standby } = await start();
    await using _ = cluster;
    assert.equal((await pause(cluster)).code, 0);
    await leader.kill();
    await standby.waitForLine(WAITS);
    const since = standby.lines.length;
    assert.equal((await doctor(cluster)).verdict.name, "paused-without-leader");
    assert.equal(published(standby, since), false);
    assert.equal((await cluster.home.run("resume")).code, 0);
    await standby.waitForLine(PUBLISHED, { from: since });
  },
);

fullTest(
  "the master that led at the pause leads again, although a standby is before it",
  async () => {
    const { cluster, leader, standby } = await start();
    await using _ = cluster;
    assert.equal((await pause(cluster)).code, 0);
    await leader.kill();
    await standby.waitForLine(WAITS);
    await cluster.leader(cluster.ports[0]);
    assert.equal(published(standby, 0), false);
  },
);

function published({ lines }: TestProcess, from: number): boolean {
  return lines.slice(from).some(({ text }) => PUBLISHED(text));
}

fullTest(
  "masterd pause waits for a leader, and does nothing without one unless forced",
  async () => {
    await using cluster = await workerCluster({ conf: CONF });
    const none = await pause(cluster, "--timeout", "3");
    assert.deepEqual([none.code, none.outcome], [75, "no-leader"]);
    assert.equal((await cluster.home.run("resume")).text, "failovers are not paused");
    const pausing = cluster.home.start("pause", "--json");
    await cluster.leader(cluster.ports[0]);
    assert.equal((await pausing.ends()).code, 0, pausing.text);
    assert.equal((await cluster.home.run("resume")).code, 0);
    const forced = await pause(cluster, "--force", "-z", "/cluster_two");
    assert.deepEqual([forced.code, forced.outcome, forced.leader], [0, "paused", null]);
  },
);

Deno.test("masterd pause and resume reject invalid arguments and a missing ZooKeeper", async () => {
  await using home = await MasterdHome.create({ "conf/flink-conf.yaml": "" });
  assert.equal((await home.run("pause", "--timeout", "0")).code, 64);
  for (const command of ["pause", "resume"]) {
    const { code, text } = await home.run(command);
    assert.equal(code, 78, text);
    assert.match(text, /must be zookeeper: otherwise there are no failovers to pause/);
  }
});
