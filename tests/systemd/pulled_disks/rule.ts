/** For each row of table.ts, compares what setup and a cleanup make of a disk with what systemd does. */
import assert from "node:assert/strict";
import { isMounted } from "../../../src/os/mounts.ts";
import { readUnitFacts } from "../../../src/supervisor/units/checks/facts.ts";
import { unitRefusals } from "../../../src/supervisor/units/checks/refusals.ts";
import { cleanUpUnits } from "../../../src/supervisor/units/cleanup.ts";
import { HostUnits } from "../../../src/supervisor/units/host_units.ts";
import { LINUX } from "../../../src/supervisor/units/system.ts";
import type { Run } from "../../../src/supervisor/units/systemctl.ts";
import { mountPointOf } from "../../../src/supervisor/units/unit_name.ts";
import { recordedLog } from "../../support/recorded_log.ts";
import { until } from "../../support/until.ts";
import { LIMIT_MS, sh } from "./host.ts";
import { OF_HOST, OF_SERVICE, rowsOf } from "./table.ts";

type Row = ReturnType<typeof rowsOf>[number];

await sh("systemctl is-system-running --wait || true; touch /run/leads");

const limit = (): { signal: AbortSignal } => ({ signal: AbortSignal.timeout(LIMIT_MS) });
const mounted = ({ mounts }: Row): string[] =>
  mounts.filter((name) => isMounted(mountPointOf(name)));
const disksOf = ({ members }: HostUnits): string[] =>
  members.filter(({ unlisted }) => unlisted).map(({ name }) => name);

/** The mounts because of which setup refuses the service. */
async function refusedMounts({ name }: Row): Promise<string[]> {
  const units = [`${name}.service`];
  const facts = await readUnitFacts(units, { confDir: "/conf", run: LINUX.run, ...limit() });
  return unitRefusals(facts, { units, savedPaths: [] }).filter(({ isTolerated }) => !isTolerated)
    .flatMap(({ detail }) => /pulls in (\S+),/.exec(detail)?.[1] ?? []);
}

/** Lets systemd mount the disks, and cleans up as after a crash. Returns the disks that the master has known. */
async function leadAndCrash(row: Row): Promise<string[]> {
  const listed = [`${row.name}.service`];
  await sh(`systemctl start ${listed[0]}\n${row.action}`);
  await until(() => mounted(row).length, (count) => count === row.mounts.length, {
    limitMs: LIMIT_MS,
  });
  const master = new HostUnits(listed);
  await master.survey(limit());
  master.record();
  const options = { timeoutMs: LIMIT_MS, isForced: true, logger: recordedLog().logger };
  assert.equal(await cleanUpUnits(new HostUnits(listed), options), undefined);
  return disksOf(master);
}

for (const row of rowsOf(OF_SERVICE)) {
  Deno.test(`setup refuses a disk of the service, and a cleanup releases it: ${row.name}`, async () => {
    // The boot starts the dependencies of an enabled unit, even if it skips that unit.
    if (/^(?:enabled_dependent_unit|fstab_requires_service)$/.test(row.name)) {
      await sh(`systemctl stop ${row.mounts[0]}`);
    }
    assert.deepEqual(mounted(row), []);
    assert.deepEqual(await refusedMounts(row), row.mounts);
    assert.deepEqual(await leadAndCrash(row), row.mounts);
    assert.deepEqual(mounted(row), []);
    // This unit was not stopped with the service, and its connection still waits.
    if (row.name === "socket") await sh("systemctl stop socket_job.socket");
  });
}

for (const row of rowsOf(OF_HOST)) {
  Deno.test(`setup accepts a disk of the host, and a cleanup leaves it alone: ${row.name}`, async () => {
    if (!row.action) await until(() => mounted(row).length, Boolean, { limitMs: LIMIT_MS });
    assert.deepEqual(await refusedMounts(row), []);
    assert.deepEqual(await leadAndCrash(row), []);
    assert.deepEqual(mounted(row), row.mounts);
  });
}

Deno.test("a survey asks systemd once, until a reload adds a disk behind another unit", async () => {
  const listed = ["other_service.service"];
  let calls = 0;
  const run: Run = (...args) => (calls++, LINUX.run(...args));
  const master = new HostUnits(listed);
  await master.survey(limit());
  master.record();
  // The restart does not wait for the job and its mount, and systemd can fail to stop a mount that it is still making.
  await sh(`systemctl restart other_service
    systemctl start other_service_job
    systemctl stop other_service srv-other_service.mount`);
  const guard = new HostUnits(listed, { ...LINUX, run });
  await guard.survey(limit());
  assert.deepEqual([calls, disksOf(guard)], [1, ["srv-other_service.mount"]]);
  await sh(`cd /etc/systemd/system
    printf "[Unit]\\nWants=srv-wants.mount\\n" >>other_service_job.service
    systemctl daemon-reload`);
  await guard.survey(limit());
  assert.deepEqual(disksOf(guard), ["srv-other_service.mount", "srv-wants.mount"]);
});
