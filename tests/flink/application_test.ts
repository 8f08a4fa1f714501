import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { ownProgram } from "../../src/os/own_program.ts";
import { TestProcess } from "../support/process.ts";
import { until } from "../support/until.ts";
import { ownFlink } from "../support/flink/own_flink.ts";
import { fullStep } from "../support/full_run.ts";

Deno.test("an application", async (test) => {
  await using flink = await ownFlink();
  await flink.write("conf/workers", "localhost");
  await flink.masterd("start-zookeeper-quorum");
  const start = "start-cluster --application -- --wait -Dkey=value";
  const jobIds = () => [
    ...new Set(flink.events().flatMap((line) => /^application (\w+)/.exec(line)?.[1] ?? [])),
  ];
  const exitLeader = async (code: number) => {
    await flink.write("exit.new", `${code}`);
    await Deno.rename(`${flink.home}/exit.new`, `${flink.home}/exit`);
    await until(() => existsSync(`${flink.home}/exit`), (exists) => !exists);
  };

  await test.step("arguments that cannot work are rejected", async () => {
    assert.match(await flink.masterd("start-cluster job.jar", 1), /unexpected argument job.jar/);
    assert.match(
      await flink.masterd("start-cluster --application -- -D rest.port=1", 1),
      /set rest.port in/,
    );
    assert.match(
      await flink.masterd("start-cluster --application -- --job-id 1", 1),
      /32 hexadecimal/,
    );
  });
  await test.step("gets its arguments unchanged, and keeps them after a crash and a stop", async () => {
    await flink.masterd(start);
    await exitLeader(2);
    await flink.status();
    assert.match(await flink.masterd(`${start} other`, 1), /other arguments is running/);
    await flink.masterd("stop-cluster");
    assert.match(await flink.masterd(`${start} other`, 1), /would resume the unfinished job/);
    assert.match(await flink.masterd(`job dismiss ${jobIds()[0]}`, 1), /has not ended/);
    const text = await flink.masterd("start-cluster -D parallelism.default=2");
    assert.match(text, /Continuing the application/);
    assert.match(text, /no effect on it: parallelism.default \(from unset to 2\).* job upgrade/);
    await until(flink.events, ({ length }) => length >= 3);
    assert.deepEqual(
      new Set(flink.events()),
      new Set([`application ${jobIds()[0]} --wait -Dkey=value`]),
    );
  });
  await fullStep(test, "is not restarted with other jars", async () => {
    await flink.write("usrlib/job.jar");
    const difference = /other jars than are on localhost.*usrlib\/job.jar is new/;
    assert.match(await flink.masterd("rolling-restart --force", 1), difference);
    await until(flink.status, (status) => difference.test(JSON.stringify(status)), {
      intervalMs: 2000,
    });
    await Deno.remove(`${flink.home}/usrlib/job.jar`);
  });
  await test.step("ends the cluster, also if ZooKeeper is away at that moment", async () => {
    await flink.masterd("stop-zookeeper-quorum");
    await exitLeader(163);
    await flink.masterd("start-zookeeper-quorum");
    await until(flink.processes, ({ length }) => length === 0);
    assert.match(
      await flink.masterd("doctor", 1),
      /^The service has been down since .*\ncritical: The cluster has ended, because its job failed/,
    );
    assert.match(await flink.masterd("rolling-restart --force", 1), /has ended/);
    assert.match(await flink.masterd("job resume", 1), /Found no savepoint or retained checkpoint/);
  });
  await fullStep(
    test,
    "is not run by a service manager until it is started again, with a new job",
    async () => {
      const args = ["jobmanager", "--flink", flink.home, "--webui-port", `${flink.ports[0]}`];
      await using unit = TestProcess.start(ownProgram()[0]!, { args });
      await until(() => unit.text, (text) => text.includes("the job of the application has ended"));
      assert.deepEqual(await flink.processes(), []);
      await flink.write("conf/masters", `localhost:${flink.ports[1]}`);
      // A leader that conf/masters does not list would be a finding.
      unit.signal("SIGSTOP");
      await flink.masterd(start).finally(() => unit.signal("SIGCONT"));
      await until(jobIds, ({ length }) => length === 2);
      await until(() => unit.text, (text) => text.includes("command started"));
    },
  );
  await fullStep(test, "gives way to a session cluster only when it is dismissed", async () => {
    await flink.status();
    await exitLeader(0);
    await until(flink.processes, ({ length }) => length === 0);
    const [dismiss] = /job dismiss \w+/.exec(await flink.masterd("start-cluster", 1))!;
    assert.match(await flink.masterd("doctor", 1), /^critical: .* its job came to an end/m);
    await flink.masterd(dismiss);
    await flink.masterd("start-cluster");
    await until(flink.events, (events) => events.at(-1) === "session");
  });
});
