import assert from "node:assert/strict";
import { withGapBounds } from "../../../src/election/history_gaps.ts";
import { encodeJson } from "../../../src/base/json_document.ts";
import { decodeHistory, encodeHistory } from "../../../src/election/history.ts";

const STORED = `{"format":1,"leaderships":[{"epoch":"9","host":"a","port":8081,
"publishedAt":"2026-01-02T03:04:05.678Z","endedAt":"2026-01-02T04:00:00.000Z","ending":"switchover",
"isDown":true,
"stopMs":90004,"wasKilled":true,"gapMs":15200,"cause":"zookeeper unavailable","process":null}]}`;

Deno.test("decodeHistory() reads all optional fields of format 1", () => {
  const { leaderships } = JSON.parse(STORED);
  const decoded = decodeHistory(new TextEncoder().encode(STORED));
  assert.deepEqual(decoded, { kind: "readable", leaderships });
});

Deno.test("an exact cause that is stored beside a rough one is read, and then written in its place", () => {
  const [basic] = JSON.parse(STORED).leaderships;
  const stored = {
    ...basic,
    ending: "switchover",
    exactEnding: "maintenance",
    cause: "command failed",
    exactCause: "host check failed",
  };
  const leaderships = [{ ...basic, ending: "maintenance", cause: "host check failed" }, basic];
  const bytes = encodeJson({ format: 1, leaderships: [stored, basic] });
  assert.deepEqual(decodeHistory(bytes), { kind: "readable", leaderships });
  const written = encodeHistory(leaderships);
  assert.deepEqual(JSON.parse(new TextDecoder().decode(written)), { format: 1, leaderships });
  assert.deepEqual(decodeHistory(written), { kind: "readable", leaderships });
});

const STORED_BY_0_3 = `{"format":1,"leaderships":[{"epoch":"9","host":"a","port":8081,
"publishedAt":"2026-01-02T03:04:05.678Z","endedAt":null,"ending":null,"gapMs":null,"cause":"expired",
"process":null,"isDown":true,"isForced":true,"servedMs":40,
"omitted":{"from":"2026-01-01T00:00:00.000Z","count":4000,"servedMs":0},"outages":[
{"from":"2026-01-02T03:07:00.000Z","until":null,"downMs":null,"count":1,"cause":"command stopped"},
{"from":"2026-01-02T03:05:00.000Z","until":"2026-01-02T03:06:00.000Z","downMs":900,"count":3,"cause":"command failed"}]}]}`;

Deno.test("outages and omitted leaderships are further fields of format 1", () => {
  const stored = JSON.parse(STORED_BY_0_3);
  const { leaderships } = stored;
  const bytes = encodeHistory(leaderships);
  assert.deepEqual(JSON.parse(new TextDecoder().decode(bytes)), stored);
  assert.deepEqual(decodeHistory(bytes), { kind: "readable", leaderships });
});

const STORED_BY_0_4 = `{"format":1,"leaderships":[{"epoch":"9","host":"a","port":8081,
"publishedAt":"2026-01-02T03:04:05.678Z","endedAt":null,"ending":null,"gapMs":null,"cause":"expired",
"process":null,"outages":[],"lastServedAt":"2026-01-02T04:00:00.000Z","afterStop":"unconfirmed"}]}`;

Deno.test("the last service and the state of the hook are further fields of format 1", () => {
  const stored = JSON.parse(STORED_BY_0_4);
  const { leaderships } = stored;
  const bytes = encodeHistory(leaderships);
  assert.deepEqual(JSON.parse(new TextDecoder().decode(bytes)), stored);
  assert.deepEqual(decodeHistory(bytes), { kind: "readable", leaderships });
});

const STORED_BY_0_6 = `{"format":1,"leaderships":[{"epoch":"9","host":"a","port":8081,
"publishedAt":"2026-01-02T03:04:05.678Z","endedAt":null,"ending":null,"gapMs":null,"cause":"expired",
"process":null,"outages":[],"fencings":[
{"host":"c","proof":"operator","by":"a:8081","at":"2026-01-02T04:02:00.000Z"},
{"host":"b","proof":"watchdog","by":"c:8081","at":"2026-01-02T04:01:00.000Z"},
{"host":"a","proof":"off","by":"b:8081","at":"2026-01-02T04:00:00.000Z"}]}]}`;

Deno.test("fencings are a further field of format 1", () => {
  const stored = JSON.parse(STORED_BY_0_6);
  const { leaderships } = stored;
  const bytes = encodeHistory(leaderships);
  assert.deepEqual(JSON.parse(new TextDecoder().decode(bytes)), stored);
  assert.deepEqual(decodeHistory(bytes), { kind: "readable", leaderships });
});

const STORED_BY_0_9 = `{"format":1,"leaderships":[{"epoch":"9","host":"fd00::a","port":8081,
"publishedAt":"2026-01-02T03:04:05.678Z","endedAt":null,"ending":"switchover","target":"[fd00::b]:8081",
"gapMs":null,"cause":"first","process":null,"outages":[{"from":"2026-01-02T04:00:00.000Z",
"until":"2026-01-02T04:00:01.000Z","downMs":1000,"count":1,"cause":"move cancelled","failedTarget":"c:8081"}]}]}`;

Deno.test("the targets of switchovers are further fields of format 1", () => {
  const stored = JSON.parse(STORED_BY_0_9);
  const { leaderships } = stored;
  const bytes = encodeHistory(leaderships);
  assert.deepEqual(JSON.parse(new TextDecoder().decode(bytes)), stored);
  assert.deepEqual(decodeHistory(bytes), { kind: "readable", leaderships });
});

Deno.test("a switchover has failed if another master than its target is known to have followed", () => {
  const [previous] = JSON.parse(STORED_BY_0_9).leaderships;
  const failedTarget = (next: object) =>
    withGapBounds([{ ...previous, epoch: "10", cause: "switchover", ...next }, previous])[0]!
      .failedTarget;
  assert.equal(failedTarget({}), "[fd00::b]:8081");
  assert.equal(failedTarget({ host: "fd00::b", port: 8082 }), "[fd00::b]:8081");
  assert.equal(failedTarget({ host: "fd00::b" }), undefined);
  assert.equal(failedTarget({ cause: "unknown" }), undefined);
  assert.equal(failedTarget({ omitted: { from: "", count: 1, servedMs: 1 } }), undefined);
});
