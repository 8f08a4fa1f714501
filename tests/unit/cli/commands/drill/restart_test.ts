import assert from "node:assert/strict";
import { restartByScript } from "../../../../../src/cli/commands/drill/restart.ts";
import { TestDirectory } from "../../../../support/test_directory.ts";

const LEADER = { name: "a:8081", host: "a", port: 8081, pid: 4711, leaderSessionId: "" };

/** An installation whose jobmanager.sh records its arguments; returns them and the errors. */
async function restarting({ pidFile, exitCode = 0 }: { pidFile: string; exitCode?: number }) {
  await using home = await TestDirectory.create();
  const script = `#!/bin/sh\necho "$@" >'${home.path("args")}'\nexit ${exitCode}\n`;
  await home.write("bin/jobmanager.sh", script, { mode: 0o755 });
  await home.write("run/masterd-u-0-standalonesession.pid", pidFile);
  const failures: string[] = [];
  await restartByScript(LEADER, {
    programDir: home.path(),
    pidDir: home.path("run"),
    args: ["-D", "rest.port=1"],
    onFailure: (message) => void failures.push(message),
  });
  return { said: await home.read("args").catch(() => undefined), failures };
}

Deno.test("restartByScript() restarts a master that was started by the scripts", async () => {
  const { said, failures } = await restarting({ pidFile: "1\t2\tx\ty\n4711\t99\ta-8081\ta\n" });
  assert.deepEqual([said, failures], ["start a 8081 -D rest.port=1\n", []]);
});

Deno.test("restartByScript() leaves other masters to their service manager", async () => {
  assert.deepEqual(await restarting({ pidFile: "47110\t99\ta-8081\ta\n" }), {
    said: undefined,
    failures: [],
  });
});

Deno.test("restartByScript() reports a failed start", async () => {
  const { failures } = await restarting({ pidFile: "4711\t99\ta-8081\ta\n", exitCode: 1 });
  assert.match(failures.join(), /jobmanager\.sh exited with code 1$/);
});
