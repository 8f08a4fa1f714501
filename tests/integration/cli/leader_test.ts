import assert from "node:assert/strict";
import { until } from "../../support/until.ts";
import { quickCluster } from "./quick_cluster.ts";
import { runStatus } from "../../support/daemons/status.ts";

Deno.test("masterd leader", async (test) => {
  await using cluster = await quickCluster();
  const [first, second] = cluster.names.map((name) => `http://${name}`);

  await test.step("--exec exits with 1 if its program does not exist, and rejects invalid arguments", async () => {
    const missing = await cluster.home.run("leader", "--exec", "/nowhere/program");
    assert.equal(missing.code, 1);
    assert.match(missing.text, /^masterd: Cannot start \/nowhere\/program: /m);
    assert.equal((await cluster.home.run("leader", "--exec")).code, 64);
    assert.equal((await cluster.home.run("leader", "--exec-timeout", "1")).code, 64);
    const nobody = await cluster.home.run("leader", "--watch", "--wait", "0.1");
    assert.deepEqual([nobody.code, nobody.text], [1, "masterd: No leader is known"]);
  });

  await test.step("--watch prints each change of the leader, with --json as JSON documents", async () => {
    const watch = cluster.home.start("leader", "--watch");
    await watch.waitForLine((line) => line === "none");
    await cluster.start();
    await watch.waitForLine((line) => line === first);
    const documents = cluster.home.start("leader", "--watch", "--json", "--wait", "30");
    await documents.waitForLine((line) => line.includes(first!));
    assert.equal((await cluster.home.run("switchover")).code, 0);
    await watch.waitForLine((line) => line === second);
    await documents.waitForLine((line) => line.includes(second!));
    const shown = watch.lines.map(({ text }) => text).filter((line) => line !== "none");
    assert.deepEqual(shown, [first, second]);
    const [led] = documents.lines.map(({ text }) => JSON.parse(text));
    assert.deepEqual(
      [led.address, led.host, led.webuiPort],
      [first, "localhost", cluster.ports[0]],
    );
    watch.signal("SIGINT");
    assert.equal((await watch.ends()).code, 130);
  });

  await test.step("--exec runs a command for each change and describes the leader in its environment", async () => {
    const log = `${cluster.home.homeDir}/changes`;
    const script = `echo "$MASTERD_LEADER_ADDRESS $MASTERD_EPOCH" >>"$0"`;
    const hook = cluster.home.start("leader", "--wait", "30", "--exec", "sh", "-c", script, log);
    const changes = async () => (await Deno.readTextFile(log)).trim().split("\n");
    await until(changes, ([line]) => line?.startsWith(`${second} `) ?? false);
    assert.equal((await runStatus(cluster, "--wait", "60")).code, 0);
    assert.equal((await cluster.home.run("switchover")).code, 0);
    const lines = await until(changes, (lines) => lines.at(-1)!.startsWith(`${first} `));
    assert.match(lines.at(-1)!, / \d+$/);
    hook.signal("SIGTERM");
    assert.equal((await hook.ends()).code, 143);
    assert.deepEqual(hook.lines, []);
  });
});
