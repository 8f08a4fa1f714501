import assert from "node:assert/strict";
import {
  losesUnitSupport,
  lostKeys,
  unitLosses,
} from "../../../../src/hosts/deploy/target_version.ts";
import type { Member } from "../../../../src/supervisor/units/members.ts";

Deno.test("lostKeys() names unknown keys and those without effect, but no defaults or renamed keys", () => {
  const installed = [
    "unknown: a  # b  # -D",
    "inert: 1  # conf/config.yaml:2",
    "renamed: 1  # conf/config.yaml:3",
    "unset: 1  # default",
    "kept: 1  # -D",
  ];
  const target = [
    "inert: 1  # conf/config.yaml:2, no effect here",
    "old-name: 1  # conf/config.yaml:3",
    "kept: 1  # -D",
  ];
  assert.deepEqual(lostKeys(installed, target), ["unknown", "inert"]);
});

const OLD = ["masterd.jobmanager.units: db.service  # conf/flink-conf.yaml:3"];
const STOP_TIMEOUT = "masterd.jobmanager.stop-timeout: 1 s  # conf/flink-conf.yaml:4";
const DB: Member = { name: "db.service", anchor: "db.service", kind: "daemon" };

Deno.test("losesUnitSupport() recognizes only a downgrade with units", () => {
  const current = [...OLD, "masterd.jobmanager.force-unmount: true  # default"];
  assert.equal(losesUnitSupport(current, OLD), true);
  assert.equal(losesUnitSupport(current, current), false);
  assert.equal(losesUnitSupport(OLD, current), false);
  assert.equal(losesUnitSupport(current, []), false);
});

Deno.test("unitLosses() demands stop-timeout", () => {
  const preset = "masterd.jobmanager.stop-timeout: 1 s  # default";
  assert.match(unitLosses([DB], [...OLD, preset]).demands.join(), /Set \S+stop-timeout/);
  assert.deepEqual(unitLosses([DB], [...OLD, STOP_TIMEOUT]), { demands: [] });
});

Deno.test("unitLosses() demands a hook for a stop action", () => {
  const members: Member[] = [{ name: "lvm.service", anchor: "lvm.service", kind: "resource" }, DB];
  const hook = "masterd.jobmanager.after-stop: vgchange -an db  # conf/flink-conf.yaml:5";
  assert.match(unitLosses(members, [STOP_TIMEOUT]).demands.join(), /lvm\.service.*after-stop/);
  assert.deepEqual(unitLosses(members, [STOP_TIMEOUT, hook]), { demands: [] });
});

Deno.test("unitLosses() warns of dependent units, except the check of a disk", () => {
  const members = [DB, { ...DB, name: "backup.service" }, {
    ...DB,
    name: "systemd-fsck@a.service",
  }];
  assert.match(unitLosses(members, [STOP_TIMEOUT]).warning!, /move backup\.service with/);
});
