import assert from "node:assert/strict";
import { ExecCommand } from "../../../../../src/cli/commands/leader/exec_command.ts";
import { LocalFileError } from "../../../../../src/cli/errors.ts";
import { until } from "../../../../support/until.ts";
import { published } from "../../../../support/examples/snapshots.ts";
import { TestDirectory } from "../../../../support/test_directory.ts";

/** An ExecCommand that runs a shell script, and the directory where the script writes. */
class Running implements AsyncDisposable {
  readonly failures: string[] = [];
  readonly execCommand: ExecCommand;
  readonly #stop = new AbortController();
  readonly #run: Promise<void>;

  constructor(readonly directory: TestDirectory, script: string, timeoutMs = 60_000) {
    this.execCommand = new ExecCommand({
      argv: ["sh", "-c", `cd "${directory.path()}" && ${script}`],
      timeoutMs,
      onFailure: (message) => void this.failures.push(message),
    });
    this.#run = this.execCommand.run(this.#stop.signal);
  }

  static async start(script: string, timeoutMs?: number): Promise<Running> {
    return new Running(await TestDirectory.create(), script, timeoutMs);
  }

  lines(name = "log"): Promise<string[]> {
    return this.directory.read(name).then((text) => text.trim().split("\n"));
  }

  async stop(): Promise<void> {
    this.#stop.abort();
    await this.#run;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
    await this.directory[Symbol.asyncDispose]();
  }
}

Deno.test("ExecCommand passes the leader, or none, to its command", async () => {
  const variables = "$MASTERD_LEADER_ADDRESS $MASTERD_LEADER_SESSION_ID $MASTERD_LEADER_HOST " +
    "$MASTERD_EPOCH $MASTERD_WEBUI_PORT $MASTERD_RPC_PORT";
  await using running = await Running.start(`echo "<${variables}>" >>log`);
  running.execCommand.changed(undefined);
  await until(() => running.lines(), (lines) => lines.length === 1);
  running.execCommand.changed(published("a:8081"));
  const [none, leader] = await until(() => running.lines(), (lines) => lines.length === 2);
  assert.equal(none, "<     >");
  assert.match(leader!, /^<http:\/\/a:8081 [0-9a-f-]{36} a 7 8081 50000>$/);
});

Deno.test("ExecCommand runs one command at a time, and skips to the latest change", async () => {
  const wait = "while [ ! -e go ]; do sleep 0.02; done";
  await using running = await Running.start(`echo "$MASTERD_EPOCH" >>log && ${wait}`);
  running.execCommand.changed(published("a:8081", 1n));
  await until(() => running.lines(), (lines) => lines.length === 1);
  for (const epoch of [2n, 3n, 4n]) running.execCommand.changed(published("a:8081", epoch));
  await running.directory.write("go", "");
  await until(() => running.lines(), (lines) => lines.length === 2);
  assert.deepEqual(await running.lines(), ["1", "4"]);
});

Deno.test("ExecCommand reports a failed run, and continues", async () => {
  await using running = await Running.start('[ -n "$MASTERD_EPOCH" ] || exit 3; echo >log');
  running.execCommand.changed(undefined);
  await until(() => running.failures, ({ length }) => length === 1);
  assert.deepEqual(running.failures, ["sh exited with code 3"]);
  running.execCommand.changed(published("a:8081"));
  await until(() => running.lines(), () => true);
});

Deno.test("ExecCommand kills a run that takes too long, or is in progress when it stops", async () => {
  const note =
    "trap 'echo stopped >>log; exit' TERM; echo >>started; while true; do sleep 0.02; done";
  await using running = await Running.start(note, 200);
  running.execCommand.changed(published("a:8081"));
  await until(() => running.failures, ({ length }) => length === 1);
  assert.match(
    running.failures[0]!,
    /^sh for http:\/\/a:8081 took longer than 200 ms and was stopped$/,
  );
  assert.deepEqual(await running.lines(), ["stopped"]);

  await using last = await Running.start(note);
  last.execCommand.changed(published("a:8081"));
  await until(() => last.lines("started"), () => true);
  await last.stop();
  assert.deepEqual([await last.lines(), last.failures], [["stopped"], []]);
});

Deno.test("ExecCommand fails if its program does not exist", async () => {
  const execCommand = new ExecCommand({
    argv: ["/nowhere/x"],
    timeoutMs: 1000,
    onFailure: () => {},
  });
  execCommand.changed(undefined);
  await assert.rejects(execCommand.run(new AbortController().signal), LocalFileError);
});
