import assert from "node:assert/strict";
import { EmbeddedServer } from "../../support/embedded_server.ts";
import { freePorts } from "../../support/ports.ts";
import { until } from "../../support/until.ts";
import { isAlive } from "../../support/process_tree.ts";
import { MasterdHome } from "../../support/daemons/masterd_home.ts";

const PROGRAM = `echo "$MASTERD_ROLE $$" >$MASTERD_WEBUI_PORT
while IFS= read -r line && [ -n "$line" ]; do export "$line"; done
exec 9>lock; flock -n 9 || touch overlap
test -r "$MASTERD_STATE_TOKEN_FILE" && echo "$MASTERD_ROLE $$" >$MASTERD_WEBUI_PORT
exec sleep 1000`;

Deno.test("hot standbys are activated one at a time", async (test) => {
  await using server = await EmbeddedServer.start();
  const [one, two] = freePorts(2) as [number, number];
  await using home = await MasterdHome.create({
    "conf/flink-conf.yaml": `high-availability: zookeeper
high-availability.zookeeper.quorum: ${server.address}
high-availability.zookeeper.client.session-timeout: 10 s
high-availability.storageDir: state
masterd.jobmanager.command: sh program.sh
masterd.jobmanager.standby: hot
masterd.jobmanager.restart-delay: 10 ms
`,
    "program.sh": PROGRAM,
    "conf/masters": `localhost:${one}\nlocalhost:${two}\n`,
  });
  const pidOf = async (port: number, role: string, other?: number): Promise<number> => {
    const read = async () => (await Deno.readTextFile(`${home.homeDir}/${port}`)).split(" ");
    return Number((await until(read, ([now, pid]) => now === role && Number(pid) !== other))[1]);
  };
  const first = home.start("jobmanager", "--webui-port", `${one}`);
  await pidOf(one, "leader");
  const second = home.start("jobmanager", "--webui-port", `${two}`);

  await test.step("a command that exits is restarted in the role of its master", async () => {
    for (const [port, role] of [[one, "leader"], [two, "standby"]] as const) {
      const pid = await pidOf(port, role);
      Deno.kill(pid, "SIGKILL");
      assert.ok(await isAlive(await pidOf(port, role, pid)));
    }
  });

  await test.step("the lease ends the command of a frozen leader, which returns with a new standby", async () => {
    const [leader, standby] = [await pidOf(one, "leader"), await pidOf(two, "standby")];
    first.signal("SIGSTOP");
    assert.equal(await pidOf(two, "leader"), standby);
    assert.ok(!await isAlive(leader));
    first.signal("SIGCONT");
    assert.notEqual(await pidOf(one, "standby"), leader);
  });

  await test.step("after kill -9, the waiting process takes over", async () => {
    const standby = await pidOf(one, "standby");
    second.signal("SIGKILL");
    assert.equal(await pidOf(one, "leader"), standby);
  });

  await test.step("a master that stops also stops its standby", async () => {
    const restarted = home.start("jobmanager", "--webui-port", `${two}`);
    const standby = await pidOf(two, "standby");
    assert.equal((await restarted.stop()).code, 0);
    assert.ok(!await isAlive(standby));
  });

  assert.equal((await first.stop()).code, 0);
  assert.ok(!(await home.leftovers()).includes("overlap"));
});
