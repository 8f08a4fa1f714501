import assert from "node:assert/strict";
import type { UnitLimits } from "../../../src/supervisor/command_options.ts";
import { type Definition, DISK, SHOP } from "../systemd.ts";
import { pass, test, type UnitHost } from "./unit_host.ts";

const MINUTE = 60_000;
const PAIR = { "db.service": {}, "app.service": {} };
const limited = (time: string): Definition => ({ TimeoutStartUSec: time, TimeoutStopUSec: time });

/** The step must last until the time, give or take a round of questions to systemd. */
async function assertStep(host: UnitHost, kind: string, ms: number): Promise<void> {
  await pass(ms - 500);
  const { forMs = 0, ...step } = host.report.unitStep ?? {};
  assert.deepEqual([step, forMs > ms - 1000], [{ unit: "app.service", kind }, true]);
  await pass(11_000);
  assert.ok((host.report.unitStep?.forMs ?? 0) < ms);
}

const TIMES: Record<string, { file: Definition; ms: number; limits?: UnitLimits; end: string }> = {
  "its own time": { file: limited("3min"), ms: 3 * MINUTE, end: "timeout" },
  "the extensions that it requests": {
    file: { extendsTime: true },
    ms: 32 * MINUTE,
    end: "stopped",
  },
  "30 minutes without a limit": { file: limited("infinity"), ms: 30 * MINUTE, end: "killed" },
  "the configured time": {
    file: {},
    limits: { startMs: 20_000, stopMs: 20_000 },
    ms: 20_000,
    end: "killed",
  },
};

for (const [name, { file, ms, limits, end }] of Object.entries(TIMES)) {
  test(
    `a start gets ${name}`,
    { ...PAIR, "app.service": { ...file, startMs: 32 * MINUTE } },
    async (host) => {
      await host.open({ unitLimits: limits });
      await host.elect();
      await assertStep(host, "starting", ms);
      assert.equal(host.isReady, end === "stopped");
      assert.deepEqual(host.events.filter((event) => event.endsWith("db")), ["start db"]);
    },
  );

  test(`a stop gets ${name}, and the next unit its own`, {
    "db.service": { stopMs: 15_000 },
    "app.service": { ...file, stopMs: 32 * MINUTE },
  }, async (host) => {
    await host.open({ unitLimits: limits });
    await host.lead();
    const [events] = await Promise.all([host.stop(), assertStep(host, "stopping", ms)]);
    assert.deepEqual(
      [events, host.command.wasKilled],
      [`${end} app, stopped db`, end !== "stopped"],
    );
  });
}

test("starts and stops end with the unit, not with systemctl", {
  ...PAIR,
  "app.service": { startMs: 9000, stopMs: 9000 },
}, async (host) => {
  for (const ms of [1000, 12_000]) host.actor.after(ms, () => host.reexecute());
  assert.equal(await host.lead(), "start db, start app");
  assert.equal(await host.stop(), "stopped app, stopped db");
});

test("a silent systemd stops no service, and prevents no stop", PAIR, async (host) => {
  await host.lead();
  host.actor.freeze(Infinity);
  assert.deepEqual([await host.eventsAfter(2 * MINUTE), host.isReady], ["", true]);
  assert.equal(await host.stop(), "killed app, killed db");
});

test("after failed checks, the last service gets the grace period, and the others 90 s", {
  "cache.service": { ...limited("1h"), stopMs: 95_000 },
  "db.service": { stopMs: 80_000 },
  "app.service": { stopMs: 2000 },
}, async (host) => {
  await host.lead();
  host.checkWith(() => host.events.length > 0);
  assert.match(
    await host.eventsAfter(4 * MINUTE),
    /^killed app, stopped db, killed cache, start cache/,
  );
});

