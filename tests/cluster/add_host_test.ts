import assert from "node:assert/strict";
import { firstOrAll, fullStep, shortOrFull } from "../support/full_run.ts";
import type { Host } from "../support/hosts/host.ts";
import { rights, whyNot } from "../support/hosts/namespaces.ts";
import { Network } from "../support/hosts/network.ts";
import { until } from "../support/until.ts";
import { Cluster } from "./cluster.ts";
import { writeDebianHosts } from "./host_problems.ts";
import { assertEqualTrees, killAfterEachStep, StateWriter } from "./interruptions.ts";

/** Starts a cluster from its first host. Commands run on host2, which stays in all tests. */
async function start(network: Network, { masters, servers, server = "apache" }: {
  masters: number;
  servers: number;
  server?: string;
}) {
  const names = (count: number) => network.hosts.slice(0, count).map(({ name }) => name);
  const cluster = await Cluster.prepare(network, {
    masters: names(masters).map((name) => `${name}:8081   # rack of ${name}`),
    workers: [],
    servers: names(servers),
    sessionTimeoutMs: 10_000,
    conf: `masterd.cluster.managed: true\nmasterd.zookeeper.server: ${server}\n`,
  });
  const operator = network.host(2);
  const run = async (command: string, { code = 0, on = operator } = {}): Promise<string> => {
    const outcome = await cluster.run(on, command, { limitS: 600 });
    const text = [...outcome.lines, outcome.errors].join("\n");
    assert.equal(outcome.code, code, `${command}\n${text}`);
    return text;
  };
  await cluster.install([operator]);
  await run("echo quorumListenOnAllIPs=true >>conf/zoo.cfg && ./masterd apply");
  /** Runs the command, or kills it after each step. Returns how often the service has started meanwhile. */
  const add = async (
    args: string,
    { isKilled, only }: { isKilled: boolean; only?: string },
  ): Promise<number> => {
    const { epoch } = await cluster.leads();
    const command = `add-host ${args}`;
    await (isKilled
      ? killAfterEachStep(cluster, command, { on: operator, only })
      : run(`./masterd ${command}`));
    await run("./masterd status --wait 60");
    await cluster.leads();
    const { overlaps, leaderships } = cluster.commandLog;
    assert.deepEqual(overlaps, []);
    const epochs = leaderships.map((one) => one.epoch);
    assert.deepEqual(epochs, epochs.toSorted((a, b) => Number(a - b)));
    return epochs.filter((one) => one > epoch).length;
  };
  /** Without a token, only the host of the leader may write. */
  const put = async (name: string, value: number): Promise<void> => {
    const leader = await run("./masterd leader");
    const on = network.hosts.find((host) => leader.includes(`${host.name}:`))!;
    await run(`echo ${value} | ./masterd state put ${name} -`, { on });
  };
  return { cluster, operator, run, add, put };
}

function daemonsOn(host: Host): string[] {
  return [...host.processes().values()].filter((line) => / jobmanager |QuorumPeerMain/.test(line));
}

