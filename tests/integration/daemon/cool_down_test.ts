import assert from "node:assert/strict";
import { fullStep, fullTest } from "../../support/full_run.ts";
import { until } from "../../support/until.ts";
import { type TestMaster, twoMasters } from "../../support/daemons/two_masters.ts";

const KEEPING = "no standby could serve";

/** The command of a master fails its checks while the master is sick. No cool-down ends by itself. */
async function cluster({ readyTimeout = "1 s" } = {}) {
  const cluster = await twoMasters();
  for (const master of cluster.masters) {
    await master.configure(`masterd.jobmanager.command: sleep 1000
masterd.jobmanager.ready: "exec: test ! -e sick"
masterd.jobmanager.ready-timeout: ${readyTimeout}
masterd.jobmanager.health-interval: 50 ms
masterd.jobmanager.restart-delay: 20 ms
masterd.jobmanager.restart-delay-max: 200 ms
masterd.jobmanager.cool-down: 1 h`);
  }
  return cluster;
}

const sicken = ({ home }: TestMaster) => Deno.writeTextFile(`${home.homeDir}/sick`, "");
const heal = ({ home }: TestMaster) => Deno.remove(`${home.homeDir}/sick`);

Deno.test("a cool-down only lets the other masters go first", async (test) => {
  await using running = await cluster();
  const { masters: [a, b], bothQueued } = running;

  await test.step("a master that is alone keeps trying, and is not reported as ready", async () => {
    await sicken(a);
    a.start();
    await a.says(KEEPING);
    assert.doesNotMatch(a.process.text, /gave up/);
    assert.equal((await a.status()).cannotLead, "its command was not ready in time");
    await heal(a);
    await a.becomes("leader");
  });

  await test.step("it stays published if its program does not get ready after a restart", async () => {
    await sicken(a);
    await a.home.run("program", "restart");
    await until(() => a.status(), ({ command }) => Number(command?.restarts) >= 2);
    const { role, fitness } = await a.status();
    assert.deepEqual([role, fitness?.kind], ["leader", "impaired"]);
    await heal(a);
    await until(() => a.status(), ({ fitness }) => fitness?.kind === "able");
  });

  await fullStep(test, "the masters take turns while the command fails on all", async () => {
    b.start();
    await bothQueued();
    await sicken(a);
    await b.becomes("leader");
    await sicken(b);
    await until(() => b.status(), ({ command }) => Number(command?.restarts) >= 2);
    const cause = /command fails on .*\(restarted \d+ times: it was not ready within/;
    await until(() => b.home.run("doctor"), ({ code, text }) => code !== 0 && cause.test(text));
    await b.says("gave up leadership");
    await heal(b);
    await b.becomes("leader");
    assert.equal((await a.status()).command?.kind, "cooling-down");
  });

  await fullStep(test, "the last master does not wait for the end of its cool-down", async () => {
    await heal(a);
    await b.process.stop();
    await a.becomes("leader");
    await a.says("no better master can lead");
  });
});

fullTest(
  "a maintenance leaves a starting leader alone if the standby has just failed",
  async () => {
    await using running = await cluster({ readyTimeout: "1 h" });
    const { masters: [a, b], bothQueued } = running;
    await b.configure(`masterd.jobmanager.command: "false"
masterd.jobmanager.restart-delay: 20 ms
masterd.jobmanager.restart-delay-max: 200 ms
masterd.jobmanager.cool-down: 1 h
masterd.jobmanager.ready: "exec: false"`);
    await sicken(a);
    b.start();
    await b.says(KEEPING);
    a.start();
    await b.says("gave up leadership");
    const { node } = await until(() => a.status(), ({ command }) => command?.kind === "running");
    await bothQueued();
    const enter = (...options: string[]) =>
      a.home.run("maintenance", "on", `${node.host}:${node.webuiPort}`, ...options);
    const { code, text } = await enter("--timeout", "10");
    assert.equal(code, 1, text);
    assert.match(
      text,
      /waiting for the start on .*Maintenance of .* is refused: .* gave up leadership/s,
    );
    assert.doesNotMatch(text, /switching over/);
    await heal(a);
    await a.becomes("leader");
    assert.equal((await enter()).code, 1);
    assert.equal((await b.status()).command?.kind, "cooling-down");
  },
);

fullTest("an operator sees a master whose start hangs, and can leave it", async () => {
  await using running = await cluster({ readyTimeout: "1 h" });
  const { masters: [a, b], bothQueued } = running;
  const elected = () =>
    until(() => a.home.run("status"), ({ text }) => /:\d+ +elected /.test(text));
  await sicken(a);
  a.start();
  await elected();
  const { node } = await a.status();
  for (const command of [["switchover"], ["maintenance", "on", `${node.host}:${node.webuiPort}`]]) {
    b.start();
    await bothQueued();
    const { code, text } = await a.home.run(...command);
    assert.equal(code, 0, text);
    await b.becomes("leader");
    await b.process.stop();
    if (command[0] === "switchover") await elected();
  }
});
