import assert from "node:assert/strict";
import { DaemonLog } from "../../../../src/os/log/daemon_log.ts";
import { until } from "../../../support/until.ts";
import { TestDirectory } from "../../../support/test_directory.ts";
import { TestProcess } from "../../../support/process.ts";

Deno.test("DaemonLog writes the next line to its path, whatever was done to the file", async () => {
  await using directory = await TestDirectory.create();
  const [root, path] = [directory.path(), directory.path("log", "file")];
  await using log = new DaemonLog(path);
  log.write("before");
  await log.flush();
  const changes = [
    () => Deno.rename(path, `${root}/renamed`),
    () => Deno.remove(path),
    () => Deno.truncate(path),
    () => Deno.remove(path).then(() => Deno.writeTextFile(path, "")),
    () => Deno.rename(`${root}/log`, `${root}/old`),
    () => Deno.remove(`${root}/log`, { recursive: true }),
  ];
  for (const change of changes) {
    await change();
    log.write("after");
    await log.flush();
    assert.equal(await Deno.readTextFile(path), "after", `${change}`);
  }
  assert.equal(await Deno.readTextFile(`${root}/renamed`), "before");
});

Deno.test("DaemonLog frees the space of a deleted standard error, but not of a linked one", async () => {
  await using directory = await TestDirectory.create();
  const program = `import { DaemonLog } from "${
    import.meta.resolve("../../../../src/os/log/daemon_log.ts")
  }";
    await new DaemonLog("log").follow(AbortSignal.timeout(200), 1).catch(() => {});`;
  const script =
    'echo before >log; exec 2>>log 3<log; $2; rm log; "$0" eval --no-config "$1"; cat <&3';
  for (const [before, left] of [["true", ""], ["ln log archive", "before"]]) {
    const args = ["-c", script, Deno.execPath(), program, before!];
    await until(async () => {
      await using shell = TestProcess.start("sh", { args, cwd: directory.path() });
      await shell.ends();
      return shell.text.trim();
    }, (text) => text === left);
  }
});
