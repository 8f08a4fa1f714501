import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { firstOrAll, shortOrFull } from "../support/full_run.ts";
import { until } from "../support/until.ts";
import { crash, Installation } from "./installation.ts";
import { loginEnvironment } from "../support/login_shell.ts";
import { isAlive } from "../support/process_tree.ts";

for (const end of firstOrAll(1, ["taskmanager.sh stop", "the next start after a crash"])) {
  Deno.test(`${end} deletes the ready file of an interrupted start`, async () => {
    await using installation = await Installation.create();
    const script = startedInBackground(installation, { FAKE_DAEMON: "never-ready" });
    const environment = await until(
      () => installation.noted("environment"),
      (lines) => lines.some((line) => line.startsWith("MASTERD_READY_FILE=")),
    );
    script.kill("SIGTERM");
    await script.status;
    await script.stdout.cancel();
    const variable = environment.find((line) => line.startsWith("MASTERD_READY_FILE="))!;
    await writeFile(variable.slice(variable.indexOf("=") + 1), "now\n");
    await writeFile(`${variable.slice(variable.indexOf("=") + 1)}.half-written`, "");
    if (end.startsWith("the next")) {
      const [worker] = await installation.instances("taskexecutor");
      await crash(worker!.pid);
      await installation.run("taskmanager.sh", ["start"]);
    }
    await installation.run("taskmanager.sh", ["stop"]);
    assert.deepEqual(await installation.files(installation.path("run")), []);
  });
}

Deno.test("taskmanager.sh stop finds the daemon of a start that was killed", async () => {
  await using installation = await Installation.create();
  for (let round = 0; round < shortOrFull(1, 5); round++) {
    const script = startedInBackground(installation);
    const reader = script.stdout.getReader();
    await reader.read();
    script.kill("SIGKILL");
    await script.status;
    await reader.cancel();
    await installation.run("taskmanager.sh", ["stop-all"]);
    for (const line of await installation.noted("daemons")) {
      assert.ok(!await isAlive(parseInt(line)));
    }
  }
  assert.deepEqual(await installation.files(installation.path("run")), []);
});

function startedInBackground(installation: Installation, environment?: Record<string, string>) {
  return new Deno.Command(installation.path("bin", "taskmanager.sh"), {
    args: ["start"],
    clearEnv: true,
    env: loginEnvironment(environment),
    stdout: "piped",
  }).spawn();
}
