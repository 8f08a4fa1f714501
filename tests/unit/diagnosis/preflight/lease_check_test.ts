import assert from "node:assert/strict";
import { ConfigError, formatProblem, type Place } from "../../../../src/base/config_error.ts";
import type { LoadedConfiguration } from "../../../../src/config/read_configuration.ts";
import { parseZooCfg } from "../../../../src/config/zoo_cfg/zoo_cfg.ts";
import {
  checkLease,
  checkServerTicks,
  requireLease,
  summarizeLease,
} from "../../../../src/diagnosis/preflight/lease_check.ts";
import { longestStopGrace } from "../../../../src/supervisor/lease_reserve.ts";
import { leaseBudget } from "../../../../src/election/lease.ts";
import { load as loadText } from "../../../support/conf_dir.ts";

const SESSION_TIMEOUT = "high-availability.zookeeper.client.session-timeout";
const FILE = "conf/flink-conf.yaml";

/** Loads a configuration with these lines, which start at line 5 of the file. */
async function load(...lines: string[]): Promise<LoadedConfiguration> {
  return await loadText(`high-availability: zookeeper
high-availability.zookeeper.quorum: localhost:2181
high-availability.cluster-id: /cluster_one
high-availability.storageDir: /state
${lines.join("\n")}
`);
}

async function report(...lines: string[]) {
  const { problems, warnings } = checkLease(await load(...lines));
  return { problems: problems.map(formatProblem), warnings: warnings.map(formatProblem) };
}

const NOTHING = { problems: [], warnings: [] };
const COMMAND = "masterd.jobmanager.command: java -jar app.jar";

Deno.test("checkLease() accepts the defaults", async () => {
  assert.deepEqual(await report(), NOTHING);
  assert.deepEqual(await report(COMMAND), NOTHING);
  assert.deepEqual(await report(COMMAND, `${SESSION_TIMEOUT}: 10 s`), NOTHING);
});

Deno.test("longestStopGrace() allows the default for every session of at least two ticks (T18)", () => {
  for (let sessionTimeoutMs = 1000; sessionTimeoutMs <= 120_000; sessionTimeoutMs += 37) {
    for (const parts of [2, 2.01, 2.5, 3, 4, 7, 20, 100, 1000]) {
      const terms = { sessionTimeoutMs, tickTimeMs: sessionTimeoutMs / parts };
      assert.ok(longestStopGrace(terms) >= sessionTimeoutMs / 4, JSON.stringify(terms));
    }
  }
});

Deno.test("longestStopGrace() is shorter than the lease, and never negative", () => {
  for (let sessionTimeoutMs = 1; sessionTimeoutMs <= 60_000; sessionTimeoutMs += 13) {
    for (const tickTimeMs of [1, 10, 200, 2000, 60_000]) {
      const longest = longestStopGrace({ sessionTimeoutMs, tickTimeMs });
      const { heldMs } = leaseBudget({ sessionTimeoutMs, tickTimeMs });
      assert.ok(
        longest >= 0 && longest <= Math.max(0, heldMs),
        `${sessionTimeoutMs} ${tickTimeMs}`,
      );
    }
  }
});

Deno.test("checkLease() refuses a stop grace period longer than the lease allows (T18)", async () => {
  const grace = "masterd.jobmanager.stop-grace: 60 s";
  assert.deepEqual(await report(`${SESSION_TIMEOUT}: 10 s`, COMMAND, grace), {
    problems: [
      `${FILE}:7: masterd.jobmanager.stop-grace: 60000 ms do not fit into a lease: with a session ` +
      "timeout of 10000 ms, ticks of 2000 ms and a margin of 500 ms a lease has at least 7100 ms " +
      "left, and a sixth of that is reserved for the response time of ZooKeeper; write at most 5916 ms, " +
      `or a longer ${SESSION_TIMEOUT}`,
    ],
    warnings: [],
  });
});

Deno.test("checkLease() accepts the longest stop grace period that it suggests, and no longer one", async () => {
  const lines = (ms: number) => [COMMAND, `masterd.jobmanager.stop-grace: ${ms} ms`];
  assert.deepEqual(await report(`${SESSION_TIMEOUT}: 10 s`, ...lines(5916)), NOTHING);
  assert.equal((await report(`${SESSION_TIMEOUT}: 10 s`, ...lines(5917))).problems.length, 1);
});

Deno.test("checkLease() ignores the stop grace period without a command", async () => {
  assert.deepEqual(await report("masterd.jobmanager.stop-grace: 60 s"), NOTHING);
});

