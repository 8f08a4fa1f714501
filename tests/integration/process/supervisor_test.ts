import assert from "node:assert/strict";
import { until } from "../../support/until.ts";
import { CommandStartError } from "../../../src/supervisor/command_state.ts";
import { FakeRunContext } from "../../support/fakes/guard.ts";
import { alive } from "../../support/process_tree.ts";
import { SupervisedHost } from "./supervised_host.ts";

const LIMIT = { signal: new AbortController().signal };

/** Prints its PID and never exits. */
const SERVE = 'echo "self=$$"; while :; do sleep 1000; done';
/** Prints its PID and ignores SIGTERM. */
const STUBBORN = `trap "" TERM; ${SERVE}`;
/** Leaves a process in a different session that ignores SIGTERM. */
const FORKS_AWAY =
  'setsid sh -c "trap \\"\\" TERM; echo away=\\$\\$; while :; do sleep 1000; done" &' +
  SERVE;

Deno.test("start() runs the command with its environment, and stop() stops it", async () => {
  await using host = await SupervisedHost.start({
    command: 'echo "epoch=$MASTERD_EPOCH"; exec sleep 1000',
  });
  const running = await host.supervisor.start(new FakeRunContext(), LIMIT);
  assert.deepEqual(await host.numbers("epoch"), [7]);
  assert.deepEqual(await alive([running.pid]), [running.pid]);
  const end = await running.stop();
  assert.deepEqual(end, {
    cause: "stop",
    code: null,
    signal: "SIGTERM",
    leftovers: 0,
    isGone: true,
  });
  assert.deepEqual(await alive([running.pid]), []);
});

Deno.test("stop() of a command that ignores SIGTERM resolves only when all its processes are dead (T17)", async () => {
  await using host = await SupervisedHost.start({ command: STUBBORN, stopGraceMs: 300 });
  const running = await host.supervisor.start(new FakeRunContext(), LIMIT);
  const [self] = await host.numbers("self");
  const end = await running.stop();
  assert.deepEqual(await alive([self!]), []);
  assert.deepEqual(await host.marked(), []);
  assert.deepEqual([end.cause, end.signal], ["stop", "SIGKILL"]);
});

Deno.test("stop() also kills processes that left the process group (T16)", async () => {
  await using host = await SupervisedHost.start({ command: FORKS_AWAY });
  const running = await host.supervisor.start(new FakeRunContext(), LIMIT);
  const pids = await host.numbers("self", "away");
  const end = await running.stop();
  assert.deepEqual(await alive(pids), []);
  assert.deepEqual(await host.marked(), []);
  assert.equal(end.isGone, true);
});

Deno.test("stop() stops a command with excessive output", async () => {
  await using host = await SupervisedHost.start({ command: "exec yes flood" });
  const running = await host.supervisor.start(new FakeRunContext(), LIMIT);
  await until(() => Deno.stat(`${host.logFile}.1`), ({ size }) => size > 0);
  assert.equal((await running.stop()).signal, "SIGTERM");
  // The guard may still be writing its queue, and a rotation renames files between the two calls.
  const sizes = await until(
    () =>
      Array.from(
        Deno.readDirSync(host.directory),
        ({ name }) => Deno.statSync(`${host.directory}/${name}`).size,
      ),
    ({ length }) => length > 0,
  );
  assert.ok(Math.max(...sizes) < 1_000_000);
});

Deno.test("the log has the last output of a command when its supervisor is closed", async () => {
  await using host = await SupervisedHost.start({
    command: `trap "seq 500000; echo done; exit" TERM; ${SERVE}`,
  });
  await host.supervisor.start(new FakeRunContext(), LIMIT);
  await host.numbers("self");
  await host.supervisor[Symbol.asyncDispose]();
  assert.equal((await Deno.readTextFile(host.logFile)).slice(-5), "done\n");
});

Deno.test("ended resolves with the exit code of a command that exits immediately", async () => {
  await using host = await SupervisedHost.start({ command: "exit 3" });
  const running = await host.supervisor.start(new FakeRunContext(), LIMIT);
  const { cause, code } = await running.ended;
  assert.deepEqual([cause, code], ["exit", 3]);
});

