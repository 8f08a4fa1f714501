import assert from "node:assert/strict";
import { connect, type ZooKeeper } from "../../../../src/zookeeper/mod.ts";
import { EPHEMERAL_PROGRAM as PROGRAM } from "../../../support/ephemeral_nodes.ts";
import { NotifyReceiver } from "../../../support/notify_receiver.ts";
import type { TestProcess } from "../../../support/process.ts";
import { testTimeout } from "../../../support/test_timeout.ts";
import { until } from "../../../support/until.ts";
import { ZooKeeperEnsemble } from "../../../support/zookeeper_ensemble.ts";
import { quickKind } from "../../../support/zookeeper_kind.ts";
import { ZooKeeperServer } from "../../../support/zookeeper_server.ts";
import { MasterdHome } from "../../../support/daemons/masterd_home.ts";
import { childrenWithArgument, isAlive } from "../../../support/process_tree.ts";
import { fullTest } from "../../../support/full_run.ts";

// Far longer than a test waits: only a closed session lets the nodes disappear.
const SESSIONS = { maxSessionTimeoutMs: 600_000 };

/** A ZooKeeper server, a client of it, and a home without a configuration. */
class Host implements AsyncDisposable {
  readonly #stack = new AsyncDisposableStack();

  static async create(): Promise<Host> {
    const server = await ZooKeeperServer.start({ kind: quickKind, ...SESSIONS });
    const zk = await connect(server.address, { signal: testTimeout() });
    return new Host(server, zk, await MasterdHome.create({}));
  }

  private constructor(
    readonly server: ZooKeeperServer,
    readonly zk: ZooKeeper,
    readonly home: MasterdHome,
  ) {
    for (const resource of [server, zk, home]) this.#stack.use(resource);
  }

  run(...command: string[]): TestProcess {
    return this.runWith([], ...command);
  }

  runWith(options: readonly string[], ...command: string[]): TestProcess {
    return this.home.start(
      ...["run", "--zookeeper", this.server.address, ...options, "--", ...command],
    );
  }

