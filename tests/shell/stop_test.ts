import assert from "node:assert/strict";
import { appendFile, readFile, writeFile } from "node:fs/promises";
import { hostname } from "node:os";
import { VERSION } from "../../src/base/version.ts";
import { stopDaemons } from "../../src/hosts/cluster_control.ts";
import { localHost } from "../../src/hosts/host.ts";
import { HostCalls } from "../../src/hosts/host_calls.ts";
import { sshSettings } from "../../src/hosts/ssh.ts";
import { fullTest } from "../support/full_run.ts";
import { testTimeout } from "../support/test_timeout.ts";
import {
  crash,
  flinkConf,
  Installation,
  lines,
  startTimeOf,
  unrelatedProcess,
} from "./installation.ts";
import { isAlive } from "../support/process_tree.ts";

const host = hostname();

Deno.test("taskmanager.sh stop stops the worker that was started last", async () => {
  await using installation = await Installation.create();
  await installation.run("taskmanager.sh", ["start"]);
  const second = await installation.run("taskmanager.sh", ["start"]);
  assert.deepEqual(second.lines, [
    `[INFO] 1 instance(s) of taskexecutor are already running on ${host}.`,
    `Starting taskexecutor daemon on host ${host}.`,
  ]);
  const [first, last] = await installation.instances("taskexecutor");
  const outcome = await installation.run("taskmanager.sh", ["stop"]);
  assert.deepEqual(outcome, {
    code: 0,
    lines: [`Stopping taskexecutor daemon (pid: ${last!.pid}) on host ${host}.`],
    errors: "",
  });
  assert.ok(!await isAlive(last!.pid));
  assert.deepEqual(await installation.instances("taskexecutor"), [first]);
});

Deno.test("jobmanager.sh stop stops the named master", async () => {
  await using installation = await Installation.create();
  await installation.run("jobmanager.sh", ["start", "localhost", "8081"]);
  await installation.run("jobmanager.sh", ["start", "localhost", "8082"]);
  const [first, second] = await installation.instances("standalonesession");
  const outcome = await installation.run("jobmanager.sh", ["stop", "localhost", "8081"]);
  assert.deepEqual(outcome.lines, [
    `Stopping standalonesession daemon (pid: ${first!.pid}) on host localhost.`,
  ]);
  const again = await installation.run("jobmanager.sh", ["stop", "localhost", "8081"]);
  assert.deepEqual(again.lines, ["No standalonesession daemon to stop on host localhost."]);
  assert.deepEqual(await installation.instances("standalonesession"), [second]);
});

fullTest("taskmanager.sh stop-all stops all workers and reports those already dead", async () => {
  await using installation = await Installation.create();
  for (let count = 0; count < 3; count++) await installation.run("taskmanager.sh", ["start"]);
  const [first, second, third] = await installation.instances("taskexecutor");
  await crash(second!.pid);
  const outcome = await installation.run("taskmanager.sh", ["stop-all"]);
  assert.deepEqual(outcome, {
    code: 0,
    lines: [
      `Skipping taskexecutor daemon (pid: ${
        second!.pid
      }), because it is not running anymore on ${host}.`,
      `Stopping taskexecutor daemon (pid: ${third!.pid}) on host ${host}.`,
      `Stopping taskexecutor daemon (pid: ${first!.pid}) on host ${host}.`,
    ],
    errors: "",
  });
  assert.deepEqual(await installation.files(installation.path("run")), []);
});

fullTest("taskmanager.sh stop skips a dead worker", async () => {
  await using installation = await Installation.create();
  await installation.run("taskmanager.sh", ["start"]);
  await installation.run("taskmanager.sh", ["start"]);
  const [first, last] = await installation.instances("taskexecutor");
  await crash(last!.pid);
  const outcome = await installation.run("taskmanager.sh", ["stop"]);
  assert.deepEqual(outcome.lines, [
    `No taskexecutor daemon (pid: ${last!.pid}) is running anymore on ${host}.`,
    `Stopping taskexecutor daemon (pid: ${first!.pid}) on host ${host}.`,
  ]);
  assert.ok(!await isAlive(first!.pid));
});

Deno.test("taskmanager.sh stop does not stop another process that reuses the PID of a dead daemon", async () => {
  await using installation = await Installation.create();
  await using other = unrelatedProcess();
  await installation.run("taskmanager.sh", ["start"]);
  const [worker] = await installation.instances("taskexecutor");
  const earlier = Number(await startTimeOf(other.pid)) - 1;
  await appendFile(
    await installation.pidFile("taskexecutor"),
    lines(`${other.pid}\t${earlier}\t1\tlocalhost`),
  );
  const { lines: printed } = await installation.run("taskmanager.sh", ["stop"]);
  assert.equal(
    printed.at(-1),
    `Stopping taskexecutor daemon (pid: ${worker!.pid}) on host ${host}.`,
  );
  assert.ok(await isAlive(other.pid));
  assert.deepEqual(await installation.files(installation.path("run")), []);
});

