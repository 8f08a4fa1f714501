import assert from "node:assert/strict";
import { mkdir, rename, symlink } from "node:fs/promises";
import { firstOrAll, fullTest } from "../support/full_run.ts";
import { crash, Installation, lines } from "./installation.ts";
import { run } from "../support/login_shell.ts";
import { isAlive } from "../support/process_tree.ts";
import { clusterConf, NO_QUORUM } from "./ssh_cluster.ts";

const started = [
  "Starting HA cluster with 2 masters and 1 peers in ZooKeeper quorum.",
  "Starting standalonesession daemon on host localhost.",
  "Starting standalonesession daemon on host localhost.",
  "Starting taskexecutor daemon on host localhost.",
];

Deno.test("start-cluster.sh prints the lines of the reference example and starts those daemons", async (test) => {
  await using installation = await createInstallation();
  assert.deepEqual(await installation.run("start-cluster.sh"), {
    code: 0,
    lines: started,
    errors: NO_QUORUM,
  });
  const masters = await installation.instances("standalonesession");
  const workers = await installation.instances("taskexecutor");
  assert.deepEqual(masters.map((master) => master.name), ["localhost-8081", "localhost-8082"]);
  for (const { pid } of [...masters, ...workers]) assert.ok(await isAlive(pid));

  await test.step("stop-cluster.sh stops the workers, then the masters, last started first", async () => {
    const [first, second] = await installation.instances("standalonesession");
    const [worker] = await installation.instances("taskexecutor");
    assert.deepEqual(await installation.run("stop-cluster.sh"), {
      code: 0,
      lines: [
        `Stopping taskexecutor daemon (pid: ${worker!.pid}) on host localhost.`,
        `Stopping standalonesession daemon (pid: ${second!.pid}) on host localhost.`,
        `Stopping standalonesession daemon (pid: ${first!.pid}) on host localhost.`,
      ],
      errors: "",
    });
    assert.deepEqual(await installation.files(installation.path("run")), []);
    for (const { pid } of [first!, second!, worker!]) assert.ok(!await isAlive(pid));
  });
});

fullTest("start-cluster.sh creates conf from conf.example", async () => {
  await using installation = await createInstallation();
  const conf = installation.path("conf");
  await rename(conf, `${conf}.example`);
  assert.deepEqual(await installation.run("start-cluster.sh"), {
    code: 0,
    lines: started,
    errors: `Created ${conf} from ${conf}.example.\n${NO_QUORUM}`,
  });
});

Deno.test("stop-cluster.sh reports that nothing is running", async () => {
  await using installation = await createInstallation();
  const { code, lines } = await installation.run("stop-cluster.sh");
  assert.equal(code, 0);
  assert.deepEqual(lines, [
    "No taskexecutor daemon to stop on host localhost.",
    "No standalonesession daemon to stop on host localhost.",
  ]);
  assert.deepEqual(await installation.files(installation.path("run")), []);
});

Deno.test("start-cluster.sh restarts dead daemons and leaves the others running", async () => {
  await using installation = await createInstallation();
  await installation.run("start-cluster.sh");
  const before = await installation.instances("standalonesession");
  await crash(before[0]!.pid);
  const outcome = await installation.run("start-cluster.sh");
  assert.equal(outcome.code, 0);
  assert.ok(outcome.lines.includes("Starting standalonesession daemon on host localhost."));
  assert.ok(
    outcome.lines.includes(
      "[INFO] 1 instance(s) of taskexecutor are already running on localhost.",
    ),
  );
  const after = await installation.instances("standalonesession");
  assert.deepEqual(after.map(({ name }) => name), ["localhost-8082", "localhost-8081"]);
  assert.equal(after[0]!.pid, before[1]!.pid);
  assert.equal((await installation.noted("daemons")).length, 4);
});

for (const name of firstOrAll(1, ['it\'s $(home) "&" `more`', "a home"])) {
  Deno.test(`start-cluster.sh works in a directory named ${name}, even through symbolic links`, async () => {
    await using installation = await createInstallation(name);
    const elsewhere = installation.path("else where");
    await mkdir(elsewhere);
    await symlink(installation.home, installation.path("else where", "link"));
    await symlink("link/bin/start-cluster.sh", installation.path("else where", "start"));
    const outcome = await run("./start", [], { directory: elsewhere });
    assert.deepEqual(outcome, { code: 0, lines: started, errors: NO_QUORUM });
    const stopped = await run("link/bin/stop-cluster.sh", [], { directory: elsewhere });
    assert.equal(stopped.lines.filter((line) => line.startsWith("Stopping")).length, 3);
  });
}