  nodes(): Promise<readonly string[]> {
    return this.zk.getChildren("/").then(({ children }) =>
      children.filter((name) => name !== "zookeeper").sort()
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#stack.disposeAsync();
  }
}

async function pidOf(run: TestProcess): Promise<number> {
  const { text } = await run.waitForLine((line) => line.startsWith("holds "));
  return Number(text.split(" ").at(-1));
}

/** The PID of the shell that kills the program if `masterd run` dies. */
function killerOf(run: TestProcess): number {
  return childrenWithArgument(run.pid, "masterd-killer")[0]!;
}

Deno.test("masterd run closes the sessions of a killed program, also if it is killed itself", async () => {
  await using host = await Host.create();
  for (const victims of ["program", "run", "program run", "program killer"]) {
    const run = host.run(...PROGRAM, "{zookeeper}", "/one", "/two");
    const program = await pidOf(run);
    assert.deepEqual(await host.nodes(), ["one", "two"]);
    const killer = killerOf(run);
    for (const victim of victims.split(" ")) {
      Deno.kill({ program, killer, run: run.pid }[victim]!, "SIGKILL");
    }
    await until(() => host.nodes(), (nodes) => nodes.length === 0);
    const { code } = await run.ends();
    assert.equal(code, 137, victims);
    assert.equal(await isAlive(program), false, victims);
  }
});

fullTest("masterd run closes a session that survived the restart of all servers", async () => {
  await using ensemble = await ZooKeeperEnsemble.start(SESSIONS);
  await using zk = await connect(ensemble.address, { signal: testTimeout() });
  await using home = await MasterdHome.create({});
  const run = home.start(
    ...["run", "--zookeeper", ensemble.address, "--", ...PROGRAM, "{zookeeper}", "/one"],
  );
  const program = await pidOf(run);
  const created = await zk.exists("/one");
  for (const server of ensemble.servers) await server.restart();
  // Errors count as "not yet", while this client reconnects.
  const survived = await until(() => zk.exists("/one"), () => true);
  assert.equal(survived?.czxid, created!.czxid);
  Deno.kill(program, "SIGKILL");
  await until(() => zk.exists("/one"), (stat) => stat === undefined);
});

Deno.test("masterd run closes the sessions of earlier runs that were killed completely", async () => {
  await using host = await Host.create();
  const file = `${host.home.homeDir}/a.session`;
  const options = ["--session-file", file];
  const first = host.runWith(options, ...PROGRAM, "{zookeeper}", "/one");
  const program = await pidOf(first);
  for (const pid of [killerOf(first), first.pid, program]) Deno.kill(pid, "SIGKILL");
  await first.ends();
  assert.equal((await Deno.stat(file)).mode! & 0o777, 0o600);
  // The node exists until the next run starts.
  assert.deepEqual(await host.nodes(), ["one"]);
  const next = host.runWith(options, ...PROGRAM, "{zookeeper}", "/one");
  await pidOf(next);
  next.signal("SIGTERM");
  assert.equal((await next.ends()).code, 143);
  assert.deepEqual([await host.nodes(), await host.home.leftovers()], [[], []]);
});

/** The handlers are installed after the start of the program, which inherits ignored signals. SIGUSR2 is the last. */
async function untilForwarding(pid: number): Promise<void> {
  await until(
    () => Deno.readTextFile(`/proc/${pid}/status`),
    (status) => /^SigCgt:.*[89a-f]..$/m.test(status),
  );
}

Deno.test("masterd run passes input, output, arguments, signals and the exit code on", async () => {
  await using host = await Host.create();
  const script = 'trap "echo hup" HUP; trap "echo term; exit 7" TERM; ' +
    'read line; echo "$line $1 $MASTERD_ZOOKEEPER"; while :; do sleep 0.02; done';
  const run = host.run("sh", "-c", script, "sh", "<{zookeeper}/a>");
  await run.writeLine("input");
  const { text } = await run.waitForLine((line) => line.startsWith("input "));
  assert.match(text, /^input <(127\.0\.0\.1:\d+)\/a> \1$/);
  await untilForwarding(run.pid);
  run.signal("SIGHUP");
  await run.waitForLine((line) => line === "hup");
  run.signal("SIGTERM");
  assert.equal((await run.ends()).code, 7);
  // The shell may also report that its child was terminated.
  assert.match(run.text, /\nhup\n(Terminated\n)?term$/);
});

Deno.test("masterd run leaves no process behind", async () => {
  await using host = await Host.create();
  const run = host.run("sh", "-c", "setsid sleep 1000 & echo $!; exit 3");
  const pid = Number((await run.waitForLine(/^\d+$/)).text);
  assert.equal((await run.ends()).code, 3);
  assert.equal(await isAlive(pid), false);
});

Deno.test("masterd run passes notifications to the service manager, except those about processes", async () => {
  await using host = await Host.create();
  await using receiver = await NotifyReceiver.open();
  const script = "systemd-notify --no-block --ready --status=working MAINPID=1 && sleep 1000";
  const run = host.home.startBy(
    ["env", `NOTIFY_SOCKET=${receiver.path}`],
    ...["run", "--zookeeper", host.server.address, "--", "sh", "-c", script],
  );
  await receiver.line("STATUS=working");
  assert.deepEqual(receiver.lines, ["READY=1", "STATUS=working"]);
  await untilForwarding(run.pid);
  run.signal("SIGTERM");
  assert.equal((await run.ends()).code, 143);
});

Deno.test("masterd run takes the servers from the configuration, and explains errors", async () => {
  await using host = await Host.create();
  const { home, server } = host;
  const none = await home.run("run", "--", "true");
  assert.equal(none.code, 78);
  assert.match(
    none.text,
    /no such file[^]*high-availability.zookeeper.quorum: has no value; .*--zookeeper HOST:PORT/,
  );
  const missing = await home.run("run", "--zookeeper", server.address, "true");
  assert.deepEqual(missing, {
    code: 64,
    text: "masterd: the program is missing: write -- PROGRAM...",
  });
  const typo = await home.run("run", "--zookeeper", server.address, "--", "no-such-program");
  assert.equal(typo.code, 127);
  assert.match(typo.text, /Cannot run no-such-program: no directory in PATH/);
  const port = ["--zookeeper-port", String(server.port)];
  // Otherwise, masterd can report the sessions of other tests.
  const run = ["run", "--session-file", `${home.homeDir}/session`];
  const taken = await home.run(...run, "--zookeeper", server.address, ...port, "--", "true");
  assert.equal(taken.code, 1);
  assert.match(
    taken.text,
    /^masterd: Cannot listen on loopback port \d+ for ZooKeeper connections/,
  );
  await Deno.writeTextFile(
    `${home.homeDir}/conf/flink-conf.yaml`,
    // Flink supports this storage, and masterd does not.
    `high-availability: zookeeper\nhigh-availability.storageDir: gs://bucket/ha\n` +
      `high-availability.zookeeper.quorum: ${server.address}\n`,
  );
  assert.deepEqual(await home.run(...run, "--", ...PROGRAM.slice(0, 1), "eval", "1"), {
    code: 0,
    text: "",
  });
});

Deno.test("masterd run does not need the TMPDIR of another user", async () => {
  await using home = await MasterdHome.create({});
  const words = ["run", "--zookeeper", "localhost:1", "--", "echo", "hello"];
  const run = home.startBy(["env", "TMPDIR=/nonexistent"], ...words);
  assert.equal((await run.ends()).code, 0);
  // Before that, masterd can report the sessions of other tests.
  assert.match(run.text, /^hello$/m);
});