Deno.test("checkLease() warns about a stop grace period too long for the timeout of a default server", async () => {
  const { problems, warnings } = await report(COMMAND, "masterd.jobmanager.stop-grace: 40 s");
  assert.deepEqual(problems, []);
  assert.equal(warnings.length, 1);
  assert.match(warnings[0]!, /^conf\/flink-conf.yaml:6: masterd.jobmanager.stop-grace: if the /);
  assert.match(warnings[0]!, /a session timeout of 40000 ms, .* write at most 29666 ms, or set /);
});

Deno.test("checkLease() reports the session timeout if the default stop grace period does not fit", async () => {
  const { problems } = await report(COMMAND, `${SESSION_TIMEOUT}: 400 ms`);
  assert.match(
    problems.join(),
    /^conf\/flink-conf.yaml:6: masterd.jobmanager.stop-grace: 100 ms do/,
  );
});

Deno.test("checkLease() refuses a tick time longer than half the session timeout", async () => {
  const lines = [`${SESSION_TIMEOUT}: 5 s`, "masterd.zookeeper.tick-time: 3 s"];
  assert.deepEqual(await report(...lines), {
    problems: [
      `${FILE}:6: masterd.zookeeper.tick-time: servers with ticks of 3000 ms grant sessions of ` +
      `6000 ms to 60000 ms, and ${SESSION_TIMEOUT} is 5000 ms; write at most 2500 ms, as in the ` +
      "servers' zoo.cfg, or a session timeout of at least 6000 ms",
    ],
    warnings: [],
  });
  assert.deepEqual(
    await report(`${SESSION_TIMEOUT}: 6 s`, "masterd.zookeeper.tick-time: 3 s"),
    NOTHING,
  );
});

Deno.test("checkLease() warns about a session timeout too short for the usual tick time", async () => {
  assert.deepEqual(await report(`${SESSION_TIMEOUT}: 2 s`, COMMAND), {
    problems: [],
    warnings: [
      `${FILE}:5: ${SESSION_TIMEOUT}: servers with ticks of 2000 ms grant sessions of 4000 ms to ` +
      `40000 ms, and ${SESSION_TIMEOUT} is 2000 ms: they will raise it to 4000 ms; write that, or ` +
      "give the servers a smaller tickTime and set masterd.zookeeper.tick-time to the same",
    ],
  });
});

Deno.test("checkLease() warns about a session timeout too long for a small tick time", async () => {
  const { problems, warnings } = await report("masterd.zookeeper.tick-time: 100 ms", COMMAND);
  assert.deepEqual(problems, []);
  assert.match(warnings[0]!, /:5: masterd.zookeeper.tick-time: .* they will shorten it to 2000 ms/);
  assert.match(warnings[1]!, /:5: masterd.jobmanager.stop-grace: if the .* 15000 ms do not fit/);
});

Deno.test("checkLease() reports the origin of a value that is not from the file", async () => {
  const loaded = await load(COMMAND, "masterd.jobmanager.stop-grace: 60 s");
  const places = new Map<string, Place>([["masterd.jobmanager.stop-grace", { origin: "-D" }]]);
  const { problems } = checkLease({ ...loaded, places });
  assert.match(problems.map(formatProblem).join(), /^-D: masterd.jobmanager.stop-grace: 60000 ms/);
});

for (const mode of ["NONE", "my/ha.js"]) {
  Deno.test(`checkLease() reports nothing in mode ${mode}`, async () => {
    const loaded = await loadText(`high-availability: ${mode}
${SESSION_TIMEOUT}: 1 s
masterd.zookeeper.tick-time: 10 s
masterd.jobmanager.stop-grace: 60 s
${COMMAND}
`);
    assert.deepEqual(checkLease(loaded), NOTHING);
    assert.deepEqual(checkServerTicks(loaded, parseZooCfg("tickTime=60000\n", "conf/zoo.cfg")), []);
  });
}

Deno.test("requireLease() throws the problems, but not the warnings", async () => {
  const refused = await load(COMMAND, "masterd.jobmanager.stop-grace: 60 s");
  assert.throws(() => requireLease(refused), ConfigError);
  const doubtful = await load(`${SESSION_TIMEOUT}: 2 s`);
  assert.doesNotThrow(() => requireLease(doubtful));
});

Deno.test("checkServerTicks() warns about servers with a longer tick time than the lease assumes", async () => {
  const loaded = await load();
  const ticks = (text: string) =>
    checkServerTicks(loaded, parseZooCfg(text, "conf/zoo.cfg")).map(formatProblem);
  assert.deepEqual(ticks("tickTime=2000\n"), []);
  assert.deepEqual(ticks("tickTime=500\n"), []);
  const said =
    "conf/zoo.cfg: tickTime: ticks of 3000 ms are longer than masterd.zookeeper.tick-time, " +
    "2000 ms, with which leases are calculated: a leader could rely on its lease for too long; " +
    "set masterd.zookeeper.tick-time to 3000 ms";
  assert.deepEqual(ticks("tickTime=3000\n"), [said]);
  // In that case the scripts start servers with a tick time of 2 s.
  assert.deepEqual(ticks("clientPort=2181\n"), []);
});

