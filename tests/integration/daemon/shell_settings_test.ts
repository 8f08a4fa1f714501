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

Deno.test("exported options and functions change none of masterd's shells, and programs get the functions", async () => {
  await using cluster = await stateCluster(
    "masterd.jobmanager.command: bash command\nmasterd.jobmanager.before-start: bash hook\n",
    { command: "note command; sleep 2; touch lasted; exec sleep 1000", hook: "note hook" },
  );
  await Deno.symlink("/bin/bash", cluster.path("sh"));
  const variables = [
    `PATH=${cluster.home.homeDir}:${Deno.env.get("PATH")}`,
    "SHELLOPTS=errexit:noclobber:nounset",
    "CDPATH=/usr",
    // Only in masterd's shells, because the test may start it with a script.
    ...["read", "cd"].map((name) =>
      `BASH_FUNC_${name}%%=() { [[ $0 != masterd-* ]] && builtin ${name} "$@"; }`
    ),
    'BASH_FUNC_note%%=() { echo "$1 $CDPATH$MASTERD_SHELL_SETTINGS" >>notes; }',
    // Together, they exceed the size of one variable.
    ...["a", "b"].map((name) => `BASH_FUNC_${name}%%=() { : ${"x".repeat(70_000)}; }`),
  ];
  const args = ["jobmanager", "--host", "localhost", "--webui-port", `${cluster.ports[0]}`];
  const master = cluster.home.startBy(["env", ...variables], ...args);
  await until(() => Deno.stat(cluster.path("lasted")), Boolean);
  assert.equal(await Deno.readTextFile(cluster.path("notes")), "hook /usr\ncommand /usr\n");
  assert.doesNotMatch(master.text, /helper process has exited/);
  await master.stop();
});
