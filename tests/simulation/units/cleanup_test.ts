import assert from "node:assert/strict";
import { decodeRecord } from "../../../src/supervisor/release/session_record.ts";
import { DISK, RESOURCE, SHOP, STOP_POST_MS } from "../systemd.ts";
import { pass, test, type UnitHost } from "./unit_host.ts";

const DATABASE = { "srv.mount": SHOP["srv.mount"], "db.service": {} };
const TIDY = { ...DATABASE, "db.service": { ExecStopPost: "{ path=/bin/tidy ; }" } };

async function assertUnmountsWithin(ms: number, host: UnitHost): Promise<void> {
  const [left, disk] = await Promise.all([
    host.crash(),
    new Promise((resolve) => host.world.actor.after(ms, () => resolve(host.findDisk()))),
  ]);
  assert.deepEqual([left, disk], [undefined, undefined]);
}

test("a cleanup kills the daemons, and then releases the rest in reverse", {
  ...SHOP,
  "export.service": RESOURCE,
}, async (host) => {
  await host.lead();
  for (const _ of [1, 2]) assert.equal(await host.crash(), undefined);
  assert.equal(
    await host.eventsAfter(0),
    "killed app, killed db, stopped export, stopped srv.mount, stopped vg",
  );
});

test("known units and a busy disk need no answer from systemd", DATABASE, async (host) => {
  await host.setUp({ "part.service": { PartOf: "db.service", WantedBy: "multi-user.target" } });
  await host.lead();
  host.fileSystem().user = "shell";
  host.actor.freeze(Infinity);
  await assertUnmountsWithin(300, host);
  assert.equal(await host.eventsAfter(0), "killed part, killed db, killed shell");
});

test("the question for newcomers does not delay the unmount", DATABASE, async (host) => {
  await host.lead();
  host.install("later.service", { PartOf: "db.service", stopMs: Infinity });
  await host.start("later");
  host.actor.freeze(1000);
  await assertUnmountsWithin(300, host);
  assert.ok(!host.hasProcesses("later"));
});

for (const [name, file] of Object.entries({ "job.timer": {}, "export.service": RESOURCE })) {
  test(`without systemd, ${name} fails the cleanup, but the disk is freed`, {
    ...DATABASE,
    [name]: file,
  }, async (host) => {
    await host.lead();
    host.actor.freeze(3000);
    assert.ok((await host.crash())?.includes(name));
    assert.equal(host.findDisk(), undefined);
    assert.equal(await host.crash(), undefined);
  });
}

test("a cleanup outlasts a re-execution of systemd", SHOP, async (host) => {
  await host.lead();
  for (let ms = 0; ms < 300; ms += 3) host.actor.after(ms, () => host.reexecute());
  assert.deepEqual([await host.crash(), host.active], [undefined, ""]);
});

test(
  "ExecStopPost= runs, but neither fails the cleanup nor delays the unmount",
  TIDY,
  async (host) => {
    await host.lead();
    await assertUnmountsWithin(100, host);
    assert.equal(await host.crash(), undefined);
    assert.equal(await host.eventsAfter(STOP_POST_MS), "killed db, stopped srv.mount, tidied db");
  },
);

test("ExecStopPost= survives a slow unmount", TIDY, async (host) => {
  await host.lead();
  host.fileSystem().flushMs = 1000;
  assert.equal(await host.crash(), undefined);
  assert.match(await host.eventsAfter(STOP_POST_MS), /tidied db/);
});

test("a daemon with ExecStopPost= is killed in each term", TIDY, async (host) => {
  await host.lead();
  host.command.switch.restart();
  await pass(1000);
  host.actor.freeze(Infinity);
  await assertUnmountsWithin(300, host);
  assert.ok(!host.hasProcesses("db"));
});

test(
  "a process that survives SIGKILL fails the cleanup",
  { "db.service": { survivesKill: true } },
  async (host) => {
    await host.lead();
    assert.match(`${await host.crash()}`, /db.service survive/);
  },
);

test("a failed stop action counts until reset-failed", {
  "vg.service": { ...RESOURCE, failsToStop: true },
}, async (host) => {
  await host.lead();
  for (const _ of [1, 2]) {
    assert.match(`${await host.crash()}`, /systemctl reset-failed vg.service/);
  }
  host.unit("vg").state.ActiveState = "inactive";
  assert.deepEqual([await host.crash(), host.events], [undefined, []]);
});