Deno.test("start() reports why a program cannot run, and that a retry is useless", async () => {
  for (const program of ["/no/such/program", "no-such-program", "/etc/passwd"]) {
    await using host = await SupervisedHost.start({ command: [program] });
    const error = await host.supervisor.start(new FakeRunContext(), LIMIT).catch((error) => error);
    assert.ok(error instanceof CommandStartError);
    assert.match(error.message, new RegExp(`Cannot run ${program}`));
    assert.deepEqual([error.isPermanent, error.problem], [true, "command"]);
  }
});

Deno.test("a command killed by hand is reported as ended (T33)", async () => {
  await using host = await SupervisedHost.start({ command: SERVE });
  const running = await host.supervisor.start(new FakeRunContext(), LIMIT);
  Deno.kill(running.pid, "SIGKILL");
  const { cause, signal } = await running.ended;
  assert.deepEqual([cause, signal], ["exit", "SIGKILL"]);
  assert.deepEqual(await host.marked(), []);
  // A PID can be reused as soon as its process has exited.
  running.signal("SIGHUP");
  assert.equal((await running.stop()).cause, "exit");
});

Deno.test("signal() reaches the command", async () => {
  await using host = await SupervisedHost.start({
    command: 'trap "echo hup=1" HUP; echo ready=1; while :; do sleep 0.02; done',
  });
  const running = await host.supervisor.start(new FakeRunContext(), LIMIT);
  await host.numbers("ready");
  running.signal("SIGHUP");
  await host.numbers("hup");
});

Deno.test("a renewed deadline keeps the command running", async () => {
  await using host = await SupervisedHost.start({ command: SERVE, stopGraceMs: 0 });
  const first = performance.now() + 5000;
  const term = new FakeRunContext(first);
  const running = await host.supervisor.start(term, LIMIT);
  term.renew(Infinity);
  await until(() => performance.now(), (now) => now > first + 200);
  assert.deepEqual(await alive([running.pid]), [running.pid]);
});

Deno.test("a command whose guard is killed is dead before it is reported as ended (T20)", async () => {
  await using host = await SupervisedHost.start({ command: FORKS_AWAY });
  const running = await host.supervisor.start(new FakeRunContext(), LIMIT);
  const pids = await host.numbers("self", "away");
  Deno.kill(host.guardPids[0]!, "SIGKILL");
  const end = await running.ended;
  assert.deepEqual(await alive(pids), []);
  assert.deepEqual(await host.marked(), []);
  assert.deepEqual([end.cause, end.isGone], ["guard-died", true]);
});

Deno.test("stop() kills the command even if the guard is frozen", async () => {
  await using host = await SupervisedHost.start({
    command: FORKS_AWAY,
    limits: { answerMs: 1000 },
  });
  const running = await host.supervisor.start(new FakeRunContext(), LIMIT);
  const pids = await host.numbers("self", "away");
  Deno.kill(host.guardPids[0]!, "SIGSTOP");
  const end = await running.stop(100);
  assert.deepEqual(await alive(pids), []);
  assert.deepEqual(await host.marked(), []);
  assert.deepEqual([end.cause, end.isGone], ["guard-frozen", true]);
  assert.deepEqual(await alive([host.guardPids[0]!]), []);
});

Deno.test("a frozen guard is detected and replaced", async () => {
  await using host = await SupervisedHost.start({
    command: SERVE,
    limits: { answerMs: 500, checkIntervalMs: 50 },
  });
  const running = await host.supervisor.start(new FakeRunContext(), LIMIT);
  const [self] = await host.numbers("self");
  Deno.kill(host.guardPids[0]!, "SIGSTOP");
  assert.equal((await running.ended).cause, "guard-frozen");
  assert.deepEqual(await alive([self!]), []);
  await host.supervisor.start(new FakeRunContext(), LIMIT);
});

Deno.test("the supervisor leaves no process behind when it is closed", async () => {
  const host = await SupervisedHost.start({ command: FORKS_AWAY });
  await host.supervisor.start(new FakeRunContext(), LIMIT);
  const pids = await host.numbers("self", "away");
  await host.supervisor[Symbol.asyncDispose]();
  assert.deepEqual(await alive([...pids, ...host.guardPids]), []);
  await host[Symbol.asyncDispose]();
});
