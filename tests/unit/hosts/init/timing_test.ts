import assert from "node:assert/strict";
import { KEYS } from "../../../../src/config/keys.ts";
import { loadConfiguration } from "../../../../src/config/read_configuration.ts";
import { addressRemovalOf, stopNeedsOf } from "../../../../src/config/stop_needs.ts";
import { leaseBudget } from "../../../../src/election/lease.ts";
import { KILL_DELAY_MS, unitWatchdogMs } from "../../../../src/supervisor/lease_reserve.ts";
import { runPreflight } from "../../../../src/diagnosis/preflight/preflight.ts";
import { confFiles } from "../../../../src/hosts/init/conf_texts.ts";
import { readExisting } from "../../../../src/hosts/init/existing.ts";
import { planCluster } from "../../../../src/hosts/init/plan.ts";
import { planned, type Texts } from "../../../support/planned_init.ts";
import { TestDirectory } from "../../../support/test_directory.ts";
import { sourceIn } from "../../../support/conf_dir.ts";

const COMMAND = [KEYS.jobmanagerCommand.name, "sleep 1"] as const;
const VIRTUAL_IP = [KEYS.virtualIp.name, "192.0.2.9/24 on eth0"] as const;
const AFTER_STOP = [KEYS.jobmanagerAfterStop.name, "true"] as const;
const WATCHDOG = [KEYS.watchdog.name, "/dev/watchdog"] as const;
const UNITS = [[COMMAND[0], ""], [KEYS.jobmanagerUnits.name, "nginx"]] as const;
const KILLED = [...UNITS, [KEYS.jobmanagerCleanupReserve.name, "if-needed"]] as const;

interface Request {
  settings?: readonly (readonly [string, string])[];
  failoverMs?: number;
  isSecure?: boolean;
}

async function plan({ settings = [], failoverMs, isSecure }: Request): Promise<Texts> {
  const masters = ["a.invalid", "b.invalid", "c.invalid"].map((host) => ({ host }));
  const request = { masters, failoverMs, settings: new Map([COMMAND, ...settings]) };
  await using empty = await TestDirectory.create({});
  const old = await readExisting({ confDir: empty.path(), homeDir: "/" });
  // With the settings of --secure, the checks would need a key.
  const files = await confFiles(planCluster(request, old, { isSecure }), old, { isSecure: false });
  return Object.fromEntries(files.map(({ name, text }) => [name, text]));
}

/** What check-config finds in these files. */
async function check(files: Texts, dynamicProperties: string[] = []) {
  await using directory = await TestDirectory.create({ ...files });
  const confDir = directory.path();
  const loaded = await loadConfiguration(
    sourceIn(confDir, { homeDir: confDir, dynamicProperties }),
  );
  const { problems, warnings } = await runPreflight(loaded, {
    homeDir: confDir,
    zookeeperHome: undefined,
  });
  const messages = [...problems, ...warnings].map(({ message }) => message);
  const { zookeeper, jobmanager: { command } } = loaded.configuration;
  return {
    ...zookeeper,
    command,
    needs: stopNeedsOf(loaded.configuration),
    removal: addressRemovalOf(loaded.configuration),
    messages,
  };
}

const CASES: [Request, sessionMs: number, tickMs: number][] = [
  [{}, 3300, 250],
  [{ settings: [VIRTUAL_IP] }, 3300, 250],
  [{ settings: [VIRTUAL_IP, AFTER_STOP] }, 6000, 250],
  [{ isSecure: true, settings: [VIRTUAL_IP] }, 4000, 250],
  [{ isSecure: true, settings: [AFTER_STOP] }, 6000, 250],
  [{ isSecure: true, settings: [WATCHDOG] }, 12_000, 250],
  [{ isSecure: true, failoverMs: 3300 }, 3300, 250],
  [{ settings: [WATCHDOG] }, 12_000, 250],
  [{ settings: UNITS }, 6000, 250],
  [{ settings: KILLED }, 4000, 250],
  [{ isSecure: true, settings: [...KILLED, VIRTUAL_IP] }, 4000, 250],
  [{ settings: [...KILLED, [KEYS.jobmanagerAfterStopTimeout.name, "10 s"]] }, 14_000, 500],
  [{ settings: [WATCHDOG, VIRTUAL_IP, AFTER_STOP] }, 20_000, 250],
  [{ settings: [AFTER_STOP, [KEYS.jobmanagerAfterStopTimeout.name, "30 s"]] }, 46_000, 250],
  [{ settings: [[KEYS.jobmanagerStopGrace.name, "5 s"]] }, 10_000, 250],
  [{ settings: [[KEYS.tickTime.name, "1 s"]] }, 9000, 1000],
  [{ settings: [[KEYS.sessionTimeout.name, "10 s"]] }, 10_000, 500],
  [{ settings: [[KEYS.quorum.name, "z.invalid:2181"]] }, 10_000, 2000],
  [{ failoverMs: 2000 }, 2000, 125],
  [{ failoverMs: 2500 }, 2500, 125],
  [{ failoverMs: 60_000 }, 60_000, 2000],
];