for (const savedPaths of [[], ["/etc/app"]]) {
  test(
    `a unit that cannot start ${
      savedPaths[0] ? "stops all for saved files" : "leaves the earlier ones running"
    }`,
    {
      ...PAIR,
      "app.service": { failsToStart: true },
    },
    async (host) => {
      await host.open({}, { savedPaths });
      await host.elect();
      const between = savedPaths[0] ? "stopped db, start db, " : "";
      assert.match(
        await host.eventsAfter(2500),
        new RegExp(`^start db, start app, ${between}start app`),
      );
      assert.equal(host.states, savedPaths[0] ? "inactive failed" : "active failed");
    },
  );
}

test("a crash restarts the unit and those after it", SHOP, async (host) => {
  await host.lead();
  host.kill("db");
  assert.equal(await host.eventsAfter(3000), "killed db, stopped app, start db, start app");
});

test("a unit that dies while a later one starts is restarted", {
  ...PAIR,
  "app.service": { startMs: MINUTE },
}, async (host) => {
  await host.elect();
  await pass(1000);
  host.kill("db");
  assert.equal(await host.eventsAfter(3000), "start db, start app, killed db, start db, start app");
  assert.match(JSON.stringify(host.command.status), /db.service has failed/);
});

test(
  "an operator's restart is no failure",
  { "app.service": { startMs: 80_000 } },
  async (host) => {
    await host.lead();
    host.checkWith(() => host.unit("app").state.ActiveState === "active");
    void host.unit("app").request("restart");
    await assertStep(host, "starting", 80_000);
    assert.deepEqual([await host.eventsAfter(0), host.isReady], ["stopped app, start app", true]);
  },
);

test("a bad restart shows at once, and gets only ready-timeout", PAIR, async (host) => {
  await host.lead();
  host.checkWith(() => host.events.length === 0);
  await host.unit("app").request("restart");
  await pass(1000);
  assert.ok(!host.isReady);
  await pass(MINUTE - 2000);
  assert.equal(host.events.length, 2);
  assert.match(await host.eventsAfter(3000), /start app, stopped app/);
});

for (const [name, silenceMs] of Object.entries({ "calls it active": 0, "is silent": Infinity })) {
  test(`a daemon without processes has failed if systemd ${name}`, {
    "app.service": { Type: "forking", RemainAfterExit: "yes" },
  }, async (host) => {
    await host.lead();
    host.actor.freeze(silenceMs);
    host.kill("app");
    await pass(Math.min(silenceMs + 1000, 10_000));
    assert.ok(!host.isReady);
    assert.match(JSON.stringify(host.command.status), /app.service has no process left/);
  });
}

test("a oneshot service needs no process, nor one that never had any", {
  "rules.service": { Type: "forking", RemainAfterExit: "yes", leavesProcesses: false },
  "vg.service": { ...SHOP["vg.service"], leavesProcesses: true },
}, async (host) => {
  await host.lead();
  host.kill("vg");
  assert.equal(await host.eventsAfter(20_000), "killed vg");
});

const ONESHOT_DAEMON = {
  "vg.service": SHOP["vg.service"],
  "pbx.service": { ...SHOP["vg.service"], leavesProcesses: true },
};

test(
  "a oneshot service that has lost its daemon is reported, and not restarted",
  ONESHOT_DAEMON,
  async (host) => {
    await host.lead();
    await pass(6000);
    host.kill("pbx");
    await pass(1000);
    assert.deepEqual(await host.problems(), ["empty pbx.service"]);
    assert.deepEqual([await host.eventsAfter(MINUTE), host.isReady], ["killed pbx", true]);
    await host.unit("pbx").request("restart");
    await pass(1000);
    assert.deepEqual(await host.problems(), []);
    host.kill("pbx");
    await pass(1000);
    assert.deepEqual(await host.problems(), ["empty pbx.service"]);
    host.command.reconfigure({
      ...host.command.settings,
      ready: { kind: "command", argv: ["true"] },
    });
    assert.equal(host.report.unitProblems, undefined);
  },
);

test("a short helper of a oneshot service is no daemon", ONESHOT_DAEMON, async (host) => {
  await host.lead();
  await pass(2000);
  host.kill("pbx");
  await pass(MINUTE);
  assert.deepEqual(await host.problems(), []);
});

