import assert from "node:assert/strict";
import { appendFile, rm, writeFile } from "node:fs/promises";
import { firstOrAll, fullTest } from "../support/full_run.ts";
import { until } from "../support/until.ts";
import { Installation, lines } from "./installation.ts";
import { isAlive } from "../support/process_tree.ts";
import { clusterConf, NO_QUORUM, SshCluster } from "./ssh_cluster.ts";

Deno.test("start-cluster.sh starts the daemons of other hosts by ssh, with one call per host", async () => {
  await using cluster = await SshCluster.create({
    masters: ["localhost:8081", "node1:8081"],
    workers: ["node1", "node1"],
    name: "it's a home",
  });
  await setSshOptions(cluster, `-p 2222 "-oUser=* 'x'"`);
  const outcome = await cluster.run("start-cluster.sh");
  assert.deepEqual(outcome, {
    code: 0,
    lines: [
      "Starting HA cluster with 2 masters and 1 peers in ZooKeeper quorum.",
      "Starting standalonesession daemon on host localhost.",
      "node1: Starting standalonesession daemon on host node1.",
      "node1: Starting taskexecutor daemon on host node1.",
      "node1: Starting taskexecutor daemon on host node1.",
      "HOST       RESULT",
      "localhost  ok",
      "node1      ok",
    ],
    errors: NO_QUORUM,
  });
  const calls = await cluster.calls();
  assert.equal(calls.length, 1);
  assert.match(
    calls[0]!,
    /^-o BatchMode=yes -p 2222 -oUser=\* 'x' -o ConnectTimeout=10 -o ServerAliveInterval=10 .* node1 -- /,
  );
  const workers = await cluster.installation.instances("taskexecutor");
  assert.deepEqual(workers.map(({ name, host }) => [name, host]), [["0", "node1"], ["1", "node1"]]);
});

Deno.test("start-cluster.sh takes the ssh user and port from the host's line", async () => {
  await using cluster = await SshCluster.create({
    masters: ["ann@node1:8081 ssh-port=2222", "bob@node1:8082"],
  });
  await setSshOptions(cluster, "-p 1");
  await cluster.run("start-cluster.sh");
  const calls = (await cluster.calls()).map((call) => call.replace(/ -o Conn.* -- .*/s, "")).sort();
  assert.deepEqual(calls, [
    "-o BatchMode=yes -l ann -p 2222 -p 1",
    "-o BatchMode=yes -l bob -p 1",
  ]);
});

fullTest("start-cluster.sh calls hosts in parallel, and prints in their order", async () => {
  const hosts = ["slow1", "node2", "slow3", "slow4"];
  await using cluster = await SshCluster.create({ masters: hosts.map(masterOn) });
  const running = cluster.run("start-cluster.sh");
  await until(() => cluster.events(), (events) => events.length === 5);
  await cluster.open();
  const { code, lines } = await running;
  assert.equal(code, 0);
  assert.deepEqual(
    lines.slice(1, 5),
    hosts.map((host) => `${host}: Starting standalonesession daemon on host ${host}.`),
  );
});

for (const [limit, most] of [["1", 1], ["2", 2]] as const) {
  fullTest(`MASTERD_SSH_PARALLEL=${limit} limits the number of parallel calls`, async () => {
    const hosts = Array.from({ length: 5 }, (_, index) => masterOn(`slow${index}`));
    await using cluster = await SshCluster.create({ masters: hosts });
    const running = cluster.run("start-cluster.sh", [], { MASTERD_SSH_PARALLEL: limit });
    await until(() => cluster.events(), (events) => events.length === most);
    await cluster.open();
    assert.equal((await running).code, 0);
    let now = 0;
    const counts = (await cluster.events()).map(({ kind }) => now += kind === "begins" ? 1 : -1);
    assert.equal(Math.max(...counts), most);
    assert.equal(counts.length, 10);
  });
}

for (
  const [name, value] of firstOrAll(
    1,
    [
      ["MASTERD_SSH_PARALLEL", "0"],
      ["MASTERD_SSH_PARALLEL", "x"],
      ["MASTERD_SSH_PARALLEL", "99999"],
      ["MASTERD_SSH_TIMEOUT", "1m"],
    ] as const,
  )
) {
  Deno.test(`start-cluster.sh refuses ${name}=${value} before anything is started`, async () => {
    await using cluster = await SshCluster.create({ masters: [masterOn("node1")] });
    const { code, lines, errors } = await cluster.run("start-cluster.sh", [], { [name]: value });
    assert.deepEqual([code, lines], [78, []]);
    assert.match(errors, new RegExp(`^\\[ERROR\\] ${name}=${value} is not a number of `));
    assert.deepEqual(await cluster.calls(), []);
  });
}

