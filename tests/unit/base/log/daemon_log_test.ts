import assert from "node:assert/strict";
import { runTogether } from "../../../../src/base/async/run_together.ts";
import { DaemonLog } from "../../../../src/base/log/daemon_log.ts";
import { until } from "../../../support/until.ts";

async function openLog() {
  const root = await Deno.makeTempDir();
  const path = `${root}/log/file`;
  const log = new DaemonLog(path);
  log.write("before");
  return {
    root,
    path,
    log,
    async [Symbol.asyncDispose]() {
      log[Symbol.dispose]();
      await Deno.remove(root, { recursive: true });
    },
  };
}

Deno.test("DaemonLog writes the next line to its path, whatever was done to the file", async () => {
  await using opened = await openLog();
  const { root, path, log } = opened;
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
    assert.equal(await Deno.readTextFile(path), "after", `${change}`);
  }
  assert.equal(await Deno.readTextFile(`${root}/renamed`), "before");
});

Deno.test("DaemonLog frees the space of a deleted file while nothing is logged", async () => {
  await using opened = await openLog();
  using inherited = await Deno.open(opened.path);
  await Deno.remove(opened.path);
  await runTogether([
    (signal) => opened.log.follow(signal, 5),
    async () => void await until(() => inherited.stat(), ({ size }) => size === 0),
  ], new AbortController().signal);
});
