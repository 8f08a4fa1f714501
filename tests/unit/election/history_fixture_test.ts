import assert from "node:assert/strict";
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

Deno.test("newer causes are stored beside one that earlier releases know", () => {
  const [basic] = JSON.parse(STORED).leaderships;
  const stored = {
    ...basic,
    ending: "switchover",
    exactEnding: "maintenance",
    cause: "command failed",
    exactCause: "host check failed",
  };
  const leaderships = [{ ...basic, ending: "maintenance", cause: "host check failed" }, basic];
  const bytes = encodeHistory(leaderships);
  assert.deepEqual(JSON.parse(new TextDecoder().decode(bytes)), {
    format: 1,
    leaderships: [stored, basic],
  });
  assert.deepEqual(decodeHistory(bytes), { kind: "readable", leaderships });
});
