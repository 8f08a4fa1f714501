import assert from "node:assert/strict";
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { hostname } from "node:os";
import { join } from "node:path";
import { fullTest } from "../support/full_run.ts";
import { until } from "../support/until.ts";
import { crash, Installation, sessionOf, textLines } from "./installation.ts";
import { loginEnvironment, run } from "../support/login_shell.ts";
import { isAlive } from "../support/process_tree.ts";

const MASTER = ["localhost", "8081"];

/** An installation with one running master and the shell that watches it. */
async function started(environment: Record<string, string> = {}) {
  const installation = await Installation.create();
  await installation.run("jobmanager.sh", ["start", ...MASTER], { environment });
  const [master] = await installation.instances("standalonesession");
  return { installation, master: master!.pid, watch: master!.watch! };
}

async function sessionFile(installation: Installation): Promise<string> {
  const pidFile = await installation.pidFile("standalonesession");
  return pidFile.replace(/\.pid$/, "-localhost-8081.session");
}

async function logOf(installation: Installation): Promise<string[]> {
  const user = (await run("id", ["-un"])).lines[0];
  const name = `masterd-${user}-standalonesession-localhost-8081-${hostname()}.log`;
  return textLines(installation.path("log", name));
}

function untilGone(pid: number): Promise<boolean> {
  return until(() => isAlive(pid), (alive) => !alive);
}

/** Whether a process is the hanging release of the fake binary. */
async function isAsleep(pid: number): Promise<boolean> {
  return (await readFile(`/proc/${pid}/cmdline`, "utf8")).startsWith("sleep\0");
}

function startInForeground(installation: Installation): Deno.ChildProcess {
  return new Deno.Command(installation.path("bin", "jobmanager.sh"), {
    args: ["start-foreground", ...MASTER],
    clearEnv: true,
    env: loginEnvironment(),
    stdout: "null",
    stderr: "null",
  }).spawn();
}

Deno.test("a master with a watcher", async (test) => {
  const { installation, master, watch } = await started();
  await using _ = installation;

  await test.step("jobmanager.sh start passes the path of the session file to the master", async () => {
    const environment = await installation.noted("environment");
    const expected = `MASTERD_SESSION_FILE=${await sessionFile(installation)}`;
    assert.ok(environment.includes(expected), environment.join("\n"));
  });

  await test.step("the watcher of a master has its own process session, which Ctrl-C does not reach", async () => {
    assert.notEqual(await sessionOf(watch), await sessionOf(master));
  });

  await test.step("jobmanager.sh start does not touch the session of a running master", async () => {
    await installation.run("jobmanager.sh", ["start", ...MASTER]);
    assert.deepEqual(await installation.noted("releases"), []);
  });

  await test.step("jobmanager.sh stop returns when no process of the master is left", async () => {
    await installation.run("jobmanager.sh", ["stop"]);
    for (const pid of [master, watch]) assert.ok(!await isAlive(pid));
    assert.deepEqual(await installation.noted("releases"), []);
    assert.deepEqual(await installation.files(installation.path("run")), []);
  });
});

Deno.test("the session of a killed master is released immediately, and this is logged", async () => {
  const { installation, master, watch } = await started();
  await using _ = installation;
  const file = await sessionFile(installation);
  await crash(master);
  await untilGone(watch);
  assert.deepEqual(await installation.noted("releases"), [`--session-file ${file}`]);
  assert.deepEqual(await logOf(installation), ["started", "releasing"]);
});

Deno.test("nothing is released after a master that exits normally", async () => {
  const { installation, master, watch } = await started();
  await using _ = installation;
  Deno.kill(master, "SIGTERM");
  await untilGone(watch);
  assert.deepEqual(await installation.noted("releases"), []);
});

Deno.test("jobmanager.sh stop releases the session if it has to kill the master", async () => {
  const { installation, watch } = await started({ FAKE_DAEMON: "ignore-term" });
  await using _ = installation;
  const environment = { MASTERD_STOP_TIMEOUT: "1" };
  const outcome = await installation.run("jobmanager.sh", ["stop"], { environment });
  assert.equal(outcome.code, 0);
  assert.ok(!await isAlive(watch));
  assert.equal((await installation.noted("releases")).length, 1);
  assert.deepEqual(await installation.files(installation.path("run")), []);
});

fullTest("jobmanager.sh stop limits how long it waits for a release", async () => {
  const { installation, master, watch } = await started({ FAKE_RELEASE: "hang" });
  await using _ = installation;
  await crash(master);
  const environment = { MASTERD_RELEASE_TIMEOUT: "1", FAKE_RELEASE: "fail" };
  const outcome = await installation.run("jobmanager.sh", ["stop"], { environment });
  assert.equal(outcome.code, 0);
  assert.match(
    outcome.errors,
    /^\[WARN\] The session of standalonesession daemon localhost-8081 is not released: see .*\.log\n$/,
  );
  assert.ok(!await isAlive(watch));
});

Deno.test("a master keeps running if its watcher is killed, and the next start leaves its session to the new master", async () => {
  const { installation, master, watch } = await started();
  await using _ = installation;
  await crash(watch);
  assert.ok(await isAlive(master));
  await crash(master);
  const outcome = await installation.run("jobmanager.sh", ["start", ...MASTER]);
  assert.deepEqual([outcome.code, outcome.errors], [0, ""]);
  assert.deepEqual(await installation.noted("releases"), []);
  const expected = `MASTERD_SESSION_FILE=${await sessionFile(installation)}`;
  assert.ok((await installation.noted("environment")).includes(expected));
});

