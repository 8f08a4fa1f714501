/** With `cleanup-reserve: if-needed`, the units of a host decide how long before the end of the lease they are killed. */
import assert from "node:assert/strict";
import { monotonicNow } from "../../src/base/clock.ts";
import { AFTER_STOP_MS } from "./guards.ts";
import { type Definition, DISK, RESOURCE } from "./systemd.ts";
import { pass, test, type UnitHost } from "./units/unit_host.ts";

const APP = { "app.service": {} };
const GRACE_MS = 250;
const LEASE_MS = 3500;
const [SHORT_MS, WHOLE_MS] = [200, AFTER_STOP_MS];
const STOP_POST = { ExecStopPost: "{ path=/bin/tidy ; }" };

/** Starts the units. The result renews the lease for the last time, and returns its end. */
async function lead(host: UnitHost, { isShort = true } = {}): Promise<() => number> {
  const shortReserve = isShort ? { wholeReserveText: "so it costs" } : undefined;
  await host.open({ stopGraceMs: GRACE_MS }, { shortReserve });
  const listeners = new Set<() => void>();
  let deadline = Infinity;
  await host.lead({
    deadline: () => deadline,
    onRenewal: (listener) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
  });
  return () => {
    deadline = monotonicNow() + LEASE_MS;
    listeners.forEach((listener) => listener());
    return deadline;
  };
}

async function expectKill(host: UnitHost, renew: () => number, reserveMs: number): Promise<void> {
  renew();
  await pass(LEASE_MS - reserveMs - GRACE_MS - 10);
  assert.ok(host.hasProcesses("app"), "a healthy command is stopped");
  // The guarded process of the simulation uses all of its grace period.
  await pass(GRACE_MS + 50);
  assert.doesNotMatch(host.active, /\bapp\b/, "two commands are active");
}

test("units that a kill ends run until shortly before the end of the lease", {
  // Without RemainAfterExit=, this command only replaces the signal.
  "app.service": { ExecStop: "{ path=/bin/quit ; }" },
}, async (host) => {
  await host.setUp({ "part.service": { PartOf: "app.service" } });
  const renew = await lead(host);
  assert.deepEqual(await host.problems(), []);
  await expectKill(host, renew, SHORT_MS);
});

test("without the key, all units have the whole reserve", APP, async (host) => {
  await host.setUp({ "part.service": { PartOf: "app.service", ...STOP_POST } });
  const renew = await lead(host, { isShort: false });
  assert.deepEqual(await host.problems(), []);
  await expectKill(host, renew, WHOLE_MS);
});

test("without the key, units that a kill ends have the whole reserve, too", APP, async (host) => {
  await expectKill(host, await lead(host, { isShort: false }), WHOLE_MS);
});

test("a mount is released within the lease", {
  "srv.mount": { What: DISK, Options: "noauto" },
  ...APP,
}, async (host) => {
  const renew = await lead(host);
  host.fileSystem().flushMs = 1500;
  await pass(renew() - monotonicNow());
  assert.equal(host.findDisk(), undefined, "the disk is not safe: it outlasts the lease");
  assert.ok((await host.problems()).includes("needs-cleanup srv.mount"));
});

const PART = { PartOf: "app.service" };
const NEEDING_CLEANUP: Record<string, Definition> = {
  "app.socket": { Triggers: "app.service" },
  "app.path": { Triggers: "app.service" },
  "job.timer": PART,
  "tidy.service": { ...PART, ...STOP_POST },
  "volume.service": { ...PART, ...RESOURCE },
};

for (const [name, unit] of Object.entries(NEEDING_CLEANUP)) {
  test(`a unit that moves with the list can need the whole reserve: ${name}`, APP, async (host) => {
    await host.setUp({ [name]: unit });
    const renew = await lead(host);
    assert.deepEqual(await host.problems(), [`needs-cleanup ${name}`]);
    await expectKill(host, renew, WHOLE_MS);
  });
}

test("a leader takes the whole reserve while a new unit is unprotected", APP, async (host) => {
  const renew = await lead(host);
  host.install("later.service", PART);
  assert.ok((await host.problems()).includes("needs-cleanup later.service"));
  assert.equal(host.command.cleanupMs, AFTER_STOP_MS);
  await host.setUp();
  assert.ok(!(await host.problems()).includes("needs-cleanup later.service"));
  await expectKill(host, renew, SHORT_MS);
});

test(
  "a stop action counts before install-units has renewed the drop-in file",
  APP,
  async (host) => {
    const renew = await lead(host);
    Object.assign(host.unit("app").file, STOP_POST);
    assert.ok((await host.problems()).includes("needs-cleanup app.service"));
    await expectKill(host, renew, WHOLE_MS);
  },
);