Deno.test("init writes timing that check-config accepts without a warning", async () => {
  for (const [request, ...expected] of CASES) {
    const { sessionTimeoutMs, tickTimeMs, isFailsafe, messages } = await check(await plan(request));
    assert.deepEqual([sessionTimeoutMs, tickTimeMs, isFailsafe, messages], [...expected, true, []]);
  }
});

Deno.test("check-config rejects a watchdog that cannot work, and names a session that fits", async () => {
  const files = await plan({ settings: [AFTER_STOP] });
  const withWatchdog = (...more: string[]) => check(files, [WATCHDOG.join("="), ...more]);
  assert.match((await withWatchdog()).messages.join(), /reserve 10000 ms, .* at least 16 s/);
  const { messages } = await withWatchdog(`${KEYS.sessionTimeout.name}=16 s`);
  assert.doesNotMatch(messages.join(), /too short/);
  await assert.rejects(withWatchdog(`${KEYS.watchdogTimeout.name}=3 s`), /write at least 4 s/);
  await assert.rejects(withWatchdog(`${KEYS.watchdogTimeout.name}=4500 ms`), /whole number/);
  await assert.rejects(withWatchdog("high-availability=NONE"), /needs a lease/);
  await assert.rejects(check(files, [`${WATCHDOG[0]}=/dev/null`]), /not a watchdog device/);
});

Deno.test("init spends the lease on tolerance, but planned stops keep their time", async () => {
  const { command, removal } = await check(await plan({ settings: [VIRTUAL_IP] }));
  assert.deepEqual([command?.stopGraceMs, command?.stopTimeoutMs, removal], [250, 90_000, "guard"]);
  for (
    const [failoverMs, expected] of [[1500, "guard"], [5000, "guard"], [6000, "kernel"]] as const
  ) {
    const { removal, messages } = await check(await plan({ failoverMs, settings: [VIRTUAL_IP] }));
    assert.equal(removal, expected);
    assert.equal(
      /a healthy command on another host can be stopped/.test(messages.join()),
      failoverMs < 2000,
    );
  }
});

Deno.test("units that a kill ends leave masterd release 0.5 s, and room for the whole reserve", async () => {
  for (const [failoverMs, expected] of [[undefined, "guard"], [6000, "kernel"]] as const) {
    assert.equal(
      (await check(await plan({ failoverMs, settings: [...KILLED, VIRTUAL_IP] }))).removal,
      expected,
    );
  }
  const { needs, ...terms } = await check(await plan({ settings: KILLED }));
  assert.equal(leaseBudget(terms).heldMs - unitWatchdogMs(terms, needs) - KILL_DELAY_MS, 500);
  await assert.rejects(
    plan({ failoverMs: 3000, settings: KILLED }),
    /after-stop-timeout.* at least 4s/,
  );
});

Deno.test("with the times for units that a kill ends, the servers keep their quorum in a stall of 1 s", async () => {
  const limitOf = async (request: Request) =>
    /^syncLimit=(\d+)$/m.exec((await plan(request))["zoo.cfg"]!)?.[1];
  assert.equal(await limitOf({ isSecure: true, settings: [...KILLED, VIRTUAL_IP] }), "5");
  for (const other of [{}, { settings: UNITS }, { settings: KILLED, failoverMs: 6000 }]) {
    assert.equal(await limitOf(other), "4");
  }
});

Deno.test("a key that needs the whole reserve gets a warning with lines that remove it", async () => {
  const files = await plan({ settings: [...KILLED, VIRTUAL_IP] });
  for (const added of [AFTER_STOP.join("="), `${KEYS.fenceAgent.name}=fence_ipmilan`]) {
    const { needs, messages } = await check(files, [added]);
    assert.deepEqual([needs.afterStopMs, messages.length], [2000, 1]);
    const warning = messages.find((text) => /is set, .* 1\.2 s .* instead of 3 s/.test(text))!;
    const lines = [...warning.matchAll(/"(\S+): (.+?)"/g)].map(([, key, value]) =>
      `${key}=${value}`
    );
    assert.deepEqual((await check(files, [added, ...lines])).messages, []);
  }
});

Deno.test("init accepts every failover time from 1.5 s on, unless the settings need more", async () => {
  for (let failoverMs = 1500; failoverMs < 40_000; failoverMs += 100) {
    assert.match((await plan({ failoverMs }))["zoo.cfg"]!, /^maxSessionTimeout=40000$/m);
  }
  await assert.rejects(
    plan({ failoverMs: 2000, settings: [AFTER_STOP] }),
    /too short for a cleanup that alone may take 2000 ms \(after-stop-timeout\); write at least 6s/,
  );
  await assert.rejects(
    plan({ failoverMs: 5000, settings: [[KEYS.sessionTimeout.name, "9 s"]] }),
    /only one of the two/,
  );
  await assert.rejects(plan({ settings: [[KEYS.tickTime.name, "soon"]] }), /tick-time.*"soon"/);
});

