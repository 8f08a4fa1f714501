import assert from "node:assert/strict";
import { shortOrFull } from "../support/full_run.ts";
import { until } from "../support/until.ts";
import { Cluster } from "./cluster.ts";
import { rights, whyNot } from "../support/hosts/namespaces.ts";
import { Network } from "../support/hosts/network.ts";

const HOSTS = shortOrFull(2, 4);

Deno.test({
  name: `deploy, start and reload add master ${HOSTS}, and the program keeps its PID${whyNot}`,
  ignore: !rights,
  async fn() {
    await using network = await Network.start({ hosts: HOSTS });
    const operator = network.hosts[0]!;
    const masters = network.hosts.map(({ name }) => `${name}:8081`);
    const pids = `${network.shared}/pids`;
    const cluster = await Cluster.prepare(network, {
      masters: masters.slice(0, -1),
      workers: [],
      servers: ["host1"],
      sessionTimeoutMs: 10_000,
      command: ["sh", "-c", `echo $MASTERD_HOST $$ >>${pids}; exec sleep 1000`],
      conf:
        "masterd.failsafe: true\nmasterd.cluster.managed: true\nmasterd.zookeeper.server: embedded\n",
    });
    const run = async (command: string) => {
      const { code, lines, errors } = await cluster.run(operator, command);
      assert.equal(code, 0, [command, ...lines, errors].join("\n"));
      return lines.join("\n");
    };
    await cluster.install([operator]);
    await run(`sed -i 's/storageDir: .*/storageDir: "zookeeper:"/' conf/flink-conf.yaml`);
    await run("echo clientPortAddress=0.0.0.0 >>conf/zoo.cfg && bin/start-cluster.sh --wait");
    const before = await until(() => Deno.readTextFile(pids), Boolean);

    await run(
      `echo ${masters.at(-1)} >>conf/masters && bin/deploy-cluster.sh && bin/start-cluster.sh`,
    );
    const report = await run("./masterd reload");
    assert.equal(report.match(/applied: conf\/masters/g)?.length, HOSTS - 1, report);
    assert.match(report, new RegExp(`host${HOSTS} +master +\\d+ +no changes`));

    await run(
      shortOrFull("./masterd status --wait 60", "./masterd status --wait 60 && ./masterd doctor"),
    );
    const get = async (master: string, route: string) =>
      JSON.parse(await run(`curl -s ${master}/api/v1/${route}; echo`));
    for (const master of masters) {
      await until(
        () => get(master, "cluster"),
        (view) => view.masters.length === HOSTS && view.verdict.severity === "ok",
      );
    }
    await until(
      () => get(`${before.split(" ")[0]}:8081`, "status"),
      ({ failsafe }) => failsafe?.kind === "ready" && failsafe.members.length === HOSTS,
    );

    await run("sed -i s/jobmanager.command:/jobmanager.comand:/ conf/flink-conf.yaml");
    assert.match(await run("bin/deploy-cluster.sh 2>&1"), /comand: unknown key/);
    const restart = await cluster.run(operator, "./masterd rolling-restart");
    assert.deepEqual([restart.code, restart.lines], [1, []]);
    assert.match(restart.errors, /misspells masterd\.jobmanager\.command/);
    const standby = network.hosts.find(({ name }) => !before.startsWith(name))!;
    await cluster.run(
      standby,
      `bin/jobmanager.sh stop; bin/jobmanager.sh start ${standby.name} 8081`,
    );
    await until(
      () => run(`./masterd switchover ${standby.name} 2>&1 || true`),
      (text) => text.includes("started without masterd.jobmanager.command"),
    );
    await run("sed -i s/comand:/command:/ conf/flink-conf.yaml && bin/deploy-cluster.sh");

    const leader = network.hosts.find(({ name }) => before.startsWith(name))!;
    const typo = await cluster.run(
      leader,
      "echo 'masterd.jobmanager.ready: 1' >>conf/flink-conf.yaml; ./masterd reload",
    );
    assert.equal(typo.code, 78);
    assert.equal(typo.lines.filter((line) => line.includes("skipped: rejected")).length, HOSTS - 1);
    assert.equal(await Deno.readTextFile(pids), before);
  },
});
