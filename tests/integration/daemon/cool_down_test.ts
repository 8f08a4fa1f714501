import assert from "node:assert/strict";
import { until } from "../../support/until.ts";
import { type TestMaster, twoMasters } from "../../support/daemons/two_masters.ts";

const KEEPING = "no standby is better";

/** The command of a master fails its checks while the master is sick. No cool-down ends by itself. */
async function cluster() {
  const cluster = await twoMasters();
  for (const master of cluster.masters) {
    await master.configure(`masterd.jobmanager.command: sleep 1000
masterd.jobmanager.ready: "exec: test ! -e sick"
masterd.jobmanager.ready-timeout: 1 s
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

  await test.step("the command stays on one host while it fails on all", async () => {
    b.start();
    await bothQueued();
    await sicken(a);
    await b.becomes("leader");
    await sicken(b);
    await until(() => b.status(), ({ command }) => Number(command?.restarts) >= 2);
    const { code, text } = await b.home.run("doctor");
    assert.notEqual(code, 0);
    assert.match(text, /command fails on \S+ \(restarted \d+ times: it was not ready within/);
    assert.equal((await a.status()).command?.kind, "cooling-down");
    assert.doesNotMatch(b.process.text, /gave up/);
  });

  await test.step("the last master does not wait for the end of its cool-down", async () => {
    await heal(a);
    await b.process.stop();
    await a.becomes("leader");
    await a.says("no better master can lead");
  });
});