test(
  "a failed start does not hide a failed stop action",
  { "vg.service": RESOURCE },
  async (host) => {
    await host.lead();
    Object.assign(host.unit("vg").file, { failsToStop: true, failsToStart: true });
    host.command.switch.restart();
    assert.equal(await host.eventsAfter(500), "start vg");
    assert.match(`${await host.crash()}`, /reset-failed/);
  },
);

test("a late stop action fails the cleanup until it has ended", {
  "vg.service": { ...RESOURCE, stopMs: 3000 },
}, async (host) => {
  await host.lead();
  assert.match(`${await host.crash()}`, /vg.service is not released/);
  assert.deepEqual([await host.crash(), host.events], [undefined, ["stopped vg"]]);
});

test("a start that outlasts the lease is killed, and fails the cleanup", {
  "vg.service": { ...RESOURCE, startMs: 9000 },
}, async (host) => {
  await host.elect();
  await pass(1000);
  assert.match(`${await host.crash()}`, /start of vg.service was interrupted.*reset-failed/);
  assert.deepEqual(host.events, ["start vg", "killed vg"]);
});

for (
  const [afterSigterm, events, isHeld] of [
    ["succeeds", "start vg, stopped vg", false],
    ["fails", "start vg", true],
    ["continues", "start vg, killed vg", true],
    [undefined, "start vg", true],
  ] as const
) {
  test(`a stop accounts for a start that ${afterSigterm ?? "dies"} after SIGTERM`, {
    "vg.service": { ...RESOURCE, startMs: 80_000, TimeoutStopUSec: "5s", afterSigterm },
  }, async (host) => {
    await host.elect();
    await pass(1000);
    host.command.switch.set("stopped");
    assert.equal(await host.eventsAfter(20_000), events);
    assert.equal(/start of vg.service was interrupted/.test(`${await host.crash()}`), isHeld);
  });
}

test("an OCF resource is released if the runner has undone its start after SIGTERM", {
  "ocf@vg.service": { ...RESOURCE, startMs: 80_000, afterSigterm: "fails" },
}, async (host) => {
  await host.elect();
  await pass(1000);
  host.command.switch.set("stopped");
  await pass(20_000);
  assert.equal(await host.crash(), undefined);
});

test("a stop does not take the silence of systemd for the end of a start", {
  "vg.service": { ...RESOURCE, startMs: 80_000, afterSigterm: "succeeds" },
}, async (host) => {
  await host.elect();
  await pass(1000);
  host.command.switch.set("stopped");
  await pass(9000);
  host.actor.freeze(15_000);
  assert.equal(await host.eventsAfter(25_000), "start vg, stopped vg");
});

test(
  "a mount in progress ends with the lease",
  { "srv.mount": { What: DISK, startMs: 9000 } },
  async (host) => {
    await host.elect();
    await pass(1000);
    assert.equal(await host.crash(), undefined);
    await pass(9000);
    assert.equal(host.findDisk(), undefined);
  },
);

test("the processes of a resource end without systemd", {
  "vpn.service": { ...RESOURCE, leavesProcesses: true },
}, async (host) => {
  await host.lead();
  host.actor.freeze(Infinity);
  assert.ok(await host.crash());
  assert.deepEqual(host.events, ["killed vpn"]);
});

const SLOW_VPN = { "vpn.service": { ...RESOURCE, leavesProcesses: true, stopMs: 9000 } };
/** What happens before the crash, and whether systemd then answers. */
const LATE_STOPS: Record<string, (host: UnitHost) => unknown> = {
  "that the cleanup has begun": () => {},
  "that the cleanup has begun before systemd fell silent": (host) =>
    host.world.actor.after(100, () => host.actor.freeze(7000)),
  "that an operator has begun": (host) => void host.unit("vpn").request("stop"),
  "that the master has begun before systemd fell silent": async (host) => {
    host.command.switch.set("stopped");
    await pass(500);
    host.actor.freeze(7000);
  },
  "of a second start": async (host) => {
    host.command.switch.restart();
    assert.equal(await host.eventsAfter(10_000), "stopped vpn, start vpn");
    host.world.actor.after(100, () => host.actor.freeze(7000));
  },
};

