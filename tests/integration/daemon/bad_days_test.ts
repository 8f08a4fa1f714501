import assert from "node:assert/strict";
import type { NodeStatus } from "../../../src/api/status.ts";
import { SHORT_SESSION } from "../../support/daemons/local_cluster.ts";
import { fullTest } from "../../support/full_run.ts";
import { freePorts } from "../../support/ports.ts";
import { until } from "../../support/until.ts";
import { PUBLISHED } from "../../support/daemons/masterd_home.ts";
import { stateCluster } from "../../support/daemons/state_api.ts";

/** A second command at the same time cannot get the lock. */
const CONF = `masterd.failsafe: true
masterd.jobmanager.command: ["sh", "-c", "echo $MASTERD_WEBUI_PORT >>starts; flock -n lock sleep 600 || [ $? != 1 ] || echo twice >>starts"]
masterd.jobmanager.stop-grace: 100 ms
`;
const isIn = (kind: string) => ({ failsafe }: NodeStatus) => failsafe?.kind === kind;

async function twoMembers(sessionMs = 5000) {
  const conf = `${CONF}high-availability.zookeeper.client.session-timeout: ${sessionMs} ms\n`;
  await using stack = new AsyncDisposableStack();
  const cluster = stack.use(await stateCluster(conf, { "conf/workers": "" }));
  const { home, server, ports: [first, second] } = cluster;
  const leader = await cluster.leader(first);
  const standby = cluster.master(second);
  await cluster.untilStatus(first, isIn("ready"));
  return Object.assign(stack.move(), {
    cluster,
    leader,
    standby,
    starts: async () => (await Deno.readTextFile(`${home.homeDir}/starts`)).trim().split("\n"),
    async restartWithoutData() {
      await Deno.remove(`${server.directory}/data`, { recursive: true });
      await Deno.mkdir(`${server.directory}/data`);
      await server.restart();
    },
  });
}

fullTest(
  "the only master leads again after a crash, but its replacement needs an operator",
  async () => {
    await using cluster = await stateCluster(SHORT_SESSION + CONF, { "conf/workers": "" });
    const { home, ports: [port] } = cluster;
    await Deno.writeTextFile(`${home.homeDir}/conf/masters`, `localhost:${port}\n`);
    for (let start = 0; start < 2; start++) {
      const leader = cluster.master(port);
      await leader.waitForLine("failsafe mode is ready");
      await leader.kill();
    }

    const replacement = cluster.master(port, "-D", "env.identity.dir=another-disk");
    await cluster.untilStatus(port, ({ unconfirmedLeader }) => unconfirmedLeader !== undefined);
    const { problems: [first] } = JSON.parse((await home.run("status", "--json")).text);
    assert.match(JSON.stringify(first), /the former host of localhost:\d+ may still lead/);
    for (const view of ["status", "doctor"]) {
      const text = (await home.run(view)).text.replace(/\s+/g, " ");
      assert.match(text, /reset-failsafe --force`; .* runs the program twice/);
    }
    assert.equal((await home.run("reset-failsafe", "--force")).code, 0);
    await replacement.waitForLine(PUBLISHED);
  },
);

fullTest(
  "a member in maintenance lets a master lead that the dead leader did not know",
  async () => {
    await using members = await twoMembers();
    const { cluster, leader, standby } = members;
    const { code, text } = await cluster.home.run(
      "maintenance",
      "on",
      `localhost:${cluster.ports[1]}`,
    );
    assert.equal(code, 0, text);
    await leader.kill();
    await cluster.leader(freePorts(1)[0]!);
    await standby.waitForLine("attested");
  },
);

fullTest(
  "a standby that crashes during an outage promises again, and keeps that without ZooKeeper's data",
  async () => {
    // A busy machine needs seconds to start a master.
    const sessionMs = 20_000;
    await using members = await twoMembers(sessionMs);
    const { cluster, standby } = members;
    const [first, second] = cluster.ports;
    await cluster.server.stop();
    await cluster.untilStatus(first, isIn("active"));

    await standby.kill();
    const restarted = cluster.master(second);
    const killedAt = performance.now();
    await cluster.untilStatus(
      first,
      ({ leader }) => performance.now() + (leader?.leaseLeftMs ?? -Infinity) > killedAt + sessionMs,
    );

    await restarted.kill();
    await members.restartWithoutData();
    // It forgets the election and whom to ask, so that only its promise holds it back.
    await Deno.writeTextFile(cluster.path("conf/masters"), `localhost:${second}\n`);
    for await (const { name } of Deno.readDir(cluster.path("state"))) {
      if (name.endsWith(`.${second}.cluster`)) await Deno.remove(cluster.path(`state/${name}`));
    }
    await cluster.leader(second);
    await until(members.starts, (starts) => starts.length > 1);
    assert.deepEqual(await members.starts(), [`${first}`, `${second}`]);
  },
);

Deno.test("a new master waits for the leader that ZooKeeper has forgotten", async () => {
  await using members = await twoMembers();
  const { cluster } = members;
  await cluster.server.stop();
  await cluster.untilStatus(cluster.ports[0], isIn("active"));
  await members.restartWithoutData();
  const joined = cluster.master(freePorts(1)[0]!);
  await joined.waitForLine(
    RegExp(`lost its data, and localhost:${cluster.ports[0]} .* in another`),
  );
  assert.deepEqual(await members.starts(), [`${cluster.ports[0]}`]);
});
