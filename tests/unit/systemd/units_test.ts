import assert from "node:assert/strict";
import { COMMANDS } from "../../../src/cli/commands.ts";
import {
  EXIT_CONFIGURATION,
  EXIT_UNUSABLE_FILE,
  EXIT_USAGE,
} from "../../../src/base/exit_codes.ts";
import { parseOptions } from "../../../src/cli/options.ts";
import { loadConfiguration } from "../../../src/config/read_configuration.ts";
import { ENVIRONMENT_VARIABLES } from "../../../src/config/environment.ts";
import { leaseBudget } from "../../../src/election/lease.ts";
import { thawLine } from "../../../src/hosts/units/unit_file.ts";
import { UNIT_NAMES, UnitFile } from "./unit_file.ts";
import { NICE_VARIABLE } from "../../../src/os/priority.ts";

const CONF_DIR = new URL("../../../conf", import.meta.url).pathname;
const MASTER = "masterd-jobmanager@.service";

async function shippedConfiguration() {
  const { configuration } = await loadConfiguration({
    confDir: CONF_DIR,
    homeDir: "/opt/masterd",
    environment: {},
    dynamicProperties: [],
    zookeeperNamespace: undefined,
  });
  const { highAvailability: { mode } } = configuration;
  assert.equal(mode.kind, "zookeeper");
  return configuration;
}

async function heldMs(): Promise<number> {
  return leaseBudget((await shippedConfiguration()).zookeeper).heldMs;
}

Deno.test("the watchdog kills a master that hangs before its lease ends, T4", async () => {
  const unit = await UnitFile.read(MASTER);
  assert.ok(unit.milliseconds("WatchdogSec") + 500 < await heldMs());
  // If the daemon died of the signal, systemd would run ExecStopPost= before it kills the command.
  assert.equal(unit.one("WatchdogSignal"), "SIGCONT");
  assert.equal(unit.one("TimeoutAbortSec"), "1ms");
});

Deno.test("the template ends a frozen master as generated units do", async () => {
  const unit = await UnitFile.read(MASTER);
  assert.equal(`ExecStartPost=${unit.one("ExecStartPost")}`, thawLine("system"));
});

Deno.test("processes left by a dead master are killed before its lease ends, T16 and T20", async () => {
  const unit = await UnitFile.read(MASTER);
  assert.equal(unit.one("KillMode"), "mixed");
  assert.deepEqual(unit.all("KillSignal"), []);
  assert.deepEqual(unit.all("SendSIGKILL"), []);
});

Deno.test("systemd leaves it to a worker to stop its command", async () => {
  const unit = await UnitFile.read("masterd-taskmanager.service");
  assert.equal(unit.one("KillMode"), "mixed");
});

for (const name of UNIT_NAMES) {
  Deno.test(`${name} restarts indefinitely, except with an invalid configuration`, async () => {
    const unit = await UnitFile.read(name);
    assert.equal(unit.one("Restart"), "always");
    assert.equal(unit.one("StartLimitIntervalSec"), "0");
    const refused = unit.one("RestartPreventExitStatus").split(" ").map(Number);
    // Damaged data stays damaged; there must be no restart before someone has read the log.
    const data = name.startsWith("masterd-zookeeper") ? [EXIT_UNUSABLE_FILE] : [];
    assert.deepEqual(refused, [EXIT_USAGE, ...data, EXIT_CONFIGURATION]);
  });

  Deno.test(`${name} allows JIT-compiled programs, and writes to one directory`, async () => {
    const unit = await UnitFile.read(name);
    assert.deepEqual(unit.all("MemoryDenyWriteExecute"), []);
    const programs = [...unit.all("ExecStart"), ...unit.all("ExecStopPost")];
    for (const program of programs) {
      assert.match(program, /^-?\/usr\/bin\/env \/opt\/masterd\/(masterd|bin\/)/);
    }
  });
}

for (const name of [MASTER, "masterd-taskmanager.service"] as const) {
  Deno.test(`${name} sets variables that masterd reads, to directories that it may write`, async () => {
    const unit = await UnitFile.read(name);
    const known: readonly string[] = [...ENVIRONMENT_VARIABLES, NICE_VARIABLE];
    assert.equal(unit.environment[NICE_VARIABLE], unit.one("Nice"));
    for (const variable of Object.keys(unit.environment)) assert.ok(known.includes(variable));
    const { MASTERD_SESSION_FILE, FLINK_PID_DIR, FLINK_LOG_DIR } = unit.environment;
    const runtime = `%t/${unit.one("RuntimeDirectory")}`;
    assert.equal(MASTERD_SESSION_FILE, `${runtime}/session`);
    assert.equal(FLINK_PID_DIR, runtime);
    assert.equal(FLINK_LOG_DIR, `%L/${unit.one("LogsDirectory")}`);
    assert.equal(unit.one("RuntimeDirectoryMode"), "0700");
  });

  Deno.test(`${name} uses existing masterd commands and options`, async () => {
    const unit = await UnitFile.read(name);
    for (const line of [unit.one("ExecStart"), unit.one("ExecStopPost")]) {
      const [, , command, ...words] = line.replaceAll("%i", "8081").split(" ");
      const found = COMMANDS[command!];
      assert.ok(found !== undefined && "options" in found, `no command ${command}`);
      parseOptions(words, found.options);
    }
    assert.match(unit.one("ExecStopPost"), / release --session-file \$\{MASTERD_SESSION_FILE\}$/);
  });

  Deno.test(`${name} accepts notifications only from the daemon`, async () => {
    const unit = await UnitFile.read(name);
    assert.equal(unit.one("Type"), "notify");
    assert.equal(unit.one("NotifyAccess"), "main");
  });
}
