import assert from "node:assert/strict";
import { stateCluster } from "../../support/daemons/state_api.ts";
import { until } from "../../support/until.ts";

Deno.test("TMOUT ends none of masterd's shells, and the command still gets it", async () => {
  await using cluster = await stateCluster("masterd.jobmanager.command: sh command\n", {
    command: "echo $TMOUT >>starts; sleep 4; touch lasted; exec sleep 1000",
  });
  await Deno.symlink("/bin/bash", cluster.path("sh"));
  const path = `PATH=${cluster.home.homeDir}:${Deno.env.get("PATH")}`;
  const master = cluster.home.startBy(
    ["env", "TMOUT=1", path],
    "jobmanager",
    "--host",
    "localhost",
    "--webui-port",
    `${cluster.ports[0]}`,
  );
  await until(() => Deno.stat(cluster.path("lasted")), Boolean);
  assert.equal(await Deno.readTextFile(cluster.path("starts")), "1\n");
  assert.doesNotMatch(master.text, /helper process has exited/);
  await master.stop();
});
