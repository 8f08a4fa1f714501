import assert from "node:assert/strict";
import { losesUnitLimits, lostKeys } from "../../../../src/hosts/deploy/target_version.ts";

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

Deno.test("losesUnitLimits() demands stop-timeout only for a downgrade with units", () => {
  const old = ["masterd.jobmanager.units: db.service  # conf/flink-conf.yaml:3"];
  const current = [...old, "masterd.jobmanager.force-unmount: true  # default"];
  const limit = (origin: string) => [...old, `masterd.jobmanager.stop-timeout: 1 s  # ${origin}`];
  assert.equal(losesUnitLimits(current, limit("default")), true);
  assert.equal(losesUnitLimits(current, limit("conf/flink-conf.yaml:4")), false);
  assert.equal(losesUnitLimits(current, current), false);
  assert.equal(losesUnitLimits(old, current), false);
  assert.equal(losesUnitLimits(current, []), false);
});