for (const [name, prepare] of Object.entries(LATE_STOPS)) {
  test(`cleanups kill the leftovers, but not a late stop ${name}`, SLOW_VPN, async (host) => {
    await host.lead();
    await prepare(host);
    for (const events of ["killed leftover of vpn", "", ""]) {
      assert.match(`${await host.crash()}`, /vpn.service is not released/);
      assert.equal(await host.eventsAfter(0), events);
    }
    assert.equal(await host.eventsAfter(4000), "stopped vpn");
    assert.equal(await host.crash(), undefined);
  });
}

test("leftovers that may not be signaled are killed with their unit", SLOW_VPN, async (host) => {
  await host.lead();
  host.signal = () => false;
  assert.ok(await host.crash());
  assert.deepEqual(host.events, ["killed vpn"]);
});

test(
  "a start that an operator has requested is killed",
  { "vg.service": RESOURCE },
  async (host) => {
    await host.lead();
    await host.unit("vg").request("stop");
    host.unit("vg").file.startMs = 9000;
    void host.unit("vg").request("start");
    assert.match(`${await host.crash()}`, /start of vg.service was interrupted/);
    assert.equal(host.events.at(-1), "killed vg");
  },
);

test("an empty line in a command does not prevent the stop action", {
  "vg.service": {
    ...RESOURCE,
    ExecStopPost: "{ path=/bin/mail ; argv[]=a\n\nType=simple\nId=b ; }",
  },
}, async (host) => {
  await host.lead();
  assert.deepEqual([await host.crash(), host.events], [undefined, ["stopped vg"]]);
});

for (
  const [name, obstacle] of Object.entries({ busy: { user: "shell" }, slow: { flushMs: 9000 } })
) {
  test(`a ${name} disk keeps what it rests on, but no independent disk`, {
    "vg.service": RESOURCE,
    "images.mount": { What: "/dev/sdc" },
    "other.mount": { What: DISK },
    "srv.mount": { What: "/images/srv" },
  }, async (host) => {
    await host.lead();
    Object.assign(host.fileSystem("/images/srv"), obstacle);
    assert.match(`${await host.crash({ sparesDiskUsers: true })}`, /srv/);
    assert.equal(await host.eventsAfter(0), "stopped other.mount");
  });
}

test("a disk that is listed twice is judged after its last mount", {
  ...SHOP,
  "logs.mount": { What: DISK },
}, async (host) => {
  await host.lead();
  assert.deepEqual([await host.crash(), host.active], [undefined, ""]);
});

test("a busy bind mount of the root costs no process", {
  "srv.mount": { What: "/var/a", Options: "bind" },
}, async (host) => {
  await host.lead();
  host.fileSystem("/var/a").user = "shell";
  assert.deepEqual([await host.crash(), host.events], ["/srv is still mounted", []]);
});

test("a mount that has refused to stop keeps the resources before it", {
  "vg.service": RESOURCE,
  "srv.mount": { What: "/var/a", Options: "bind" },
}, async (host) => {
  await host.lead();
  host.fileSystem("/var/a").user = "shell";
  assert.deepEqual([await host.crash(), host.events], ["/srv is still mounted", []]);
});

test("the users of an unlisted disk are not killed", {
  "db.service": { Requires: "srv.mount" },
}, async (host) => {
  host.install("srv.mount", { What: DISK });
  await host.lead();
  await host.start("srv.mount");
  host.fileSystem().user = "shell";
  assert.match(`${await host.crash()}`, /used by a shell/);
  assert.equal(host.fileSystem().user, "shell");
});

test(
  "a mount process that appears after the first round leaves no mount",
  DATABASE,
  async (host) => {
    await host.lead();
    host.actor.freeze(500);
    let isMounting = false;
    const hasProcesses = host.hasProcesses.bind(host);
    host.hasProcesses = (name) => name === "srv.mount" ? isMounting : hasProcesses(name);
    host.world.actor.after(400, () => isMounting = true);
    host.world.actor.after(900, () => {
      isMounting = false;
      host.fileSystem().paths.add("/srv");
    });
    assert.equal(await host.crash(), undefined);
    await pass(1000);
    assert.equal(host.findDisk(), undefined);
  },
);

// Hosts have stored these two texts. Never change them.
const OLD_SESSION =
  '{"format":1,"quorum":"a:2181","workloads":[{"id":"a","afterStop":{"argv":["true"],"timeoutMs":2000,"units":["srv.mount","db.service"],"environment":{},"cwd":"/"}}]}\n';
