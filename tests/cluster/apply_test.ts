import assert from "node:assert/strict";
import { firstOrAll, fullStep, shortOrFull } from "../support/full_run.ts";
import type { Host } from "../support/hosts/host.ts";
import { rights, whyNot } from "../support/hosts/namespaces.ts";
import { Network } from "../support/hosts/network.ts";
import { until } from "../support/until.ts";
import { Cluster } from "./cluster.ts";
import { assertEqualTrees, killAfterEachStep, StateWriter } from "./interruptions.ts";

const MAIN = "conf/flink-conf.yaml";
const NOTHING = /^Nothing to do: the cluster matches conf\.$/m;

/** Commands of an operator on host1, and what they have done to the service. */
function operate(cluster: Cluster) {
  const first = cluster.network.host(1);
  const run = async (command: string, { code = 0, on = first } = {}): Promise<string> => {
    const outcome = await cluster.run(on, command, { limitS: 400 });
    const text = [...outcome.lines, outcome.errors].join("\n");
    assert.equal(outcome.code, code, `${command}\n${text}`);
    return text;
  };
  return {
    run,
    set: (key: string, value: string) =>
      run(`sed -i '/^${key}:/d' ${MAIN} && echo '${key}: ${value}' >>${MAIN}`),
    daemonsOn: (host: Host) =>
      [...host.processes()].filter(([, line]) => / (job|task)manager |QuorumPeerMain/.test(line)),
    /** Returns how often the service has started during `act`. */
    async moves(act: () => Promise<unknown>): Promise<number> {
      const { epoch } = await cluster.leads();
      await act();
      await cluster.leads();
      assert.deepEqual(cluster.commandLog.overlaps, []);
      return cluster.commandLog.leaderships.filter((one) => one.epoch > epoch).length;
    },
  };
}

Deno.test({
  name: `apply does the least that a change needs, or refuses it${whyNot}`,
  ignore: !rights,
  async fn(test) {
    await using network = await Network.start({ hosts: 3 });
    const [first, second, third] = network.hosts as [Host, Host, Host];
    const cluster = await Cluster.prepare(network, {
      masters: ["host1:8081", "host2:8081"],
      workers: [],
      // Not the embedded server: its writes would wait while a deployment flushes the disk that all tests share.
      servers: ["host1"],
      sessionTimeoutMs: 10_000,
      conf: "masterd.cluster.managed: true\n",
    });
    await cluster.install([first]);
    const { run, set, daemonsOn, moves } = operate(cluster);
    const daemons = () => network.hosts.flatMap(daemonsOn);
    assert.match(await run("./masterd apply"), /Clients notice: the service starts/);
    await using writer = new StateWriter(cluster, network.hosts);

    await test.step("a timeout is reloaded", async () => {
      const before = daemons();
      await set("masterd.notify-timeout", "7 s");
      const plan = await run("./masterd apply --dry-run");
      assert.match(plan, /1\. Deploy .* host2\.\n {2}2\. Reload .*\nClients notice nothing/);
      await run(`! grep notify-timeout ${MAIN}`, { on: second });
      await run("./masterd apply");
      assert.match(await run("./masterd apply"), NOTHING);
      assert.deepEqual(daemons(), before);
    });

    await test.step("a restart moves the service once, however often it is killed", async () => {
      await set("masterd.jobmanager.stop-signal", "SIGINT");
      const count = await moves(async () => {
        const only = shortOrFull("Handing leadership", "");
        const [plan, ...others] = await killAfterEachStep(cluster, "apply", { on: first, only });
        assert.match(plan!, /Clients notice: the service moves once/);
        assert.ok(others.length >= shortOrFull(1, 4));
      });
      assert.equal(count, 1);
      await writer.assertNothingLost(first);
    });

    await test.step("a refusal changes no host", async () => {
      const before = daemons();
      await run(`cp ${MAIN} /tmp/good`);
      for (
        const [edit, options, code, reason] of [
          [`sed -i 's|cluster-id: .*|cluster-id: /shop|' ${MAIN}`, "--stop", 1, /state export/],
          ["echo autopurge.snapRetainCount=5 >>conf/zoo.cfg", "", 1, /masterd apply --stop$/m],
          [`sed -i s/jobmanager.command/jobmanager.comand/ ${MAIN}`, "", 78, /no longer be set/],
        ] as const
      ) {
        assert.match(await run(`${edit} && ./masterd apply ${options}`, { code }), reason);
        await run("! grep -E '/shop|autopurge|comand' conf/*", { on: second });
        await run(`cp /tmp/good ${MAIN} && sed -i /autopurge/d conf/zoo.cfg`);
      }
      assert.deepEqual(daemons(), before);
    });

    await fullStep(test, "a master and two workers are added without a move", async () => {
      await run("echo host3:8081 >>conf/masters && printf 'host3\\nhost3\\n' >conf/workers");
      assert.equal(await moves(() => killAfterEachStep(cluster, "apply", { on: first })), 0);
      await run("./masterd status --wait 60");
      assert.equal(daemonsOn(third).length, 3);
    });

    await fullStep(test, "one of two workers of a host is removed", async () => {
      await run("echo host3 >conf/workers && ./masterd apply");
      assert.equal(daemonsOn(third).length, 2);
      assert.match(await run("./masterd apply"), NOTHING);
    });

    await fullStep(
      test,
      "a removed leader hands over once, to a master that has restarted",
      async () => {
        await run("./masterd switchover host3:8081");
        await run("sed -i /host3/d conf/masters conf/workers");
        await set("masterd.jobmanager.stop-signal", "SIGTERM");
        assert.equal(await moves(() => killAfterEachStep(cluster, "apply", { on: first })), 1);
        assert.deepEqual(daemonsOn(third), []);
        await run("! grep host3 conf/masters", { on: third });
        assert.match(await run("./masterd apply"), NOTHING);
      },
    );

    await fullStep(test, "--stop restarts the only server, and renames a master", async () => {
      await run("echo autopurge.snapRetainCount=5 >>conf/zoo.cfg");
      await run("sed -i s/host2:8081/host2:8082/ conf/masters");
      const count = await moves(() => killAfterEachStep(cluster, "apply --stop", { on: first }));
      assert.equal(count, 1);
      await run("./masterd switchover host1:8081");
      await writer.assertNothingLost(first);
      assert.match(await run("./masterd apply"), NOTHING);
    });

    await fullStep(
      test,
      "a secret in conf restarts all masters, and moves the service once",
      async () => {
        await run("mkdir -m 700 conf/secrets");
        await set("masterd.secrets-dir", "conf/secrets");
        await run("./masterd apply && (umask 077; echo secret >conf/secrets/s3.secret-key)");
        await run("(umask 077; echo name >conf/secrets/s3.access-key)");
        assert.equal(await moves(() => run("./masterd apply")), 1);
        assert.match(await run("./masterd apply"), NOTHING);
      },
    );

    await fullStep(test, "a dead host is refused, skipped in maintenance, or removed", async () => {
      await run("echo host3:8081 >>conf/masters && ./masterd apply");
      await third.kill();
      await set("masterd.notify-timeout", "8 s");
      assert.match(await run("./masterd apply", { code: 255 }), /host3 does not answer/);
      await until(() => run("./masterd maintenance on host3"), Boolean);
      assert.match(await run("./masterd apply"), /Skipped: host3[^]*Reload/);
      await run("./masterd maintenance off host3; sed -i /host3/d conf/masters");
      assert.match(await run("./masterd apply"), /Keep the master on host3 from leading/);
      assert.match(await run("./masterd apply"), NOTHING);
    });
  },
});

