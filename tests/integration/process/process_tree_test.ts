import assert from "node:assert/strict";
import { isMark } from "../../../src/supervisor/workload/workload.ts";
import { readLockLimit } from "../../../src/os/processes.ts";
import { until } from "../../support/until.ts";
import { MasterdHome } from "../../support/daemons/masterd_home.ts";
import type { HookCall } from "../../../src/supervisor/command_options.ts";
import { TestProcess } from "../../support/process.ts";
import { alive, withEnvironment } from "../../support/process_tree.ts";
import { TestGuard } from "./test_guard.ts";
import { asNobody, withoutCgroup } from "../../support/privileges.ts";

/** An orphan in its own session, with a process title instead of its environment. */
const TITLED =
  `perl -MPOSIX -e 'fork and exit; setsid; $0 = "worker"; $| = 1; print "child=$$\\n"; sleep 1000'`;
const SAVES =
  `perl -e '$| = 1; $SIG{TERM} = sub { select undef, undef, undef, 0.3; print STDERR "saved\\n"; exit }; print "child=$$\\n"; sleep 1000'`;

Deno.test("a child with its own session and title dies with the daemon or the guard", async () => {
  for (const victim of ["daemon", "guard"]) {
    await using guard = await TestGuard.start({ prefix: asNobody });
    await guard.run(`${TITLED}; exec sleep 1000`);
    const pids = await guard.pids("child");
    if (victim === "guard") guard.signal("SIGKILL");
    else await guard.closeInput();
    await guard.errors;
    assert.deepEqual(await alive(pids), [], victim);
  }
});

Deno.test("a guard restores a mark that was reset, as su does", async () => {
  await using guard = await TestGuard.start({ prefix: withoutCgroup });
  const user = Deno.uid() === 0 ? "setpriv --reuid=65534 --regid=65534 --clear-groups" : "";
  await guard.run(`prlimit --locks=unlimited ${user} ${TITLED}; exec sleep 1000`);
  const pids = await guard.pids("child");
  await until(() => readLockLimit(pids[0]!)!, isMark);
  guard.signal("SIGKILL");
  await guard.errors;
  assert.deepEqual(await alive(pids), []);
});

Deno.test("a guard reports a process that it cannot mark, and kills it nevertheless", async () => {
  await using guard = await TestGuard.start({ prefix: withoutCgroup });
  await guard.run(`prlimit --locks=5 ${TITLED}; exec sleep 1000`);
  const pids = await guard.pids("child");
  if ((await guard.report("ready")).cgroup === undefined) {
    assert.match((await guard.report("untracked")).reason!, /RLIMIT_LOCKS of its process/);
  }
  await guard.order({ kind: "stop", graceMs: 0 });
  assert.equal((await guard.report("ended")).leftovers, 0);
  assert.deepEqual(await alive(pids), []);
});

Deno.test("a guard leaves no zombies of orphans", async () => {
  await using guard = await TestGuard.start();
  await guard.run(`${TITLED}; exec sleep 1000`);
  const [pid] = await guard.pids("child");
  Deno.kill(pid!, "SIGKILL");
  await until(() => Deno.stat(`/proc/${pid}`).catch(() => "gone"), (found) => found === "gone");
});

Deno.test("a program behind a shell gets the stop signal and the time to stop", async () => {
  for (const script of [`${SAVES}; true`, `${SAVES} | cat`, `setsid ${SAVES}; true`]) {
    await using guard = await TestGuard.start();
    await guard.run(script);
    await guard.pids("child");
    await guard.order({ kind: "stop", graceMs: 60_000 });
    assert.equal((await guard.report("ended")).wasKilled, undefined);
    await guard.output(/saved/);
  }
});

Deno.test("a program that moves to the background is killed, with the reason", async () => {
  await using guard = await TestGuard.start({ prefix: asNobody });
  await guard.run("setsid env -i sleep 1000 & echo child=$!");
  assert.match((await guard.report("ended")).error!, /moved to the background/);
  assert.deepEqual(await alive(await guard.pids("child")), []);
});

Deno.test("hooks that hang are killed after their timeouts", async () => {
  await using guard = await TestGuard.start();
  const hook = { argv: ["sleep", "1000"] as const, timeoutMs: 50, environment: {}, cwd: "/" };
  await guard.run("echo started", { beforeStart: hook, afterStop: hook });
  const { error, remains } = await guard.report("not-started");
  assert.match(error, /before-start hook failed: it took longer than 50 ms/);
  assert.match(remains!, /after-stop hook failed: it took longer than 50 ms/);
  await guard.ended;
  assert.deepEqual(await guard.marked(), []);
  assert.deepEqual(await withEnvironment(`MASTERD_WORKLOAD_ID=${guard.id}-after-stop`), []);
});