test("a restart or stop of a oneshot service is not the death of its daemon", {
  "pbx.service": { ...ONESHOT_DAEMON["pbx.service"], startMs: 1000, stopMs: 1000 },
}, async (host) => {
  await host.lead();
  for (const act of [() => host.unit("pbx").request("restart"), () => host.stop()]) {
    await pass(MINUTE);
    const done = act();
    for (let ms = 0; ms < 5000; ms += 50) {
      await pass(50);
      assert.equal(host.report.unitProblems, undefined);
    }
    await done;
  }
});

test("a partial stop keeps the earlier units, and rests the checks", SHOP, async (host) => {
  await host.lead();
  host.checkWith(() => host.hasProcesses("app"));
  assert.equal(await host.stop("db.service"), "stopped app, stopped db");
  await host.start("db");
  assert.deepEqual(
    [await host.eventsAfter(2 * MINUTE), host.states],
    ["", "active active inactive inactive"],
  );
  host.command.switch.set("running");
  assert.deepEqual([await host.eventsAfter(1000), host.isReady], ["start db, start app", true]);
});

test(
  "a partial stop applies to a new leader, can be changed, and ends in a cleanup",
  SHOP,
  async (host) => {
    await host.open();
    assert.equal(await host.stop("db.service"), "");
    assert.equal(await host.lead(), "start vg, start srv.mount");
    assert.equal(await host.stop(), "stopped srv.mount, stopped vg");
    assert.equal(await host.stop("app.service"), "start vg, start srv.mount, start db");
    assert.deepEqual([await host.crash(), host.active], [undefined, ""]);
  },
);

test("a partial stop reports a busy mount, and kills no stranger", SHOP, async (host) => {
  await host.lead();
  host.fileSystem().user = "shell";
  await assert.rejects(host.stop("srv.mount"), /cannot stop srv.mount/);
  assert.deepEqual(host.events, ["stopped app", "stopped db"]);
});

test("a repeated partial stop releases a mount that was busy", SHOP, async (host) => {
  await host.lead();
  host.fileSystem().user = "shell";
  await assert.rejects(host.stop("srv.mount"));
  host.fileSystem().user = undefined;
  await host.stop("srv.mount");
  assert.equal(host.active, "vg");
});

test("only an operator starts the units while another master has the disk", SHOP, async (host) => {
  const ask = () => Promise.resolve([{ unit: "srv.mount", device: DISK }]);
  await host.open({}, { peers: { others: () => ["b"], ask } });
  host.command.diskHolders!.override();
  await host.elect();
  assert.equal(await host.eventsAfter(2 * MINUTE), "");
  host.command.diskHolders!.override();
  await pass(1000);
  assert.deepEqual([host.isReady, host.report.awaitedDisks], [true, undefined]);
});

test("a leader waits for the disk, whichever other master has it", SHOP, async (host) => {
  let holder: string | undefined = "c";
  const ask = (master: string) =>
    Promise.resolve(master === holder ? [{ unit: "srv.mount", device: DISK }] : []);
  await host.open({}, { peers: { others: () => ["b", "c", "d"], ask } });
  await host.elect();
  assert.equal(await host.eventsAfter(5000), "");
  holder = undefined;
  await pass(1000);
  assert.ok(host.isReady);
});

test("a leader logs the silent master for which it does not wait", SHOP, async (host) => {
  const ask = () => Promise.reject(new Error("no answer"));
  await host.open({}, { peers: { others: () => ["b"], ask } });
  await host.lead();
  assert.match(host.world.trace.join("\n"), /not waiting for a silent master.* master=b/);
});

test("no unit starts on a disk that was mounted before the term", SHOP, async (host) => {
  host.fileSystem().paths.add("/mnt");
  await host.elect();
  assert.equal(await host.eventsAfter(MINUTE), "");
  assert.match(JSON.stringify(host.command.status), /umount --all-targets/);
  host.fileSystem().paths.clear();
  await pass(MINUTE);
  assert.ok(host.isReady);
});