// Each variant takes several minutes.
for (const delayS of firstOrAll(0, [0, 0.7])) {
  Deno.test({
    name: `apply changes the ticks of an ensemble, killed ${delayS} s into each step${whyNot}`,
    ignore: !rights,
    async fn(test) {
      await using network = await Network.start({ hosts: 3 });
      const [first, second] = network.hosts as [Host, Host];
      const cluster = await Cluster.prepare(network, {
        masters: ["host1:8081", "host2:8081", "host3:8081"],
        workers: ["host2"],
        servers: ["host1", "host2", "host3"],
        sessionTimeoutMs: 10_000,
        conf: "masterd.cluster.managed: true\n",
      });
      await cluster.install([first]);
      const { run, set, moves } = operate(cluster);
      const change = async ({ tickMs, sessionMs }: { tickMs: number; sessionMs: number }) => {
        await run(`sed -i 's/^tickTime=.*/tickTime=${tickMs}/' conf/zoo.cfg`);
        await set("masterd.zookeeper.tick-time", `${tickMs} ms`);
        await set("high-availability.zookeeper.client.session-timeout", `${sessionMs} ms`);
        let outputs: string[] = [];
        const count = await moves(async () => {
          outputs = await killAfterEachStep(cluster, "apply", { on: first, delayS });
        });
        assert.equal(count, 1, outputs.join("\n---\n"));
        assert.match(await run("./masterd apply"), NOTHING);
        return outputs.join("\n").match(/^Restarting (master|ZooKeeper)/gm)!.join();
      };
      await run("./masterd apply");
      {
        await using writer = new StateWriter(cluster, network.hosts);

        await test.step("longer ticks reach the masters first", async () => {
          const order = await change({ tickMs: 1000, sessionMs: 16_000 });
          assert.doesNotMatch(order, /ZooKeeper.*master/);
          // The former servers granted at most 10 s.
          assert.match(await run("curl -s host1:8081/api/v1/status"), /"sessionTimeoutMs":16000\b/);
        });

        await test.step("shorter ticks reach the servers first", async () => {
          assert.doesNotMatch(
            await change({ tickMs: 600, sessionMs: 12_000 }),
            /master.*ZooKeeper/,
          );
        });

        await test.step("of two runs at once, only one restarts the servers", async () => {
          await run("echo autopurge.snapRetainCount=5 >>conf/zoo.cfg && ./masterd deploy-cluster");
          const runs = [first, second, first].map((on) =>
            cluster.run(on, "./masterd apply", { limitS: 400 })
          );
          assert.equal(await moves(() => Promise.all(runs)), 0);
          const lines = (await Promise.all(runs)).flatMap(({ lines }) => lines);
          assert.equal(lines.filter((line) => line.startsWith("Restarting ")).length, 3);
        });
        await writer.assertNothingLost(first);
      }
      await assertEqualTrees(cluster, first);
    },
  });
}