Deno.test("start-cluster.sh starts one master without high availability", async () => {
  await using installation = await createInstallation();
  await installation.configure({ "flink-conf.yaml": "masterd.jobmanager.command: /bin/true\n" });
  const hostname = Deno.hostname();
  const outcome = await installation.run("start-cluster.sh");
  assert.deepEqual(outcome, {
    code: 0,
    lines: [
      "Starting cluster.",
      `Starting standalonesession daemon on host ${hostname}.`,
      "Starting taskexecutor daemon on host localhost.",
    ],
    errors: "",
  });
  const again = await installation.run("start-cluster.sh");
  assert.deepEqual([again.code, again.errors], [0, ""]);
  const [master, ...others] = await installation.instances("standalonesession");
  assert.deepEqual(others, []);
  const { lines } = await installation.run("stop-cluster.sh");
  assert.equal(
    lines[1],
    `Stopping standalonesession daemon (pid: ${master!.pid}) on host ${hostname}.`,
  );
});

for (const broken of firstOrAll(1, ["workers", "flink-conf.yaml", "masters"])) {
  Deno.test(`start-cluster.sh starts nothing when ${broken} is invalid`, async () => {
    await using installation = await createInstallation();
    await installation.configure({ [broken]: "rest.port: none\n" });
    const outcome = await installation.run("start-cluster.sh");
    assert.deepEqual([outcome.code, outcome.lines], [78, []]);
    assert.ok(outcome.errors.startsWith(`conf/${broken}:1: `), outcome.errors);
    assert.deepEqual(await installation.noted("daemons"), []);
    assert.deepEqual(await installation.files(installation.path("run")), []);
    assert.deepEqual(await installation.files(installation.path("log")), []);
  });
}

Deno.test("start-cluster.sh continues after a daemon fails to start, and exits with its exit code", async () => {
  await using installation = await createInstallation();
  const outcome = await installation.run("start-cluster.sh", [], {
    environment: { FAKE_DAEMON: "die" },
  });
  assert.equal(outcome.code, 3);
  assert.deepEqual(outcome.lines, started);
  assert.equal(outcome.errors.match(/cannot bind port 8081/g)?.length, 3);
  assert.deepEqual(await installation.files(installation.path("run")), []);
});

fullTest("start-cluster.sh numbers the workers of a host", async () => {
  await using installation = await createInstallation();
  await installation.configure({
    workers: lines("localhost", "127.0.0.1", "localhost"),
  });
  const { lines: printed } = await installation.run("start-cluster.sh");
  assert.ok(printed.includes("Starting taskexecutor daemon on host 127.0.0.1."));
  const workers = await installation.instances("taskexecutor");
  assert.deepEqual(workers.map(({ name, host }) => [name, host]), [
    ["0", "localhost"],
    ["1", "127.0.0.1"],
    ["2", "localhost"],
  ]);
});

for (
  const [words, given] of firstOrAll(1, [
    [
      ["-D", "rest.port=1", "-Dk=a b", "-z", "/two"],
      ["-D", "rest.port=1", "-D", "k=a b", "-D", "high-availability.cluster-id=/two"],
    ],
    [[], []],
  ])
) {
  Deno.test(`start-cluster.sh ${words!.join(" ")} passes these properties to all daemons`, async () => {
    await using installation = await createInstallation();
    const { code } = await installation.run("start-cluster.sh", words);
    assert.equal(code, 0);
    assert.deepEqual(await installation.noted("arguments"), [
      "taskmanager",
      "--configDir",
      installation.path("conf"),
      ...given!,
    ]);
    const properties = given!.map((word) => ` ${word}`).join("");
    const commands = await installation.noted("commands");
    const master = commands.find((command) => command.startsWith("jobmanager"));
    assert.ok(master!.endsWith(`--host localhost --webui-port 8081${properties}`), master);
  });
}

Deno.test("start-cluster.sh --wait returns the exit code and output of `masterd status`", async () => {
  await using installation = await createInstallation();
  const { code, lines, errors } = await installation.run("start-cluster.sh", [
    "--wait=1",
    "-z",
    "/two",
  ]);
  assert.deepEqual([code, lines.slice(0, 4)], [75, started]);
  assert.match(lines.at(-1)!, /^cluster \/two: /);
  assert.match(errors, /there are still problems after 1 s\n$/);
});

fullTest("start-cluster.sh --wait does not wait for daemons that failed to start", async () => {
  await using installation = await createInstallation();
  const { code, lines } = await installation.run("start-cluster.sh", ["--wait"], {
    environment: { FAKE_DAEMON: "die" },
  });
  assert.equal(code, 3);
  assert.deepEqual(lines, started);
});

for (
  const words of firstOrAll(2, [
    ["-D", "env.pid.dir=/tmp"],
    ["--wait=0"],
    ["--wait=1s"],
    ["--wait="],
    ["-D"],
    ["-z"],
    ["now"],
  ])
) {
  Deno.test(`start-cluster.sh refuses ${words.join(" ")}`, async () => {
    await using installation = await createInstallation();
    const { code, lines, errors } = await installation.run("start-cluster.sh", words);
    assert.deepEqual([code, lines], [1, []]);
    assert.match(errors, /^Usage: start-cluster\.sh |^-D env\.pid\.dir=\/tmp: .*flink-conf\.yaml/);
    assert.deepEqual(await installation.noted("daemons"), []);
  });
}

async function createInstallation(name?: string): Promise<Installation> {
  const installation = await Installation.create(name);
  await installation.configure({ "flink-conf.yaml": clusterConf() });
  return installation;
}