Deno.test({
  name: `add-host makes a single server an ensemble, and replaces a dead host${whyNot}`,
  ignore: !rights,
  async fn(test) {
    await using network = await Network.start({ hosts: 4 });
    const { cluster, operator, run, add, put } = await start(network, { masters: 2, servers: 1 });
    const [first, , third, fourth] = network.hosts as [Host, Host, Host, Host];

    await fullStep(test, "a refusal leaves conf as it was", async () => {
      const before = await run("cat conf/*");
      const refusal = (args: string) => run(`./masterd add-host host3 ${args}`, { code: 1 });
      assert.match(await refusal("--replace hots1"), /hots1 is not a host/);
      assert.match(await refusal("--replace host1"), /no quorum without/);
      await run(
        `ln -s "$(command -v perl)" /home/perl && sed -i 's|"perl"|"/home/perl"|' conf/*.yaml`,
      );
      assert.match(await refusal(""), /host3: error: \/home\/perl is missing/);
      await run(`sed -i 's|"/home/perl"|"perl"|' conf/*.yaml`);
      assert.equal(await run("cat conf/*"), before);
    });

    const hasGrown = await test.step(
      "the third host gets a master, and two hosts a server",
      async () => {
        await put("order", 4711);
        await using writer = new StateWriter(cluster, network.hosts);
        await writer.assertNothingLost(operator);
        await add("host3", {
          isKilled: true,
          only: shortOrFull("as a member of the ensemble", ""),
        });
        await writer.assertNothingLost(third);
        assert.match(await run("cat conf/masters"), /# rack of host2\nhost3:8081$/m);
      },
    );
    if (!hasGrown) return;
    await assertEqualTrees(cluster, operator);

    await fullStep(test, "a fourth host takes the place of the dead first one", async () => {
      await first.kill();
      const edited = await run(
        "cp -r conf /tmp/conf.$$ && sed -i s/host1/host4/ conf/{masters,zoo.cfg,flink-conf.yaml}; " +
          "./masterd apply; code=$?; cp /tmp/conf.$$/{masters,zoo.cfg,flink-conf.yaml} conf; exit $code",
        { code: 1 },
      );
      assert.match(
        edited,
        /Undo that edit of conf, and run masterd add-host host4 --replace host1/,
      );
      // The new server still has the ID of host1 then.
      await run(
        "exec 3< <(exec ./masterd add-host host4 --replace host1); " +
          "grep -qm 1 'Step .*: Wait until' <&3 && kill -KILL $!",
      );
      const command = /masterd add-host host4 --replace host1/;
      // On a busy machine, doctor can get no answer from ZooKeeper, and then says so.
      const report = await until(
        () => run("./masterd doctor --json || true"),
        (text) =>
          /replacement-incomplete/.test(text) ||
          !/not fully checked|"kind": ?"unreachable"/.test(text),
      );
      assert.match(/replacement-incomplete(.*\n){1,10}/.exec(report)?.[0] ?? "", command, report);
      assert.match(await run("! ./masterd apply"), command);
      await add("host4 --replace host1", { isKilled: false });
      assert.match(await run("./masterd add-host host4 --replace host1"), /Nothing to do/);
      assert.match(
        await run("./masterd add-host host4 --replace hots1", { code: 1 }),
        /hots1 is not/,
      );
    });

    await fullStep(test, "the new hosts survive the loss of the last original one", async () => {
      await operator.kill();
      const read = "./masterd leader | grep -q 'host[34]' && ./masterd state get order";
      await until(() => cluster.run(fourth, read), ({ lines }) => lines[0] === "4711");
      await cluster.leads();
      assert.deepEqual(cluster.commandLog.overlaps, []);
    });
  },
});

// Each of these takes several minutes.
for (const _ of firstOrAll(0, ["all"])) {
  Deno.test({
    name: `add-host replaces hosts, however often it is killed${whyNot}`,
    ignore: !rights,
    async fn(test) {
      await using network = await Network.start({ hosts: 5 });
      await Promise.all(network.hosts.map(writeDebianHosts));
      const { cluster, operator, run, add } = await start(network, { masters: 3, servers: 3 });
      const [first, , third, fourth, fifth] = network.hosts as [Host, Host, Host, Host, Host];
      {
        await using writer = new StateWriter(cluster, network.hosts);

        await test.step("a dead host", async () => {
          await run("./masterd switchover host1:8081");
          await run("./masterd maintenance on host3");
          await third.kill();
          assert.ok(await add("host5 --replace host3", { isKilled: true }) <= 1);
          await writer.assertNothingLost(fifth);
          assert.match(await run("grep ^server conf/zoo.cfg"), /server\.4=host5:/);
        });

        await test.step("a running leader", async () => {
          await run("./masterd switchover host1:8081");
          assert.equal(await add("host4 --replace host1", { isKilled: true }), 1);
          await writer.assertNothingLost(fourth);
          assert.deepEqual(daemonsOn(first), []);
          await run("! grep -v '#' conf/zoo.cfg conf/flink-conf.yaml | grep host1", { on: first });
          assert.match(await run("cat conf/masters"), /^host4:8081 +# rack of host1$/m);
        });
      }
      await assertEqualTrees(cluster, operator);

      await test.step("the dead host neither leads nor votes when it returns", async () => {
        await third.boot();
        await operator.reaches(third);
        await run("bin/zookeeper.sh start 3 && bin/jobmanager.sh start host3 8081", { on: third });
        const doctor = () => cluster.run(operator, "./masterd doctor");
        await until(doctor, ({ lines }) => /Removed, but still running/.test(lines.join("\n")));
        await run("./masterd switchover host3:8081", { code: 1 });
        for (const on of [fourth, fifth]) await run("bin/zookeeper.sh stop-all", { on });
        await until(
          () => cluster.run(operator, "./masterd quorum-status"),
          ({ code }) => code !== 0,
        );
        const wait = await cluster.run(operator, "./masterd quorum-status --wait 10");
        assert.match(wait.lines.join("\n") + wait.errors, /host2.*not serving/);
        await run("./masterd start-cluster --wait=120 || ./masterd quorum-status");
        await run("./masterd remove-host host3");
        assert.deepEqual(daemonsOn(third), []);
      });
    },
  });

  Deno.test({
    name: `add-host adds a witness, and replaces a host under its name${whyNot}`,
    ignore: !rights,
    async fn(test) {
      await using network = await Network.start({ hosts: 4 });
      const { cluster, operator, run, add, put } = await start(network, { masters: 2, servers: 1 });
      const [first, , third, fourth] = network.hosts as [Host, Host, Host, Host];
      await put("answer", 42);

      await test.step("a witness gets only a server", async () => {
        await add("host3 --witness", { isKilled: false });
        assert.match(daemonsOn(third).join("\n"), /^[^\n]*QuorumPeerMain[^\n]*$/);
      });

      await test.step("a host that has lost its disk keeps its name", async () => {
        await run("./masterd switchover host2:8081");
        await first.kill();
        await first.boot();
        await operator.reaches(first);
        await run(`rm -rf "$PWD"`, { on: first });
        assert.equal(await add("host1 --replace host1", { isKilled: false }), 0);
        assert.match(await run("./masterd state get answer", { on: first }), /^42/);
        assert.match(await run("./masterd add-host host1 --replace host1"), /Nothing to do/);
      });

      await test.step("a fourth server is added, and apply removes another one", async () => {
        await add("host4 --witness", { isKilled: false });
        await run(
          "sed -i /host3/d conf/zoo.cfg conf/witnesses && sed -i s/,host3:2181// conf/flink-conf.yaml",
        );
        await run("./masterd apply");
        assert.deepEqual([third, fourth].map((host) => daemonsOn(host).length), [0, 1]);
      });
      await assertEqualTrees(cluster, operator);
    },
  });

  Deno.test({
    name: `add-host refuses the data of the embedded server${whyNot}`,
    ignore: !rights,
    async fn() {
      await using network = await Network.start({ hosts: 3 });
      const { run } = await start(network, { masters: 2, servers: 1, server: "embedded" });
      assert.match(
        await run("./masterd add-host host3", { code: 1 }),
        /embedded server .*state export/,
      );
      await run("! grep host3 conf/*");
    },
  });
}
