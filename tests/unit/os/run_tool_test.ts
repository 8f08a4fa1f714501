import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { runTool, toolOutput } from "../../../src/os/run_tool.ts";
import { TestDirectory } from "../../support/test_directory.ts";
import { TEST_TIMEOUT_MS } from "../../support/test_timeout.ts";
import { until } from "../../support/until.ts";

const LIMIT = { timeoutMs: TEST_TIMEOUT_MS };

Deno.test("runTool() starts programs and scripts in /, without systemd's socket", async () => {
  const options = { ...LIMIT, env: { NOTIFY_SOCKET: "socket", OTHER: "kept" } };
  for (const shell of ["sh", "bash"]) {
    const argv = [shell, "-c", 'echo "$(pwd -P) ${NOTIFY_SOCKET-unset} $OTHER $0$1"', "a  ", "$b"];
    assert.equal(await toolOutput(argv, options), "/ unset kept a  $b\n");
  }
});

Deno.test("runTool() enters a given directory, and runs nothing if it cannot", async () => {
  await using directory = await TestDirectory.create({ "it's $a/file": "text" });
  const cwd = directory.path("it's $a");
  assert.equal(await toolOutput(["cat", "file"], { ...LIMIT, cwd }), "text");
  assert.equal(await toolOutput(["pwd"], { ...LIMIT, cwd: "." }), `${Deno.cwd()}\n`);
  const { success, stdout } = await runTool(["pwd"], { ...LIMIT, cwd: `${cwd}/missing` });
  assert.deepEqual([success, stdout], [false, ""]);
});

Deno.test("runTool() passes input, even if it is not read, and returns bytes", async () => {
  const input = "x".repeat(200_000);
  assert.equal(await toolOutput(["cat"], { ...LIMIT, input }), input);
  const { stdoutBytes } = await runTool(["printf", "\\377"], { ...LIMIT, input });
  assert.deepEqual([...stdoutBytes], [255]);
});

Deno.test("toolOutput() throws the first line of the errors, or else the exit code", async () => {
  const failing = ["sh", "-c", "printf 'one\\ntwo' >&2; exit 3"];
  await assert.rejects(toolOutput(failing, LIMIT), { message: "one" });
  await assert.rejects(toolOutput(["false"], LIMIT), { message: "false failed with exit code 1" });
  await assert.rejects(toolOutput(["/no/such/tool"], LIMIT), /\/no\/such\/tool/);
});

Deno.test("runTool() kills a program after its timeout", async () => {
  await assert.rejects(runTool(["sleep", "infinity"], { timeoutMs: 10, waitsForEnd: true }), {
    name: "TimeoutError",
    message: "sleep took longer than 10 ms",
  });
});

Deno.test("runTool() kills a program that ignores SIGTERM when the signal aborts", async () => {
  await using directory = await TestDirectory.create();
  const stop = new AbortController();
  const argv = [
    "sh",
    "-c",
    'trap "" TERM; echo $$ >"$0"; exec sleep infinity',
    directory.path("pid"),
  ];
  const running = runTool(argv, { timeoutMs: Infinity, signal: stop.signal });
  const pid = Number(await until(() => directory.read("pid"), Boolean));
  stop.abort(new Error("stopped"));
  await assert.rejects(running, { message: "stopped" });
  await until(() => existsSync(`/proc/${pid}`), (exists) => !exists);
});
