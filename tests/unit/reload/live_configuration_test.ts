import assert from "node:assert/strict";
import { loadConfiguration } from "../../../src/config/read_configuration.ts";
import { defectsOf } from "../../../src/master/policy/defects.ts";
import { LiveConfiguration } from "../../../src/reload/live_configuration.ts";
import { clusterConf } from "../../support/daemons/masterd_home.ts";

const { signal } = new AbortController();
const COMMAND = "masterd.jobmanager.command: app 7000\nmasterd.jobmanager.ready: 7000\n";

/** A master whose `conf` is a link that each deployment replaces. */
async function deployed(initial = COMMAND) {
  const homeDir = await Deno.makeTempDir();
  const source = {
    homeDir,
    confDir: `${homeDir}/conf`,
    environment: {},
    dynamicProperties: ["masterd.jobmanager.health-failures=7"],
  };
  const deploy = async (conf: string, masters: string | null = "a:1") => {
    const version = await Deno.makeTempDir({ dir: homeDir });
    await Deno.writeTextFile(
      `${version}/flink-conf.yaml`,
      clusterConf("localhost:2181", "8 s", conf),
    );
    if (masters !== null) await Deno.writeTextFile(`${version}/masters`, masters);
    await Deno.symlink(version, `${homeDir}/next`);
    await Deno.rename(`${homeDir}/next`, source.confDir);
  };
  await deploy(initial);
  const live = await LiveConfiguration.open(await loadConfiguration(source), {
    role: "master",
    source,
  });
  return {
    applied: live.applied,
    defects: () =>
      defectsOf({ isElected: true, lostKeys: live.lostKeys }).map(({ level }) => level),
    reload: (...files: Parameters<typeof deploy>) =>
      deploy(...files).then(() => live.reload(signal)),
    [Symbol.asyncDispose]: () => Deno.remove(homeDir, { recursive: true }),
  };
}

Deno.test("reload() applies added and removed keys and priorities, and keeps -D", async () => {
  await using master = await deployed();
  const more =
    "high-availability.failback-delay: 9 s\nmasterd.jobmanager.health-failures: 1\nenv.log.max: 10";
  assert.deepEqual(await master.reload(COMMAND + more, "a:1 priority=5"), {
    applied: ["high-availability.failback-delay", "conf/masters"],
    needsRestart: [],
  });
  const { configuration, masters } = master.applied.value;
  assert.equal(configuration.highAvailability.failbackDelayMs, 9000);
  assert.equal(configuration.jobmanager.command?.health.failures, 7);
  assert.equal(masters[0]!.priority, 5);
  await master.reload(COMMAND);
  assert.equal(master.applied.value.configuration.highAvailability.failbackDelayMs, undefined);
});

Deno.test("reload() keeps all that depends on a change that needs a restart, and lists it until it is undone", async () => {
  await using master = await deployed();
  const { command } = master.applied.value.configuration.jobmanager;
  const timeout = "high-availability.zookeeper.client.session-timeout";
  for (const level of ["WARN", "ERROR"]) {
    const conf = `${COMMAND.replaceAll("7000", "7001")}${timeout}: 20 s\nenv.log.level: ${level}`;
    assert.deepEqual(await master.reload(conf), {
      applied: ["env.log.level"],
      needsRestart: ["masterd.jobmanager.command", "masterd.jobmanager.ready", timeout],
    });
    assert.deepEqual(master.applied.value.configuration.jobmanager.command, command);
  }
  assert.deepEqual((await master.reload(COMMAND)).needsRestart, []);
});

Deno.test("reload() changes nothing if any file is invalid or has disappeared", async () => {
  await using master = await deployed();
  const before = master.applied.value;
  const valid = `${COMMAND}env.log.level: WARN\n`;
  await assert.rejects(master.reload(`${valid}env.log.max: many`, "b:1"), /flink-conf.yaml:\d+/);
  await assert.rejects(master.reload(`${valid}masterd.jobmanager.stop-grace: 1 h`), /lease/);
  await assert.rejects(master.reload(valid, ""), /lists no master/);
  await assert.rejects(master.reload(valid, null), /no such file/);
  assert.equal(master.applied.value, before);
  assert.deepEqual((await master.reload(valid)).applied, ["env.log.level"]);
});

Deno.test("reload() rejects a misspelled key only if a setting in use would be lost", async () => {
  await using master = await deployed();
  await assert.rejects(
    master.reload(COMMAND.replace("ready", "redy")),
    /flink-conf.yaml:\d+: masterd.jobmanager.redy: .* masterd.jobmanager.ready would no longer be set/,
  );
  const harmless = `${COMMAND}masterd.jobmanager.redy: 1\nmasterd.notfy: mail`;
  assert.deepEqual(await master.reload(harmless), { applied: [], needsRestart: [] });
  const { applied } = await master.reload("masterd.jobmanager.command: app 7000");
  assert.deepEqual(applied, ["masterd.jobmanager.ready"]);
});

Deno.test("a master that has started with a misspelled command is down until the line is deleted", async () => {
  await using master = await deployed("masterd.jobmanager.comand: app");
  assert.deepEqual(master.defects(), ["down"]);
  await master.reload("masterd.jobmanager.command: app");
  assert.deepEqual(master.defects(), ["down"]);
  await master.reload("");
  assert.deepEqual(master.defects(), []);
});

Deno.test("a misspelled key impairs a master only if its command or address is lost", async () => {
  await using spare = await deployed(
    `${COMMAND}masterd.jobmanager.comand: old\nmasterd.notfy: mail`,
  );
  assert.deepEqual(spare.defects(), []);
  await using lacking = await deployed(`${COMMAND}masterd.jobmanager.virtal-ip: 10.0.0.9/24`);
  assert.deepEqual(lacking.defects(), ["partial"]);
});