Deno.test("start-cluster.sh reports unreachable hosts and starts the others, and a second run starts the rest", async () => {
  await using cluster = await SshCluster.create({
    masters: [masterOn("dark1"), "localhost:8082", masterOn("node3")],
  });
  const outcome = await cluster.run("start-cluster.sh");
  assert.equal(outcome.code, 255);
  assert.deepEqual(outcome.lines.slice(1), [
    "Starting standalonesession daemon on host localhost.",
    "node3: Starting standalonesession daemon on host node3.",
  ]);
  assert.equal(
    outcome.errors,
    NO_QUORUM + lines(
      "dark1: ssh: connect to host dark1 port 22: No route to host",
      "HOST       RESULT",
      "dark1      unreachable: ssh: connect to host dark1 port 22: No route to host",
      "localhost  ok",
      "node3      ok",
      "If the hosts have no SSH between them, run `masterd install-units --local --start` on each host.",
    ),
  );
  assert.equal((await cluster.installation.instances("standalonesession")).length, 2);
  await cluster.installation.configure({ masters: lines(masterOn("node1"), masterOn("node3")) });
  assert.equal((await cluster.run("start-cluster.sh")).code, 0);
  assert.equal((await cluster.installation.instances("standalonesession")).length, 3);
});

Deno.test("start-cluster.sh stops an ssh call that takes too long", async () => {
  await using cluster = await SshCluster.create({ masters: [masterOn("slow1")] });
  const { code, errors } = await cluster.run("start-cluster.sh", [], { MASTERD_SSH_TIMEOUT: "1" });
  assert.equal(code, 124);
  assert.match(errors, /^slow1 {2}not done within 1 seconds$/m);
  const [call] = await cluster.events();
  assert.ok(!await isAlive(call!.pid));
});

fullTest("start-cluster.sh prints the last log lines of a failed remote daemon", async () => {
  await using cluster = await SshCluster.create({ masters: [masterOn("node1")] });
  await cluster.addToProfile("export FAKE_DAEMON=die");
  const { code, errors } = await cluster.run("start-cluster.sh");
  assert.equal(code, 3);
  assert.match(errors, /^node1: cannot bind port 8081$/m);
  assert.match(
    errors,
    /^node1 {2}exit code 3: Error starting .* exited with code 3\. The end of .*:$/m,
  );
});

for (
  const [said, result] of firstOrAll(1, [
    [
      String.raw`mkdir: /x: No space left on device\nbye\n`,
      "exit code 9: mkdir: /x: No space left on device",
    ],
    [String.raw`one\ntwo \000\033`, "exit code 9: two ?"],
    [String.raw`\n\n`, "exit code 9"],
  ])
) {
  Deno.test(`start-cluster.sh finds the cause in the output ${said}`, async () => {
    await using cluster = await SshCluster.create({ masters: [masterOn("node1")] });
    await cluster.addToProfile(`printf '${said}' >&2; exit 9`);
    const { code, errors } = await cluster.run("start-cluster.sh");
    assert.equal(code, 9);
    assert.equal(errors.trimEnd().split("\n").at(-1), `node1  ${result}`);
  });
}

Deno.test("start-cluster.sh prints a login shell's output without control characters", async () => {
  await using cluster = await SshCluster.create({ masters: [masterOn("node1")] });
  await cluster.addToProfile(
    String.raw`printf '\033[2Jhi\302\233 \303\244\t\000!\r\n'; printf 'no end' >&2`,
  );
  const { code, lines, errors } = await cluster.run("start-cluster.sh");
  assert.equal(code, 0);
  assert.equal(lines[1], "node1: ?[2Jhi? ä\t!");
  assert.equal(errors, `${NO_QUORUM}node1: no end\n`);
});

fullTest("scripts work with login shells that do or do not follow POSIX", async () => {
  await using cluster = await SshCluster.create({ masters: ["node1", "node2"].map(masterOn) });
  const file = cluster.installation.path("bash-env");
  await writeFile(file, "IFS=:\n");
  const environment = { POSIXLY_CORRECT: "1", BASH_ENV: file };
  for (
    const [script, warning] of [["start-cluster.sh", NO_QUORUM], ["stop-cluster.sh", ""]] as const
  ) {
    const { code, errors } = await cluster.run(script, [], environment);
    assert.deepEqual([code, errors], [0, warning]);
  }
  for (const call of await cluster.calls()) assert.doesNotMatch(call.split(" -- ")[0]!, / -p /);
});

