import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { TestProcess } from "../../support/process.ts";
import { until } from "../../support/until.ts";
import { killWorkload } from "../../../src/supervisor/workload/workload.ts";
import { encodeLine } from "../../../src/supervisor/guard/guard_protocol.ts";
import { alive, childrenWithArgument } from "../../support/process_tree.ts";
import { GUARD, TestGuard, type TestGuardOptions } from "./test_guard.ts";
import { asNobody, withoutCgroup } from "../../support/privileges.ts";

const FAMILY = ["top", "group", "session", "forked", "frozen"];
/** Starts processes that leave the process group in every possible way. */
const SPREAD = `
  trap '' TERM HUP
  sleep 1000 & echo group=$!
  setsid sleep 1000 & echo session=$!
  (setsid sh -c 'sleep 1000 & echo forked=$!' &)
  sh -c 'echo frozen=$$; kill -STOP $$' &
  echo top=$$
  while :; do sleep 1; done
`;
const SURROUNDINGS: readonly (readonly [string, TestGuardOptions])[] = [
  ["as this user", {}],
  ["without a cgroup", { prefix: withoutCgroup }],
  ["as nobody", { prefix: asNobody }],
];

for (const [surroundings, options] of SURROUNDINGS) {
  Deno.test(`T20 no process of a command survives its daemon, ${surroundings}`, async () => {
    await using guard = await TestGuard.start(options);
    await guard.run(SPREAD);
    const pids = await guard.pids(...FAMILY);
    assert.deepEqual(await alive(pids), pids);
    await guard.closeInput();
    assert.equal((await guard.ended).code, 0);
    assert.deepEqual(await alive(pids), []);
    assert.deepEqual(await guard.marked(), []);
  });

  Deno.test(`T20 no process of a command survives a killed guard, ${surroundings}`, async () => {
    await using guard = await TestGuard.start(options);
    await guard.run(SPREAD);
    const pids = await guard.pids(...FAMILY);
    guard.signal("SIGKILL");
    await until(() => alive(pids), (left) => left.length === 0);
    await until(() => guard.marked(), (left) => left.length === 0);
  });
}

Deno.test("the kernel kills the command when its guard and the guard's helper are killed", async () => {
  await using guard = await TestGuard.start();
  await guard.run("echo ready=$$; exec sleep 1000");
  const pids = await guard.pids("ready");
  const killers = childrenWithArgument(guard.pid, "masterd-killer");
  assert.equal(killers.length, 1);
  Deno.kill(killers[0]!, "SIGKILL");
  guard.signal("SIGKILL");
  await until(() => alive(pids), (left) => left.length === 0);
  const { cgroup } = await guard.report("ready");
  assert.equal((await killWorkload({ id: guard.id, cgroup })).left, 0);
});

Deno.test("T20 kill -9 of the daemon kills its command, and starts the release", async () => {
  const log = await Deno.makeTempFile({ prefix: "masterd_guard_" });
  await using daemon = TestProcess.start(Deno.execPath(), {
    args: [
      ...[
        "run",
        "--no-check",
        "--allow-run",
        fileURLToPath(new URL("./small_daemon.ts", import.meta.url)),
      ],
      ...[...GUARD, "--session-file=/no/such/file"],
    ],
  });
  await daemon.writeLine(
    encodeLine({
      kind: "run",
      command: ["sh", "-c", SPREAD],
      environment: {},
      logFile: log,
      logMaxBytes: 1000,
      logKept: 1,
      deadline: null,
      stopGraceMs: 0,
    }).trim(),
  );
  const pids = await until(() => readPids(log), (found) => found.length === FAMILY.length);
  daemon.signal("SIGKILL");
  // Without a session, the release does not wait for the kill. release_test.ts checks that order.
  await daemon.waitForLine("no session to release");
  await until(() => alive(pids), (left) => left.length === 0);
  await Deno.remove(log);
});

Deno.test("a guard kills its command when nobody reads its output", async () => {
  await using guard = await TestGuard.start({
    prefix: ["sh", "-c", '"$@" | for _ in 1 2; do read -r line; echo "$line"; done', "sh"],
  });
  await guard.run("echo ready=$$; exec sleep 1000");
  const pids = await guard.pids("ready");
  await guard.report("started");
  await until(
    () => guard.order({ kind: "clock", id: 0 }).then(() => alive(pids), () => alive(pids)),
    (left) => left.length === 0,
  );
});

Deno.test("an idle guard exits with its daemon, and also releases the session", async () => {
  await using guard = await TestGuard.start({ args: ["--session-file=/no/such/file"] });
  await guard.later(0);
  await guard.closeInput();
  assert.equal((await guard.ended).code, 0);
  assert.match(await guard.errors, /no session to release path=\/no\/such\/file/);
});

Deno.test("a guard does not start a command for a dead daemon, even if its input is still open", async () => {
  await using guard = await TestGuard.start({
    // The daemon is the shell; the test keeps the other end of the guard's input open.
    prefix: ["sh", "-c", 'exec 3<&0; "$@" <&3 & wait', "sh"],
    args: ["--session-file=/no/such/file"],
  });
  await guard.later(0);
  guard.signal("SIGKILL");
  await guard.ended;
  await guard.run("echo ready");
  assert.match(await guard.errors, /no session to release path=\/no\/such\/file/);
  assert.ok(guard.reports.every(({ kind }) => kind === "ready" || kind === "clock"));
});

Deno.test("a guard kills its command when the daemon is dead, even if its input is still open", async () => {
  await using guard = await TestGuard.start({
    prefix: ["sh", "-c", 'exec 3<&0; "$@" <&3 & wait', "sh"],
  });
  await guard.run("echo ready=$$; exec sleep 1000");
  const pids = await guard.pids("ready");
  guard.signal("SIGKILL");
  await until(() => alive(pids), (left) => left.length === 0);
});

Deno.test("a guard releases the session of a daemon whose files close long after its death", async () => {
  const path = await Deno.makeTempFile({ prefix: "masterd_guard_" });
  await using guard = await TestGuard.start({
    prefix: ["sh", "-c", `exec 3<&0; "$@" <&3 2>${path}.log & wait`, "sh"],
    args: [`--session-file=${path}`],
  });
  const logged = (text: string) =>
    until(() => Deno.readTextFile(`${path}.log`), (log) => log.includes(text));
  try {
    using lock = await Deno.open(path);
    await lock.lock(true);
    guard.signal("SIGKILL");
    await logged("reason=still-held");
  } finally {
    await guard.closeInput();
  }
  await logged("reason=already-over");
  await guard.errors;
  await Deno.remove(`${path}.log`);
});

Deno.test("a guard whose command exited does not release the session", async () => {
  await using guard = await TestGuard.start({ args: ["--session-file=/no/such/file"] });
  await guard.run("exit 1");
  assert.equal((await guard.ended).code, 0);
  assert.doesNotMatch(await guard.errors, /release/);
});

async function readPids(log: string): Promise<number[]> {
  const text = await Deno.readTextFile(log);
  return [...text.matchAll(/^\w+=(\d+)$/gm)].map(([, pid]) => Number(pid));
}
