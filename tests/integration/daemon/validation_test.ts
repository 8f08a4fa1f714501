import assert from "node:assert/strict";
import { loadConfiguration } from "../../../src/config/read_configuration.ts";
import { validateBeforeRestart, validateMaster } from "../../../src/hosts/program_changes.ts";
import { type TestMaster, twoMasters } from "../../support/daemons/two_masters.ts";
import { fullStep } from "../../support/full_run.ts";
import { testTimeout } from "../../support/test_timeout.ts";
import { until } from "../../support/until.ts";
import { monitorCluster } from "../../../src/hosts/cluster_monitor.ts";
import type { Operation } from "../../../src/hosts/installation.ts";
import { freePort } from "../../support/ports.ts";

const REJECTION = "echo bad password hunter2; exit 3";

const write = ({ home }: TestMaster, name: string, text: string) =>
  Deno.writeTextFile(`${home.homeDir}/${name}`, text);

async function run({ home }: TestMaster, command: string, expected = 0): Promise<string> {
  const { code, text } = await home.run(...command.split(" "));
  assert.equal(code, expected, text);
  return text;
}

Deno.test("masterd.jobmanager.validate", async ({ step }) => {
  await using cluster = await twoMasters({ sessionTimeout: "20 s" });
  const { masters: [a, b], bothQueued } = cluster;
  for (const master of [a, b]) {
    await master.configure(`masterd.jobmanager.command: sh -c '. ./start; exec sleep 1000'
masterd.jobmanager.ready: "exec: sh start"
masterd.jobmanager.restart-delay: 20 ms
masterd.jobmanager.check: "exec: test ! -e sick"
masterd.jobmanager.check-timeout: 1 min
masterd.jobmanager.validate-timeout: 10 min
masterd.jobmanager.validate: sh conf/test`);
    await write(master, "start", "");
    await write(master, "conf/test", master === b ? REJECTION : "");
  }
  a.start();
  await a.becomes("leader");
  b.start();
  await bothQueued();
  const { homeDir } = a.home;
  const source = { homeDir, confDir: `${homeDir}/conf`, environment: {}, dynamicProperties: [] };

  await step(
    "a failure at the start is reported without its output, and is no defect",
    async () => {
      const status = await until(() => b.status(), (status) => "validationProblem" in status);
      assert.deepEqual(
        [status.validationProblem, status.fitness?.kind],
        ["its exit code is 3", "able"],
      );
      assert.doesNotMatch(JSON.stringify(status), /hunter2/);
    },
  );

  await step(
    "no restart is refused for a failure that it cures, or that of another host",
    async () => {
      const { configuration } = await loadConfiguration(source);
      const of = ({ port }: TestMaster) =>
        validateMaster(configuration, { host: "localhost", port }, testTimeout());
      assert.deepEqual([(await of(a)).length, (await of(b)).length], [0, 1]);
      const ofAll = () => validateBeforeRestart(configuration, testTimeout());
      assert.equal((await ofAll()).length, 1);
      const settings = await Deno.readTextFile(`${b.home.homeDir}/conf/flink-conf.yaml`);
      await write(b, "conf/flink-conf.yaml", settings.replace("conf/test", "conf/renamed"));
      await until(ofAll, (failures) => failures.length === 0);
      await write(b, "conf/flink-conf.yaml", settings);
      await until(ofAll, (failures) => failures.length === 1);
    },
  );

  await step("--force does not skip it, and a switchover warns of the other file", async () => {
    // A busy master answers with its previous digests, or with none.
    for (const { port } of [a, b]) {
      const url = `http://127.0.0.1:${port}/api/v1/status?configuration`;
      const read = async () => await (await fetch(url, { signal: testTimeout() })).text();
      await until(read, (text) => text.includes('"conf/test"'));
    }
    const text = await run(a, "switchover --force", 1);
    assert.match(text, /warning: \S+ has another configuration than the leader: conf\/test/);
    assert.match(text, /its output: bad password hunter2/);
  });

  await step("--no-validate skips it, and a host has the port of conf/masters", async () => {
    assert.match(await run(a, "switchover localhost", 64), /has several masters/);
    await write(a, "conf/masters", `localhost:${b.port}\n`);
    await run(a, "switchover localhost --no-validate");
    assert.match(await run(a, "program restart --no-validate"), /the program is running/);
  });

  await step("a switchover that fails shows the output of the program", async () => {
    await write(a, "start", "echo no license; exit 1");
    assert.match(await run(b, "switchover", 75), /target's program: no license/);
    await write(a, "start", "");
    await b.becomes("leader");
    await run(b, "program start");
  });

  await step("it refuses a failback", async () => {
    await write(a, "conf/test", REJECTION);
    for (const master of [a, b]) {
      await write(master, "conf/masters", `localhost:${a.port} priority=2\nlocalhost:${b.port}\n`);
      await master.configure("high-availability.failback-delay: 1 s");
      master.process.signal("SIGHUP");
    }
    await b.says(`localhost:${a.port}: masterd.jobmanager.validate fails`);
    const status = await b.status();
    assert.equal(status.role, "leader");
    assert.doesNotMatch(JSON.stringify(status), /hunter2/);
  });

  await step(
    "one that hangs before a failback does not delay the move of a sick leader",
    async () => {
      await write(a, "conf/test", "sleep 1000");
      const requests = () => cluster.zk.getChildren("/flink/test/masterd/program/requests");
      await until(requests, ({ children }) => children.length > 0);
      await write(b, "sick", "");
      await a.becomes("leader");
      await b.process.stop();
    },
  );

  await step("it does not refuse the restart of a program that is down", async () => {
    await write(a, "start", "echo no disk; exit 1");
    await run(a, "program restart --no-validate", 1);
    assert.match(await run(a, "program restart", 1), /the program fails[^]*\| no disk/);
  });

  await fullStep(
    { step },
    "without ZooKeeper, it refuses no rolling restart of a service that is down",
    async () => {
      await write(a, "conf/masters", `localhost:${a.port}\n`);
      const { configuration } = await loadConfiguration({
        ...source,
        dynamicProperties: [`high-availability.zookeeper.quorum=127.0.0.1:${freePort()}`],
      });
      await using monitor = await monitorCluster(
        configuration,
        { signal: testTimeout() } as Operation,
      );
      assert.deepEqual(await monitor.validate(), []);
      // A master that does not answer may serve in failsafe mode.
      await a.process.stop();
      assert.match((await monitor.validate()).join(), /Cannot run masterd.jobmanager.validate/);
    },
  );
});