function shellHook(script: string): HookCall {
  return { argv: ["sh", "-c", script], timeoutMs: 60_000, environment: {}, cwd: "/" };
}

Deno.test("the start of a hook's output is logged, and its end explains a failure", async () => {
  await using guard = await TestGuard.start();
  await guard.run("true", { afterStop: shellHook("seq 1000; echo target is busy >&2; exit 32") });
  assert.match(
    (await guard.report("ended")).remains!,
    /is 32; its output: .* 1000 target is busy⟧$/,
  );
  assert.match(await guard.errors, /hook=after-stop line=200\n.*further lines are left out/);
});

Deno.test("hooks do not wait for a blocked log", async () => {
  // Nobody reads this pipe, and the hooks print more than it holds.
  const script = 'pipe=$(mktemp -u); mkfifo "$pipe"; exec 2<>"$pipe"; rm "$pipe"; exec "$@"';
  await using guard = await TestGuard.start({ prefix: ["sh", "-c", script, "sh"] });
  const hook = shellHook("seq -f %01000g 1000");
  await guard.run("true", { beforeStart: hook, afterStop: hook });
  assert.equal((await guard.report("ended")).remains, undefined);
});

Deno.test("a process whose files in /proc block does not prevent a kill", {
  ignore: !new Deno.Command("unshare", { args: ["--mount", "true"] }).outputSync().success,
}, async () => {
  await using stuck = TestProcess.start("sleep", { args: ["1000"] });
  // A pipe without a writer blocks like the files of a process that waits for a dead file server.
  const script = `set -e; pipe=$(mktemp -u); mkfifo "$pipe"
    for file in environ cmdline stat; do mount --bind "$pipe" /proc/${stuck.pid}/$file; done
    rm "$pipe"; exec "$@"`;
  const prefix = ["unshare", "--mount", "sh", "-c", script, "sh", ...withoutCgroup];
  for (const victim of ["daemon", "guard"]) {
    await using guard = await TestGuard.start({ prefix });
    await guard.run(`${TITLED}; exec sleep 1000`, { afterStop: shellHook("true") });
    const pids = await guard.pids("child");
    if (victim === "guard") guard.signal("SIGKILL");
    else await guard.closeInput();
    await until(() => alive(pids), ({ length }) => length === 0);
    await guard.errors;
  }
});

function run(home: MasterdHome, script: string, prefix = withoutCgroup) {
  const options = ["--zookeeper", "127.0.0.1:1", "--session-file", "session"];
  return home.startBy(prefix, "run", ...options, "--", "sh", "-c", script);
}

Deno.test("masterd run finds and stops processes in the same way", async () => {
  await using home = await MasterdHome.create({});
  const cases = [
    [`${TITLED}; exec sleep 1000`, "SIGKILL", /no session to release/],
    [`${SAVES}; true`, "SIGTERM", /saved/],
    ["setsid env -i sleep 1000 & echo child=$!", "SIGCONT", /moved to the background/],
  ] as const;
  for (const [script, signal, expected] of cases) {
    const process = run(home, script);
    const { text } = await process.waitForLine((line) => line.startsWith("child="));
    process.signal(signal);
    await process.ends();
    assert.match(process.text, expected);
    assert.deepEqual(await alive([Number(text.slice("child=".length))]), []);
  }
});

Deno.test("masterd run passes on the sockets of systemd", async () => {
  await using home = await MasterdHome.create({ "socket": "inherited\n" });
  const systemd = ["sh", "-c", 'LISTEN_FDS=1 LISTEN_PID=$$ exec "$@" 3<socket', "sh"];
  const process = run(home, 'test "$LISTEN_PID" = $$ && cat <&3', systemd);
  assert.equal((await process.ends()).code, 0);
  assert.match(process.text, /inherited/);
});

Deno.test("masterd release runs a recorded hook, and keeps the session of untracked processes", async () => {
  const session = await Deno.readTextFile(new URL("session_with_hook.txt", import.meta.url));
  await using home = await MasterdHome.create({ session });
  await Deno.chmod(`${home.homeDir}/session`, 0o600);
  const { code, text } = await home.run("release", "--session-file", "session");
  assert.equal(code, 71);
  assert.match(text, /stopped epoch 7/);
  assert.match(text, /^untracked: the session was not closed.*its process sudo/m);
});