fullTest("taskmanager.sh stop ignores invalid lines of the PID file", async () => {
  await using installation = await Installation.create();
  await installation.run("taskmanager.sh", ["start"]);
  const [worker] = await installation.instances("taskexecutor");
  await appendFile(
    await installation.pidFile("taskexecutor"),
    lines(
      "",
      "1",
      "-1\t0\t0\tx",
      "$(touch made)\tx",
      "../self\t1\t1",
      "self\t1",
      "\t\t\t",
      "\x1b[2J",
    ) + "9",
  );
  const outcome = await installation.run("taskmanager.sh", ["stop"], {
    directory: installation.home,
  });
  assert.equal(outcome.code, 0);
  assert.equal(outcome.errors, "");
  assert.equal(
    outcome.lines.at(-1),
    `Stopping taskexecutor daemon (pid: ${worker!.pid}) on host ${host}.`,
  );
  assert.ok(!outcome.lines.join("").includes("\x1b"));
  assert.deepEqual(await installation.files(installation.path("run")), []);
  assert.ok(!(await installation.files(installation.home)).includes("made"));
});

fullTest("taskmanager.sh stop ignores a line with an unsafe file name", async () => {
  await using installation = await Installation.create();
  await installation.run("taskmanager.sh", ["start"]);
  const file = await installation.pidFile("taskexecutor");
  await writeFile(file, `x\ty\t${"z".repeat(300)}\n${await readFile(file, "utf8")}`);
  const { code, errors } = await installation.run("taskmanager.sh", ["stop"]);
  assert.deepEqual([code, errors], [0, ""]);
  assert.ok(!await isAlive(parseInt((await installation.noted("daemons"))[0]!)));
});

fullTest("taskmanager.sh stop finds its daemons even if HOSTNAME changes", async () => {
  await using installation = await Installation.create();
  await installation.run("taskmanager.sh", ["start"]);
  const environment = { HOSTNAME: "elsewhere" };
  const { lines } = await installation.run("taskmanager.sh", ["stop"], { environment });
  assert.match(lines[0]!, /^Stopping taskexecutor daemon /);
});

Deno.test("taskmanager.sh stop kills a daemon that ignores SIGTERM", async () => {
  await using installation = await Installation.create();
  await installation.run("taskmanager.sh", ["start"], {
    environment: { FAKE_DAEMON: "ignore-term" },
  });
  const [worker] = await installation.instances("taskexecutor");
  const outcome = await installation.run("taskmanager.sh", ["stop"], {
    environment: { MASTERD_STOP_TIMEOUT: "1" },
  });
  assert.equal(outcome.code, 0);
  assert.equal(
    outcome.lines[1],
    "Daemon taskexecutor didn't stop within 1 seconds. Killing it.",
  );
  assert.ok(!await isAlive(worker!.pid));
});

Deno.test("taskmanager.sh stop stops only daemons of its installation", async () => {
  await using mine = await Installation.create();
  await using other = await Installation.create();
  const environment = { FLINK_PID_DIR: mine.path("shared") };
  for (const installation of [mine, other]) {
    await installation.run("taskmanager.sh", ["start"], { environment });
  }
  assert.equal((await mine.files(mine.path("shared"))).length, 2);
  await other.run("taskmanager.sh", ["stop"], { environment });
  const again = await other.run("taskmanager.sh", ["stop"], { environment });
  assert.deepEqual(again.lines, [`No taskexecutor daemon to stop on host ${host}.`]);
  assert.ok(await isAlive(parseInt((await mine.noted("daemons"))[0]!)));
  assert.ok(!await isAlive(parseInt((await other.noted("daemons"))[0]!)));
});

fullTest("taskmanager.sh stop stops only daemons of its configuration", async () => {
  await using installation = await Installation.create();
  await installation.configure({ "flink-conf.yaml": flinkConf() }, "second");
  const second = { environment: { MASTERD_CONF_DIR: installation.path("second") } };
  await installation.run("taskmanager.sh", ["start"]);
  const before = await installation.instances("taskexecutor");
  await installation.run("taskmanager.sh", ["start"], second);
  const { lines } = await installation.run("taskmanager.sh", ["stop-all"], second);
  assert.equal(lines.length, 1);
  assert.deepEqual(await installation.instances("taskexecutor"), before);
});

fullTest("taskmanager.sh stop called several times in parallel stops one worker each", async () => {
  await using installation = await Installation.create();
  for (let count = 0; count < 3; count++) await installation.run("taskmanager.sh", ["start"]);
  const [first] = await installation.instances("taskexecutor");
  await Promise.all([1, 2].map(() => installation.run("taskmanager.sh", ["stop"])));
  assert.deepEqual(await installation.instances("taskexecutor"), [first]);
});

Deno.test("stopDaemons() stops a standby before the leader that was started after it", async () => {
  await using installation = await Installation.create();
  const masters = [8081, 8082].map((port) => ({
    kind: "master" as const,
    host: localHost(),
    port,
  }));
  for (const { port } of masters) {
    await installation.run("jobmanager.sh", ["start", host, `${port}`]);
  }
  const started = await installation.instances("standalonesession");
  const printed: string[] = [];
  const print = (line: string) => void printed.push(line);
  const directories = { homeDir: installation.home, confDir: installation.path("conf") };
  const operation = {
    installation: { ...directories, version: VERSION, properties: [], environment: {} },
    ssh: sshSettings([], {}),
    output: { print, printError: print, progress() {} },
    signal: testTimeout(),
  };
  const code = await stopDaemons(
    { masters, workers: [] },
    {
      ...operation,
      calls: new HostCalls(operation),
      findOtherUsers: () => Promise.resolve(undefined),
      readLeadership: () =>
        Promise.resolve({ roles: ["standby", "leader"], isOutage: false, unapplied: [] }),
    },
  );
  assert.equal(code, 0);
  assert.deepEqual(
    printed,
    started.map(({ pid }) => `Stopping standalonesession daemon (pid: ${pid}) on host ${host}.`),
  );
});
