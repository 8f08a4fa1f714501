import assert from "node:assert/strict";
import { type UnitPlan, unitRefusals } from "../../../../src/hosts/program_units/refusals.ts";
import type { UnitProperties } from "../../../../src/supervisor/units/systemctl.ts";

const [MOUNT, SERVICE] = ["srv-db.mount", "shop.service"];

function refusalOf(name: string, properties: UnitProperties, plan: Partial<UnitPlan> = {}): string {
  const usual = {
    Name: name,
    Id: name,
    LoadState: "loaded",
    ActiveState: "inactive",
    NoAuto: "yes",
    ExecStart: "{ path=/opt/shop ; }",
  };
  const facts = { host: { CanKill: "yes", HasRoot: "yes" }, units: [{ ...usual, ...properties }] };
  return unitRefusals(facts, {
    units: [MOUNT, SERVICE],
    hasAfterStop: false,
    savedPaths: [],
    ...plan,
  }).join();
}

Deno.test("unitRefusals() names what is unsafe, and what to do", () => {
  const cases: [string, UnitProperties, RegExp, Partial<UnitPlan>?][] = [
    [SERVICE, { LoadState: "not-found" }, /is missing/],
    [SERVICE, { Id: "real.service" }, /list real.service/],
    [SERVICE, { ActiveState: "active" }, /systemctl stop shop/],
    [SERVICE, { UnitFileState: "enabled" }, /disable --now shop/],
    [SERVICE, { Owner: "/opt/other/conf" }, /cluster of \/opt\/other/],
    [SERVICE, { Type: "oneshot", ConsistsOf: "part.service" }, /parts instead: part.service/, {
      hasAfterStop: true,
    }],
    [SERVICE, { RemainAfterExit: "yes" }, /--after-stop/],
    [SERVICE, { ExecStart: "{ path=/usr/bin/docker ; }" }, /uses docker/],
    [SERVICE, { NoAutoMounts: `${MOUNT} other.mount` }, /requires other.mount/],
    [MOUNT, { Requires: SERVICE }, /list that before it/],
    [MOUNT, { NoAuto: undefined }, /noauto/],
    [MOUNT, { Automount: "loaded" }, /automount/],
    [MOUNT, { LazyUnmount: "yes" }, /LazyUnmount/],
    [MOUNT, {}, /jobmanager.files/, { savedPaths: ["/srv/db/a"] }],
    [MOUNT, { What: "/dev/sdb" }, /softdog/, { lacksWatchdogChoice: true }],
  ];
  for (const [name, properties, expected, plan] of cases) {
    assert.match(refusalOf(name, properties, plan), expected);
  }
});

Deno.test("unitRefusals() accepts the cluster's own running unit, a container with a hook, and NFS", () => {
  assert.equal(refusalOf(SERVICE, { Owner: "/conf", IsOwn: "yes", ActiveState: "active" }), "");
  assert.equal(
    refusalOf(SERVICE, { ExecStart: "{ path=/usr/bin/docker ; }" }, { hasAfterStop: true }),
    "",
  );
  assert.equal(refusalOf(MOUNT, { What: "server:/db" }, { lacksWatchdogChoice: true }), "");
});