for (const end of firstOrAll(1, ["exit 0", "exec true"])) {
  Deno.test(`scripts report a failure when the login profile runs ${end}`, async () => {
    await using cluster = await SshCluster.create({ masters: [masterOn("node1")] });
    await cluster.addToProfile(end);
    for (const script of ["start-cluster.sh", "stop-cluster.sh"]) {
      const { code, errors } = await cluster.run(script);
      assert.equal(code, 1);
      assert.match(
        errors,
        /^node1 {2}its login profile ends the shell before the scripts are called/m,
      );
    }
  });
}

fullTest("start-cluster.sh reports a host without an installation or a binary", async () => {
  await using empty = await Installation.create();
  await rm(empty.path("masterd"));
  await using cluster = await SshCluster.create({
    masters: ["none1", "none2", "localhost"].map(masterOn),
  });
  await cluster.moveHome("none1", "/nowhere");
  await cluster.moveHome("none2", empty.home);
  const { code, errors } = await cluster.run("start-cluster.sh");
  assert.equal(code, 127);
  assert.match(
    errors,
    /^none1 .* There is no installation in \/nowhere: bin\/deploy-cluster\.sh /m,
  );
  assert.match(errors, /^none2 {6}exit code 1: No masterd binary: there is no .*\/masterd/m);
  assert.match(errors, /^localhost {2}ok$/m);
});

Deno.test("start-cluster.sh starts nothing on a host with another version, but stop-cluster.sh stops its daemons", async () => {
  await using other = await Installation.create();
  await other.run("jobmanager.sh", ["start", "node1", "8081"]);
  // Both hosts run the same program, so the version that the other one is asked for is changed instead.
  const script = other.path("bin", "config.sh");
  await appendFile(
    script,
    '[[ -z ${MASTERD_DAEMON_VERSION:-} ]] || MASTERD_DAEMON_VERSION+="-next"\n',
  );
  await using cluster = await SshCluster.create({ masters: [masterOn("node1")] });
  await cluster.moveHome("node1", other.home);
  const started = await cluster.run("start-cluster.sh");
  assert.equal(started.code, 1);
  assert.match(
    started.errors,
    /is version (\S+), but the cluster is started with version \1-next: bin\/deploy/,
  );
  const stopped = await cluster.run("stop-cluster.sh");
  assert.equal(stopped.code, 0);
  assert.deepEqual(await other.instances("standalonesession"), []);
});

fullTest("start-cluster.sh reports a worker that runs under another host name", async () => {
  await using cluster = await SshCluster.create({
    masters: ["localhost:8081"],
    workers: ["node1", "NODE1", "10.0.0.1"],
  });
  const { code, lines } = await cluster.run("start-cluster.sh", [], {
    MASTERD_SSH_PARALLEL: "1",
  });
  assert.equal(code, 0);
  assert.ok(lines.includes("node1: Starting taskexecutor daemon on host NODE1."));
  assert.match(
    lines.find((line) => line.startsWith("10.0.0.1: [INFO] 0"))!,
    /\(pid: \d+, started for host node1\): nothing started\.$/,
  );
});

for (const [signal, code] of firstOrAll(1, [["SIGINT", 130], ["SIGTERM", 143]] as const)) {
  Deno.test(`start-cluster.sh stops its ssh calls on ${signal}, and reports the results so far`, async () => {
    await using cluster = await SshCluster.create({
      masters: ["node1", "slow2", "slow3", "slow4"].map(masterOn),
    });
    const script = cluster.spawn("start-cluster.sh", { MASTERD_SSH_PARALLEL: "2" });
    const printed = script.stdout.pipeThrough(new TextDecoderStream()).getReader();
    // The output is already tested elsewhere.
    for (let text = ""; !text.includes("node1: Starting");) text += (await printed.read()).value;
    const events = await until(() => cluster.events(), (events) => events.length === 4);
    script.kill(signal);
    assert.equal((await script.status).code, code);
    await printed.cancel();
    assert.equal(
      await new Response(script.stderr).text(),
      NO_QUORUM + lines(
        "HOST   RESULT",
        "node1  ok",
        "slow2  interrupted",
        "slow3  interrupted",
        "slow4  not begun",
      ),
    );
    for (const { pid } of events) assert.ok(!await isAlive(pid));
  });
}