fullTest("jobmanager.sh start does not wait for a release that ZooKeeper delays", async () => {
  const { installation, master, watch } = await started({ FAKE_RELEASE: "hang" });
  await using _ = installation;
  await crash(master);
  await until(() => isAsleep(watch), (asleep) => asleep);
  const outcome = await installation.run("jobmanager.sh", ["start", ...MASTER]);
  assert.deepEqual([outcome.code, outcome.errors], [0, ""]);
  assert.ok(await isAsleep(watch));
  Deno.kill(watch, "SIGKILL");
});

fullTest("jobmanager.sh start continues if the release of another master fails", async () => {
  const { installation, master, watch } = await started();
  await using _ = installation;
  const file = await sessionFile(installation);
  await crash(watch);
  await crash(master);
  const outcome = await installation.run("jobmanager.sh", ["start", "localhost", "8082"], {
    environment: { FAKE_RELEASE: "fail" },
  });
  assert.equal(outcome.code, 0);
  assert.match(outcome.errors, /^\[WARN\] The session of /);
  assert.deepEqual(await installation.noted("releases"), [`--session-file ${file}`]);
  assert.equal((await installation.instances("standalonesession")).length, 1);
});

Deno.test("a release is not interrupted by the death signals of the master's threads", async () => {
  const { installation, master, watch } = await started({ FAKE_RELEASE: "hang" });
  await using _ = installation;
  await crash(master);
  await until(() => installation.noted("releases"), (releases) => releases.length === 1);
  Deno.kill(watch, "SIGURG");
  await until(() => isAsleep(watch), (asleep) => asleep);
  Deno.kill(watch, "SIGKILL");
});

fullTest("the watcher notices the death of its master without death signals, too", async () => {
  await using installation = await Installation.create();
  const old = installation.path("old");
  await mkdir(old);
  await writeFile(join(old, "setpriv"), "#!/bin/sh\necho unrecognized >&2\nexit 1\n", {
    mode: 0o755,
  });
  const environment = { PATH: `${old}:${Deno.env.get("PATH")}` };
  const outcome = await installation.run("jobmanager.sh", ["start", ...MASTER], { environment });
  assert.equal(outcome.code, 0);
  const [master] = await installation.instances("standalonesession");
  assert.ok(await isAlive(master!.watch!));
  Deno.kill(master!.pid, "SIGKILL");
  await untilGone(master!.watch!);
  await assert.rejects(readFile(await sessionFile(installation)), /ENOENT/);
  await installation.run("jobmanager.sh", ["stop"]);
  assert.deepEqual(await installation.files(installation.path("run")), []);
});

Deno.test("the session of a master that dies while its watcher starts is released", async () => {
  await using installation = await Installation.create();
  // This Bash has read its PPID, but begins the script only when that process is gone.
  const bash = `#!/bin/bash
    [[ $1 == */session-watch.sh ]] || exec /bin/bash "$@"
    while read -r _ _ _ parent _ </proc/$$/stat && ((parent == PPID)); do
      echo yes >${installation.path("paused")}; sleep 0.05
    done
    source "$@"`;
  await mkdir(installation.path("slow"));
  await writeFile(installation.path("slow", "bash"), bash, { mode: 0o755 });
  const environment = { PATH: `${installation.path("slow")}:${Deno.env.get("PATH")}` };
  await installation.run("jobmanager.sh", ["start", ...MASTER], { environment });
  const [master] = await installation.instances("standalonesession");
  await until(() => installation.noted("paused"), (lines) => lines.length > 0);
  Deno.kill(master!.pid, "SIGKILL");
  await untilGone(master!.watch!);
  assert.equal((await installation.noted("releases")).length, 1);
});

Deno.test("a worker has no session file and no watcher", async () => {
  await using installation = await Installation.create();
  await installation.run("taskmanager.sh", ["start"]);
  const [worker] = await installation.instances("taskexecutor");
  assert.equal(worker!.watch, undefined);
});

for (const [signal, code, releases] of [["SIGTERM", 0, 0], ["SIGKILL", 137, 1]] as const) {
  Deno.test(`a master in the foreground exits on ${signal} as it does without a watcher`, async () => {
    await using installation = await Installation.create();
    const process = startInForeground(installation);
    await until(() => installation.noted("environment"), (lines) => lines.length > 0);
    const [master] = await until(
      () => installation.instances("standalonesession"),
      (instances) => instances.length > 0,
    );
    assert.equal(master!.pid, process.pid);
    const file = await sessionFile(installation);
    await until(() => textLines(file), (lines) => lines.length > 0);
    const watch = parseInt(
      await readFile(`/proc/${process.pid}/task/${process.pid}/children`, "utf8"),
    );
    process.kill(signal);
    assert.equal((await process.status).code, code);
    await untilGone(watch);
    assert.equal((await installation.noted("releases")).length, releases);
  });
}

Deno.test("jobmanager.sh stop fails and names the host while an after-stop hook is due", async () => {
  const environment = {
    FAKE_RELEASE: "hook",
    FAKE_DAEMON: "ignore-term",
    MASTERD_STOP_TIMEOUT: "1",
  };
  const { installation } = await started(environment);
  await using _ = installation;
  const { code, errors } = await installation.run("jobmanager.sh", ["stop"], { environment });
  assert.equal(code, 71, errors);
  assert.match(
    errors,
    /\[ERROR\] The standalonesession daemon on \S+ has stopped, but its after-stop/,
  );
});
