import assert from "node:assert/strict";
import { LIMIT } from "../../support/fakes/guard.ts";
import { AFTER_STOP_MS } from "../guards.ts";
import { type Definition, DISK, SHOP } from "../systemd.ts";
import { pass, test, type UnitHost } from "./unit_host.ts";

const { "vg.service": _, ...PLAIN } = SHOP;
const withMount = (more: Definition): Record<string, Definition> => ({
  ...PLAIN,
  "srv.mount": { ...PLAIN["srv.mount"], ...more },
});
const RESTART = "killed shell, start srv.mount, start db, start app";

function breakDisk(host: UnitHost): void {
  Object.assign(host.fileSystem(), { isShutDown: true, user: "shell" });
}

test("a failed file system is freed by force, and mounted again", SHOP, async (host) => {
  await host.lead();
  breakDisk(host);
  assert.equal(await host.eventsAfter(20_000), `stopped app, stopped db, ${RESTART}`);
});

test(
  "a service that notices the failure first does not start on that file system",
  SHOP,
  async (host) => {
    await host.lead();
    breakDisk(host);
    host.unit("app").die();
    assert.equal(await host.eventsAfter(20_000), `stopped db, ${RESTART}`);
  },
);

test("without force-unmount, a failed file system waits for its users", SHOP, async (host) => {
  await host.open({
    cleanup: { units: host.listed, timeoutMs: AFTER_STOP_MS, sparesDiskUsers: true },
  });
  await host.lead();
  breakDisk(host);
  assert.equal(await host.eventsAfter(20_000), "stopped app, stopped db");
  host.fileSystem().user = undefined;
  assert.match(await host.eventsAfter(120_000), /start srv.mount, start db, start app$/);
});

test(
  "a failed file system that lives on without a path is not mounted again",
  SHOP,
  async (host) => {
    await host.lead();
    Object.assign(host.fileSystem(), { isShutDown: true, user: "namespace" });
    assert.doesNotMatch(await host.eventsAfter(60_000), /start/);
  },
);

test("a device that completes nothing for 30 s is only a finding", SHOP, async (host) => {
  await host.lead();
  const { activity } = host.fileSystem();
  activity.inFlight = 1;
  for (const ms of [29_000, 2000]) {
    assert.deepEqual(await host.problems(), []);
    await pass(ms);
  }
  assert.deepEqual(await host.problems(), ["stalled srv.mount"]);
  activity.completed++;
  assert.equal(host.report.unitProblems, undefined);
  assert.equal(await host.eventsAfter(0), "");
});

test(
  "another file system on the path starts nothing, holds nothing, and stays",
  SHOP,
  async (host) => {
    await host.open();
    host.fileSystem("copy").paths.add("/srv");
    assert.match(
      (await host.command.program.findObstacle!(LIMIT.signal))!.reason,
      /^copy is mounted on \/srv/,
    );
    await host.elect();
    assert.equal(await host.eventsAfter(10_000), "");
    assert.equal(host.report.heldDisks, undefined);
    assert.equal(await host.crash(), undefined);
    assert.ok(host.isMounted("/srv"));
  },
);

test("a file system that appears during the start gets no service", SHOP, async (host) => {
  host.onEvent = () => host.fileSystem("copy").paths.add("/srv");
  await host.elect();
  assert.equal(await host.eventsAfter(10_000), "start vg");
  assert.equal(await host.stop(), "stopped vg");
});

const BOUND = { ...PLAIN, "opt.mount": { What: "/srv/opt", Options: "bind,noauto" } };
test("a listed bind mount must show its disk", BOUND, async (host) => {
  host.fileSystem("/dev/root").paths.add("/opt");
  await host.elect();
  assert.equal(await host.eventsAfter(10_000), "");
});

const PROVIDERS: Record<string, [Record<string, Definition>, Parameters<UnitHost["open"]>[0]?]> = {
  "nothing": [withMount({ Wants: "network-online.target systemd-growfs@srv.service" })],
  "an earlier unit": [SHOP],
  "a dependency": [withMount({ Wants: "login.service" })],
  "a hook": [PLAIN, { beforeStart: { argv: ["attach"], timeoutMs: 1000 } }],
};
for (const [name, [units, settings]] of Object.entries(PROVIDERS)) {
  test(`a standby lacks a device that ${name} provides`, units, async (host) => {
    await host.open(settings);
    host.fileSystem(DISK).isMissing = true;
    assert.deepEqual(await host.problems(), name === "nothing" ? ["missing srv.mount"] : []);
  });
}
