import assert from "node:assert/strict";
import { decodeRecord, encodeRecord } from "../../../../src/supervisor/release/session_record.ts";
import { mountPointOf } from "../../../../src/supervisor/units/unit_name.ts";
import { parseUnitProperties, unitCondition } from "../../../../src/supervisor/units/systemctl.ts";
import { load } from "../../../support/conf_dir.ts";

const KEY = "masterd.jobmanager.units";

Deno.test("units are the program, and their cleanup counts as after-stop", async () => {
  for (
    const list of [
      "srv.mount db@15-main",
      "srv.mount, db@15-main.service",
      "[srv.mount, db@15-main]",
    ]
  ) {
    const { units, cleanup } = (await load(`${KEY}: ${list}\n`)).configuration.jobmanager
      .command!;
    assert.deepEqual(units, ["srv.mount", "db@15-main.service"]);
    assert.deepEqual(cleanup, { timeoutMs: 2000, units });
  }
});

Deno.test("other kinds of units, patterns, commands and hot standbys are refused", async () => {
  for (
    const [text, message] of [
      ["shop.target", /list its services instead/],
      ["a*", /not the name of a unit/],
      ["../a", /not the name of a unit/],
      ["a a.service", /listed twice/],
      ["a\nmasterd.jobmanager.command: b", /conflicts/],
      ["a\nmasterd.jobmanager.standby: hot", /write cold/],
    ] as const
  ) await assert.rejects(load(`${KEY}: ${text}\n`), message);
});

Deno.test("mountPointOf() undoes systemd's escapes", () => {
  assert.equal(mountPointOf("srv-my\\x2db\\xc3\\xa4r.mount"), "/srv/my-bär");
});

Deno.test("unitCondition() tells a restart from a crash and a stop", () => {
  const units = parseUnitProperties(
    "ActiveState=inactive\nJob=7\n\nActiveState=deactivating\nJob=\n\nActiveState=active\nJob=\n",
  );
  assert.deepEqual(units.map(unitCondition), ["changing", "ended", "active"]);
});

Deno.test("the session file of 0.4.0 keeps the units to end", () => {
  // Never change this line.
  const line =
    '{"format":1,"quorum":"a:2181","workloads":[{"id":"a","afterStop":{"argv":["true"],"timeoutMs":2000,"units":["srv.mount","a.service"],"environment":{},"cwd":"/"}}]}\n';
  const record = decodeRecord(new TextEncoder().encode(line))!;
  const units = ["srv.mount", "a.service"];
  assert.deepEqual(record.workloads[0]!.afterStop, {
    timeoutMs: 2000,
    units,
    environment: {},
    cwd: "/",
  });
  // After a downgrade, that release reads what this one has written.
  assert.deepEqual(JSON.parse(new TextDecoder().decode(encodeRecord(record))), JSON.parse(line));
});