const oldDropIn = (unit: string): string =>
  `# Listed in /conf
# masterd starts this unit on the leader only. masterd remove-units deletes this file.
[Unit]
ConditionPathExists=/run/masterd-units/${unit}/environment
Before=masterd-jobmanager@8081.service
StartLimitIntervalSec=0
` + (unit.endsWith(".mount")
    ? ""
    : `[Service]\nEnvironmentFile=/run/masterd-units/${unit}/environment\nRestart=no\n`);

test("the units of a dead daemon of 0.4.0 are released", TIDY, async (host) => {
  for (const name of host.listed) {
    host.unit(name).file.dropIn = oldDropIn(name);
    Deno.mkdirSync(`${host.runDirectory}/${name}`);
    Deno.writeTextFileSync(`${host.runDirectory}/${name}/environment`, "");
  }
  host.install("part.service", { PartOf: "db.service" });
  await host.start(...host.listed, "part");
  assert.equal(host.active, "srv.mount db part");
  host.fileSystem().user = "shell";
  assert.equal(
    await host.crash(decodeRecord(new TextEncoder().encode(OLD_SESSION))!.workloads[0]!.afterStop),
    undefined,
  );
  await host.start(...host.listed);
  assert.equal(host.active, "");
});

test("drop-in files of 0.4.0 keep working, and are reported", SHOP, async (host) => {
  for (const name of host.listed) host.unit(name).file.dropIn = oldDropIn(name);
  await host.lead();
  assert.deepEqual(await host.problems(), host.listed.map((name) => `outdated ${name}`));
  assert.equal(await host.stop(), "stopped app, stopped db, stopped srv.mount, stopped vg");
});

/** As systemd 252 shows it. */
function stopAction(end: string): string {
  return `{ path=/bin/undo ; argv[]=/bin/undo a; b ; ignore_errors=no ; start_time=[n/a] ; stop_time=[n/a] ; pid=7 ; ${end} }`;
}

for (
  const [end, isReleased] of [
    ["code=exited ; status=0", true],
    ["code=exited ; status=1", false],
    ["code=killed ; status=15/TERM", false],
    ["code=(null) ; status=0/0", false],
  ] as const
) {
  test(
    `after an OOM kill, a stop action with ${end} ${isReleased ? "is no" : "is a"} failed cleanup`,
    {
      "vg.service": RESOURCE,
    },
    async (host) => {
      await host.lead();
      const { file, state } = host.unit("vg");
      Object.assign(state, { ActiveState: "failed", Result: "oom-kill" });
      // The second one is what a daemon-reload leaves.
      for (const shown of [end, "code=(null) ; status=0/0"]) {
        file.ExecStop = stopAction(shown);
        assert.equal(await host.crash() === undefined, isReleased);
      }
      state.InactiveExitTimestampMonotonic = ++state.ActiveEnterTimestampMonotonic;
      assert.match(`${await host.crash()}`, /the stop of vg.service has failed/);
    },
  );
}

for (
  const [unit, result, end, isReleased] of [
    ["ocf@vg", "signal", "code=exited ; status=0", true],
    ["ocf@vg", "timeout", "code=exited ; status=0", true],
    ["ocf@vg", "signal", "code=exited ; status=1", false],
    ["ocf@vg", "signal", "code=killed ; status=9/KILL", false],
    ["ocf@vg", "signal", "code=(null) ; status=0/0", false],
    ["ocf@vg", "core-dump", "code=exited ; status=0", false],
    ["vg", "signal", "code=exited ; status=0", false],
  ] as const
) {
  const verdict = isReleased ? "is no failed cleanup" : "is a failed cleanup";
  test(`a start of ${unit} that ends by ${result} ${verdict} if after_stop has ${end}`, {
    [`${unit}.service`]: RESOURCE,
  }, async (host) => {
    await host.lead();
    const { file, state } = host.unit(unit);
    Object.assign(state, { ActiveState: "failed", Result: result });
    state.InactiveExitTimestampMonotonic = state.ActiveEnterTimestampMonotonic + 1;
    // The second one is what a daemon-reload leaves.
    for (const shown of [end, "code=(null) ; status=0/0"]) {
      file.ExecStopPost = stopAction(shown).replace("/bin/undo a; b", "ocf-run after_stop vg")
        .replace("ignore_errors=no", "ignore_errors=yes");
      assert.equal(await host.crash() === undefined, isReleased);
    }
    state.InactiveExitTimestampMonotonic++;
    assert.match(`${await host.crash()}`, /the start of .* was interrupted/);
  });
}
