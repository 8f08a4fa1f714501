import assert from "node:assert/strict";
import { clusterKeyFiles } from "../support/daemons/cluster_key.ts";
import { TOKENS } from "../support/daemons/tokens.ts";
import { fullStep } from "../support/full_run.ts";
import type { Host } from "../support/hosts/host.ts";
import { rights, whyNot } from "../support/hosts/namespaces.ts";
import { Network } from "../support/hosts/network.ts";
import { until } from "../support/until.ts";
import { Cluster } from "./cluster.ts";

const MAIN = "conf/flink-conf.yaml";

Deno.test({
  name: `the advice for a change of each class works as printed${whyNot}`,
  ignore: !rights,
  async fn(test) {
    await using network = await Network.start({ hosts: 3 });
    const [first, second, third] = network.hosts as [Host, Host, Host];
    const cluster = await Cluster.prepare(network, {
      masters: ["host1:8081", "host2:8081"],
      workers: ["host3"],
      servers: ["host1"],
      sessionTimeoutMs: 10_000,
      conf: "masterd.cluster.managed: true\nmasterd.zookeeper.server: embedded\n",
    });
    Object.assign(cluster.conf, await clusterKeyFiles(), { tokens: TOKENS });
    await cluster.install([first]);
    const run = async (command: string, { code = 0, on = first } = {}): Promise<string> => {
      const outcome = await cluster.run(on, command, { limitS: 400 });
      const text = [...outcome.lines, outcome.errors].join("\n");
      assert.equal(outcome.code, code, `${command}\n${text}`);
      return text;
    };
    const refused = (command: string, on = first) => run(`./masterd ${command}`, { code: 1, on });
    const follow = async (advice: string): Promise<void> => {
      const steps = [...advice.matchAll(/^ {2}\d+\. (masterd .*)/gm)];
      assert.ok(steps.length > 0, advice);
      for (const [, command] of steps) await run(`./${command}`);
    };
    const daemonsOn = (host: Host) =>
      [...host.processes().values()].filter((line) => / (job|task)manager /.test(line));
    await run("./masterd start-cluster --wait=120");
    await run("echo 42 | ./masterd state put answer", { on: await cluster.leaderHost(first) });

    await fullStep(
      test,
      "a deployed zoo.cfg that the embedded server lacks is still found",
      async () => {
        const advice = await run(
          "echo maxClientCnxns=77 >>conf/zoo.cfg && ./masterd deploy-cluster",
        );
        assert.match(advice, /masterd apply --stop/);
        assert.doesNotMatch(advice, /rolling-restart/);
        assert.match(await refused("apply"), /Stop all .* and ZooKeeper/);
        await run("sed -i /maxClientCnxns=77/d conf/zoo.cfg");
      },
    );

    await test.step("a deployment names the command for its changes", async () => {
      await run(`echo 'masterd.notify-timeout: 7 s' >>${MAIN}`);
      assert.match(
        await run("./masterd deploy-cluster"),
        /timeout needs a reload: masterd apply$/m,
      );
      await run(`./masterd reload && echo 'masterd.token-file: conf/tokens' >>${MAIN}`);
      assert.match(
        await run("./masterd deploy-cluster"),
        /^The change of masterd.token-file needs a rolling restart: masterd apply$/m,
      );
    });

    await test.step("a second operation names the first, unless that was killed", async () => {
      const gate = `${network.shared}/gate`;
      const hold =
        `[[ $1 != stop ]] || { touch ${gate}; while [[ -e ${gate} ]]; do sleep 0.1; done; exit 1; }`;
      await run(`cp bin/taskmanager.sh /tmp && sed -i '1a ${hold}' bin/taskmanager.sh`, {
        on: third,
      });
      const killed = cluster.run(first, "./masterd rolling-restart", { limitS: 400 });
      await until(() => Deno.stat(gate).then(() => true, () => false), Boolean);
      const holder =
        /another operation is running: masterd rolling-restart of .* on host1 \(pid (\d+)/;
      assert.match(await refused("deploy-cluster", second), holder);
      const [, pid] = holder.exec(await refused("rolling-restart --zookeeper --force"))!;
      await run(`kill -KILL ${pid}; rm ${gate}`);
      await killed;
      await run("cp /tmp/taskmanager.sh bin", { on: third });
      assert.match(
        await run("./masterd rolling-restart", { on: second }),
        /Restarting worker[^]*Restarting master/,
      );
    });

    await test.step("HTTPS is refused, however it has reached the hosts", async () => {
      const https = `echo 'masterd.http.secure: true' >>${MAIN}`;
      await run(https);
      const advice = await refused("deploy-cluster --force");
      assert.match(
        advice,
        /daemons run on host1, host2 and host3\. .*secure needs a stop of the cluster/,
      );
      await run(`! grep http.secure ${MAIN}`, { on: second });
      for (const on of [second, third]) await run(https, { on });
      assert.match(
        await run("./masterd reload"),
        /needs a stop of the cluster: masterd.http.secure[^]*masterd apply --stop/,
      );
      assert.match(
        await refused("rolling-restart --force"),
        /No daemon was restarted[^]*masterd apply --stop/,
      );
      await run(`./${/masterd apply --stop/.exec(advice)![0]}`);
    });

    await fullStep(
      test,
      "a new cluster ID keeps the state, and a removed host is stopped",
      async () => {
        await run(`sed -i 's|cluster-id: .*|cluster-id: /shop|' ${MAIN} && : >conf/workers`);
        assert.match(await refused("status"), /runs with other settings than conf has now/);
        await follow(await refused("deploy-cluster"));
        assert.match(await run("./masterd state get answer", { on: second }), /^42$/m);
        assert.deepEqual(daemonsOn(third), []);
        assert.match(
          await refused("deploy-cluster --rollback"),
          /cluster-id needs a move of the data/,
        );
      },
    );

    await fullStep(test, "a wrong file on one host can be overwritten", async () => {
      await run(`sed -i 's|cluster-id: .*|cluster-id: /wrong|' ${MAIN}`, { on: second });
      assert.doesNotMatch(await run("./masterd deploy-cluster"), /needs/);
    });

    await fullStep(test, "a host that has missed a change needs no second stop", async () => {
      const setHttps = (value: boolean) =>
        `sed -i 's/http.secure: .*/http.secure: ${value}/' ${MAIN}`;
      if (await cluster.leaderHost(first) !== first) await run("./masterd switchover host1:8081");
      await run(
        `bin/jobmanager.sh stop-all; ${setHttps(false)}; bin/jobmanager.sh start host2 8081`,
        { on: second },
      );
      await until(
        () => run("grep -o setup run/*.reload || true", { on: second }),
        (text) => text.includes("setup"),
      );
      assert.match(
        await run("./masterd deploy-cluster"),
        /daemons on host2 have missed the change of masterd.http.secure/,
      );
      const { epoch } = await cluster.leads();
      assert.match(await run("./masterd apply"), /Stop master host2:8081, because/);
      assert.equal((await cluster.leads()).epoch, epoch);
    });

    await fullStep(
      test,
      "renamed masters stop in the right order, and the storage moves",
      async () => {
        const { epoch } = await cluster.leads();
        await run(
          `printf '%s\\n' ${first.addresses[0]}:8081 ${second.addresses[0]}:8082 >conf/masters`,
        );
        assert.match(await refused("deploy-cluster"), /conf\/masters needs a stop of the cluster/);
        await run(`sed -i 's|/storage$|/moved|' ${MAIN}`);
        await follow(await refused("deploy-cluster"));
        assert.equal(cluster.commandLog.leaderships.filter((one) => one.epoch > epoch).length, 1);
        assert.match(await run("./masterd state get answer"), /^42$/m);
      },
    );

    await fullStep(
      test,
      "a new host gets no other cluster ID beside the running masters",
      async () => {
        await run("rm -rf ./*", { on: third });
        await run(`echo host3:8081 >>conf/masters && sed -i 's|/shop|/mall|' ${MAIN}`);
        assert.match(await refused("start-cluster"), /masterd was not installed on host3/);
        await run("./masterd stop-cluster");
        assert.deepEqual([first, second].flatMap(daemonsOn), []);
      },
    );
  },
});
