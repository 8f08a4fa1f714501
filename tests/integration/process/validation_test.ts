import assert from "node:assert/strict";
import { LatestValue } from "../../../src/base/async/latest_value.ts";
import { runTogether } from "../../../src/base/async/run_together.ts";
import { SILENT_LOGGER } from "../../../src/base/log/logger.ts";
import { Validation, type ValidationOptions } from "../../../src/master/program/validation.ts";
import { readProcess } from "../../../src/os/processes.ts";
import type { CommandState } from "../../../src/supervisor/command_state.ts";
import { MasterdHome } from "../../support/daemons/masterd_home.ts";
import { testTimeout } from "../../support/test_timeout.ts";
import { until } from "../../support/until.ts";
import { findUser } from "../../../src/supervisor/launch/command_user.ts";

function open(
  script: string,
  options: Partial<ValidationOptions> & { timeoutMs?: number } = {},
): Validation {
  return new Validation({
    script: () => ({ argv: ["sh", "-c", script], timeoutMs: options.timeoutMs ?? 600_000 }),
    confinement: {},
    environment: {},
    command: new LatestValue<CommandState>({ kind: "idle" }),
    filesChecksum: () => Promise.resolve(""),
    intervalMs: 20,
    logger: SILENT_LOGGER,
    ...options,
  });
}

function whileWatching(validation: Validation, test: () => Promise<void>): Promise<void> {
  return runTogether([(signal) => validation.watch(signal), test], testTimeout());
}

Deno.test("Validation confines the script, and keeps its last lines printable", async () => {
  const validation = open('seq 50000; printf "\\a[$SECRET]" >&2; exit 2', {
    environment: { SECRET: "x" },
    confinement: { withheld: ["SECRET"] },
  });
  const { problem, output } = (await validation.test(testTimeout()))!;
  assert.deepEqual(
    [problem, output.length, ...output.slice(-2)],
    ["its exit code is 2", 10, "50000", "?[]"],
  );
});

Deno.test("Validation runs as the user of the command", { ignore: Deno.uid() !== 0 }, async () => {
  const validation = open("id -un; false", { confinement: { user: await findUser("nobody") } });
  assert.deepEqual((await validation.test(testTimeout()))!.output, ["nobody"]);
});

Deno.test("Validation fails after its timeout", async () => {
  const failure = await open("sleep 1000", { timeoutMs: 100 }).test(testTimeout());
  assert.match(failure!.problem, /100 ms/);
});

Deno.test("Validation runs again only after a change, or while it fails", async () => {
  await using home = await MasterdHome.create({});
  const { homeDir } = home;
  let [checksum, rounds] = ["first", 0];
  const validation = open(`cd '${homeDir}'; printf x >>runs; test ! -e bad`, {
    filesChecksum() {
      rounds++;
      return Promise.resolve(checksum);
    },
  });
  await whileWatching(validation, async () => {
    await until(() => rounds, (count) => count > 3);
    assert.equal(await Deno.readTextFile(`${homeDir}/runs`), "x");
    await Deno.writeTextFile(`${homeDir}/bad`, "");
    checksum = "second";
    await until(() => validation.failure, Boolean);
    await Deno.remove(`${homeDir}/bad`);
    await until(() => validation.failure, (failure) => failure === undefined);
  });
});

Deno.test("Validation gives way to a start of the program, and runs afterwards", async () => {
  await using home = await MasterdHome.create({});
  const file = `${home.homeDir}/pid`;
  const command = new LatestValue<CommandState>({ kind: "idle" });
  const validation = open(`test ! -e '${file}' && echo $$ >'${file}' && exec sleep 1000`, {
    command,
  });
  await whileWatching(validation, async () => {
    const pid = Number(await until(() => Deno.readTextFile(file), Boolean));
    command.set({ kind: "starting", restarts: 0, lastEnd: undefined });
    await until(() => readProcess(pid), (process) => process === undefined);
    command.set({ kind: "idle" });
    assert.equal((await until(() => validation.failure, Boolean))!.problem, "its exit code is 1");
  });
});