Deno.test("an existing cluster keeps its timing, and gets a warning with lines that remove it", async () => {
  for (const settings of [[], [VIRTUAL_IP], [AFTER_STOP]]) {
    const current = await plan({ settings });
    const usual = {
      ...current,
      "flink-conf.yaml": current["flink-conf.yaml"]!.replace(/(session-timeout:).*/, "$1 10 s")
        .replace(/^.*(tick-time|failsafe|stop-grace|\.stop-timeout|removal):.*\n/gm, ""),
      "zoo.cfg": current["zoo.cfg"]!.replace(
        /^tickTime[^]*?maxSessionTimeout.*/m,
        "tickTime=2000\ninitLimit=10\nsyncLimit=5",
      ),
    };
    const files = await planned("", usual);
    const old = await check(files);
    assert.deepEqual(
      [old.sessionTimeoutMs, old.tickTimeMs, old.messages.length],
      [10_000, 2000, 1],
    );
    const [, lines, ...keys] = /write (.*) into zoo.cfg, and (.*) and (.*) into flink-conf/
      .exec(old.messages[0]!)!;
    const rest = files["zoo.cfg"]!.replace(/^(tickTime|initLimit|syncLimit)=.*\n/gm, "");
    const fixed = { ...files, "zoo.cfg": rest + lines!.replaceAll(", ", "\n") };
    assert.deepEqual(
      (await check(fixed, keys.map((line) => line.replace(": ", "=")))).messages,
      [],
    );
  }
});

Deno.test("by default, a hook that systemd's watchdog interrupts is repeated within the lease", async () => {
  for (const servers of [[], [[KEYS.quorum.name, "z.invalid:2181"] as const]]) {
    for (const afterStopMs of [300, 1000, 2000, 5000, 14_000]) {
      const timeout = [KEYS.jobmanagerAfterStopTimeout.name, `${afterStopMs} ms`] as const;
      const { messages, ...terms } = await check(
        await plan({ settings: [AFTER_STOP, timeout, ...servers] }),
      );
      const watchdogMs = unitWatchdogMs(terms, { afterStopMs });
      assert.deepEqual(messages, []);
      assert.ok(watchdogMs >= 2500);
      assert.ok(watchdogMs + 800 + afterStopMs <= leaseBudget(terms).heldMs);
    }
  }
});

Deno.test("a chosen session that is too short for a repeated hook gets a warning with one that fits", async () => {
  const files = await plan({
    failoverMs: 10_000,
    settings: [
      AFTER_STOP,
      [KEYS.jobmanagerAfterStopTimeout.name, "5 s"],
      [KEYS.quorum.name, "z.invalid:2181"],
    ],
  });
  assert.match(
    (await check(files)).messages.join(),
    /can end 1200 ms after the lease.*at least 12 s/,
  );
  assert.deepEqual((await check(files, [`${KEYS.sessionTimeout.name}=12 s`])).messages, []);
});

const FENCE = [KEYS.fenceAgent.name, "fence_x"] as const;
const NO_RESERVE = [KEYS.watchdogReserve.name, "none"] as const;
const DRBD = [
  ...UNITS,
  [KEYS.jobmanagerDrbd.name, "r0"],
  [KEYS.jobmanagerAfterStopTimeout.name, "10s"],
] as const;
const ONLY_HOOKS = [[COMMAND[0], ""], AFTER_STOP] as const;

Deno.test("with a fence agent, a watchdog costs no time, except with only hooks", async () => {
  const cases = [
    [[], 3300],
    [UNITS, 6000],
    [[...DRBD, VIRTUAL_IP], 6000],
    [ONLY_HOOKS, 20_000],
  ] as const;
  for (const [settings, expectedMs] of cases) {
    const { sessionTimeoutMs, needs, messages } = await check(
      await plan({ settings: [...settings, WATCHDOG, FENCE] }),
    );
    assert.deepEqual(
      [sessionTimeoutMs, needs.watchdogTimeoutMs !== undefined],
      [expectedMs, settings === ONLY_HOOKS],
    );
    assert.deepEqual(messages.filter((text) => /lease|ZooKeeper's leader/.test(text)), []);
  }
});

Deno.test("watchdog-reserve: none is refused without a fence agent, and with only hooks", async () => {
  await assert.rejects(
    check(await plan({ settings: [WATCHDOG, NO_RESERVE] })),
    /none needs masterd.jobmanager.fence-agent/,
  );
  await assert.rejects(
    check(await plan({ settings: [...ONLY_HOOKS, WATCHDOG, FENCE, NO_RESERVE] })),
    /hooks alone/,
  );
});

Deno.test("the servers of a short lease on DRBD also grant the lease with the reserve", async () => {
  assert.match(
    (await plan({ settings: [...DRBD, VIRTUAL_IP, WATCHDOG, FENCE] }))["zoo.cfg"]!,
    /^maxSessionTimeout=54000$/m,
  );
});
