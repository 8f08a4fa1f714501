import assert from "node:assert/strict";
import { StateCluster } from "./state_cluster.ts";

const COMMAND = `cp data seen
trap 'echo ended >data; exit' TERM
echo running >data
while :; do sleep 1 & wait; done
`;

Deno.test("files are saved after the command has stopped, and restored before it starts", async () => {
  const conf = "masterd.jobmanager.command: sh command\nmasterd.jobmanager.files: data\n";
  await using cluster = await StateCluster.create(conf, { "command": COMMAND, "conf/workers": "" });
  const { home, ports: [port] } = cluster;
  const untilSaved = () =>
    cluster.untilStatus(port, ({ state }) => state?.files?.bytes === "running\n".length);
  const first = cluster.master(port);
  await untilSaved();
  assert.match((await home.run("status")).text, /1 file \(8 B\) saved \d+\.\d s ago/);
  assert.equal((await (await cluster.caller(port)).call("DELETE", "/masterd.files")).status, 400);
  await Deno.truncate(`${home.homeDir}/data`, 65 * 2 ** 20);
  const { state } = await cluster.untilStatus(port, ({ state }) => state?.kind === "degraded");
  assert.match(state!.lastError!, /^Cannot save the files: /);
  await first.stop();

  await Deno.remove(`${home.homeDir}/data`);
  cluster.master(port);
  await untilSaved();
  assert.equal(await Deno.readTextFile(`${home.homeDir}/seen`), "ended\n");
});