fullTest("start-cluster.sh stops its local scripts on SIGTERM, but no daemon", async () => {
  await using cluster = await SshCluster.create({ masters: ["localhost:8081"] });
  const script = cluster.spawn("start-cluster.sh", { FAKE_DAEMON: "never-ready" });
  const [daemon] = await until(
    () => cluster.installation.noted("daemons"),
    (daemons) => daemons.length === 1,
  );
  script.kill("SIGTERM");
  assert.equal((await script.output()).code, 143);
  assert.ok(await isAlive(parseInt(daemon!)));
  const { lines } = await cluster.run("stop-cluster.sh");
  assert.deepEqual(lines, [
    `Stopping standalonesession daemon (pid: ${parseInt(daemon!)}) on host localhost.`,
  ]);
});

Deno.test("stop-cluster.sh calls hosts in reverse order, once per kind of daemon, and skips unreachable ones", async () => {
  await using cluster = await SshCluster.create({
    masters: ["localhost:8081", masterOn("node1"), masterOn("dark1")],
    workers: ["node1", "dark1", "node1"],
  });
  const outcome = await cluster.run("stop-cluster.sh", [], { MASTERD_SSH_PARALLEL: "1" });
  assert.equal(outcome.code, 255);
  assert.deepEqual(
    (await cluster.calls()).map((call) =>
      call.replace(/^.* (\w+) -- .*\/(\w+\.sh)\W+(stop-all).*$/, "$1 $2 $3").replace(
        /^.* (\w+) -- .*denied_calls stop.*$/,
        "$1 rights",
      ).replace(/^.*? (\w+) -- .*masterd-survey.*$/, "$1 survey")
    ),
    [
      "node1 survey",
      "dark1 survey",
      "node1 rights",
      "node1 taskmanager.sh stop-all",
      "node1 jobmanager.sh stop-all",
    ],
  );
  assert.match(outcome.errors, /^dark1 +unreachable: .*\n(?:.*\n)*localhost +ok$/m);
});

Deno.test("start-cluster.sh does not let a login profile select another cluster", async () => {
  await using cluster = await SshCluster.create({ masters: [masterOn("node1")] });
  const { installation } = cluster;
  await cluster.addToProfile(
    "export FLINK_CONF_DIR=/opt/flink/conf MASTERD_CONF_DIR=/other HIGH_AVAILABILITY=none",
  );
  assert.equal((await cluster.run("start-cluster.sh")).code, 0);
  const args = await installation.noted("arguments");
  assert.equal(args[args.indexOf("--configDir") + 1], installation.path("conf"));
  assert.ok(!(await installation.noted("environment")).includes("HIGH_AVAILABILITY=none"));
  assert.match((await cluster.run("stop-cluster.sh")).lines[0]!, /^node1: Stopping /);
});

fullTest("start-cluster.sh warns of a managed host with another conf, and keeps it", async () => {
  await using other = await Installation.create();
  await using cluster = await SshCluster.create({ masters: ["node1", "node2"].map(masterOn) });
  await cluster.installation.configure({
    "flink-conf.yaml": clusterConf({ "masterd.cluster.managed": "true" }),
    "zoo.cfg": "",
  });
  await cluster.moveHome("node2", other.home);
  const { code, errors } = await cluster.run("start-cluster.sh");
  assert.equal(code, 0, errors);
  assert.match(errors, /^\[WARN\] The configuration is different on node2: /m);
  assert.deepEqual(await other.noted("conf/workers"), ["localhost"]);
});

fullTest("start-cluster.sh passes a given configuration directory to other hosts", async () => {
  await using cluster = await SshCluster.create({ masters: [] });
  await cluster.installation.configure({
    "flink-conf.yaml": clusterConf(),
    masters: lines(masterOn("node1")),
    workers: "",
  }, "other conf");
  await cluster.run("start-cluster.sh", [], {
    FLINK_CONF_DIR: cluster.installation.path("other conf"),
  });
  const args = await cluster.installation.noted("arguments");
  assert.equal(args[args.indexOf("--configDir") + 1], cluster.installation.path("other conf"));
});

async function setSshOptions({ installation }: SshCluster, options: string): Promise<void> {
  await installation.configure({ "flink-conf.yaml": clusterConf({ "env.ssh.opts": options }) });
}

function masterOn(host: string): string {
  return `${host}:8081`;
}