Deno.test("summarizeLease() returns the length of the lease, and nothing without ZooKeeper", async () => {
  assert.deepEqual(summarizeLease(await load(`${SESSION_TIMEOUT}: 10 s`)), {
    sessionTimeoutMs: 10_000,
    marginMs: 500,
    heldMs: 7100,
    longestStopGraceMs: 5916,
  });
  assert.equal(summarizeLease(await loadText("high-availability: NONE\n")), undefined);
});

Deno.test("summarizeLease() uses the session timeout that the servers grant", async () => {
  const granted = (loaded: LoadedConfiguration, text?: string) =>
    summarizeLease(loaded, text === undefined ? undefined : parseZooCfg(text, "conf/zoo.cfg"))
      ?.sessionTimeoutMs;
  const loaded = await load("");
  assert.equal(granted(loaded), 40_000);
  assert.equal(granted(loaded, "maxSessionTimeout=-1"), 40_000);
  assert.equal(granted(loaded, "maxSessionTimeout=50000"), 50_000);
  assert.equal(granted(await load(`${SESSION_TIMEOUT}: 1 s`)), 4000);
});

/** The messages for a session of that many seconds, on servers with these lines in zoo.cfg. */
async function messagesFor(seconds: number, limits: string, ...lines: string[]): Promise<string[]> {
  const loaded = await load(`${SESSION_TIMEOUT}: ${seconds} s`, ...lines);
  const { problems, warnings } = checkLease(loaded, parseZooCfg(limits, "conf/zoo.cfg"));
  return [...problems, ...warnings].map(formatProblem);
}

const SHORT_STOP = [
  COMMAND,
  "masterd.zookeeper.tick-time: 250 ms",
  "masterd.jobmanager.stop-grace: 250 ms",
];

for (
  const [name, neededS, ...lines] of [
    ["a watchdog", 9, "masterd.jobmanager.watchdog: /dev/watchdog"],
    [
      "a repeated hook",
      6,
      "masterd.jobmanager.after-stop: /bin/true",
      "masterd.jobmanager.after-stop-timeout: 2 s",
    ],
  ] as const
) {
  Deno.test(`checkLease() names each setting that keeps the session too short for ${name}`, async () => {
    const check = (seconds: number, maxMs: number) =>
      messagesFor(seconds, `maxSessionTimeout=${maxMs}`, ...SHORT_STOP, ...lines);
    const advice = async (seconds: number, maxMs: number) =>
      /; set (.*?)(?:, or shorten .*)?$/m.exec((await check(seconds, maxMs)).join("\n"))?.[1];
    const session = `${SESSION_TIMEOUT} to at least ${neededS} s`;
    const limit = `maxSessionTimeout in conf/zoo.cfg to at least ${neededS * 1000}`;
    assert.equal(await advice(30, 4000), limit);
    assert.equal(await advice(4, 40_000), session);
    assert.equal(await advice(4, 4000), `${session}, and ${limit}`);
    assert.deepEqual(await check(neededS, neededS * 1000), []);
  });
}

Deno.test("checkLease() derives no limit from the ticks if zoo.cfg sets it", async () => {
  assert.deepEqual(await messagesFor(12, "maxSessionTimeout=8000", ...SHORT_STOP), [
    `conf/zoo.cfg: maxSessionTimeout: the servers will shorten ${SESSION_TIMEOUT} from 12000 ms ` +
    "to 8000 ms; write at least 12000",
  ]);
  const [tooShort] = await messagesFor(2, "minSessionTimeout=10000");
  assert.match(
    tooShort!,
    / is 2000 ms, less than two ticks of 2000 ms; write at least 4000 ms, or give /,
  );
  const refusal = async (limits: string) =>
    (await messagesFor(4, limits, "masterd.zookeeper.tick-time: 3 s"))[0]!;
  assert.match(await refusal("maxSessionTimeout=90000"), /sessions of 6000 ms to 90000 ms/);
  assert.match(await refusal("minSessionTimeout=300"), /4000 ms, less than two ticks of 3000 ms;/);
  const [grace] = await messagesFor(60, "maxSessionTimeout=8000", COMMAND);
  assert.match(grace!, /shorten the session timeout: .* a session timeout of 8000 ms, /);
});
