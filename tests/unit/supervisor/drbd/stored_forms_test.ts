/** Other versions read what these tests quote. Never change the texts; add new ones. */
import assert from "node:assert/strict";
import { decodeRecord, Records } from "../../../../src/supervisor/drbd/record.ts";
import * as session from "../../../../src/supervisor/release/session_record.ts";
import { withCurrentHook } from "../../../../src/supervisor/workload/hooks.ts";
import { TestDirectory } from "../../../support/test_directory.ts";

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

Deno.test("the record of 0.5.0 applies to its own resource only", () => {
  const text =
    '{"format":1,"resource":"r0","since":"2027-01-01T09:00:00.000Z","only":"a","isForced":true,"serial":7,"epoch":"12"}';
  const record = { serial: 7, only: "a", since: "2027-01-01T09:00:00.000Z", isForced: true };
  assert.deepEqual(decodeRecord(bytes(text), "r0"), record);
  assert.equal(decodeRecord(bytes(text), "r1"), undefined);
  // A damaged name must not turn into a record of both.
  for (const damaged of [text.replace('"a"', "null"), text.slice(0, 70), text.replace("1", "2")]) {
    assert.equal(decodeRecord(bytes(damaged), "r0"), undefined);
  }
});

Deno.test("the record of 0.6.0 has generations and mounts", () => {
  const text =
    '{"format":1,"resource":"r0","serial":7,"since":"2027-01-01T09:00:00.000Z","only":"a","generation":"9F85E5F1C9D04A4E","stale":["1562187C4007ACA8"],"mounts":["srv.mount"],"epoch":"12"}';
  const { generation, stale, mounts } = decodeRecord(bytes(text), "r0")!;
  assert.deepEqual(
    [generation, stale, mounts],
    ["9F85E5F1C9D04A4E", ["1562187C4007ACA8"], ["srv.mount"]],
  );
});

Deno.test("the host's copy of 0.8.0 can have a final serial, which no record in ZooKeeper has", async () => {
  const text =
    '{"format":1,"resource":"r0","serial":7,"since":"2027-01-01T09:00:00.000Z","finalSerial":7}';
  await using directory = await TestDirectory.create({ newest: text });
  const records = new Records({
    resource: "r0",
    path: "",
    acl: [],
    file: directory.path("newest"),
  });
  assert.equal(records.readNewest()!.finalSerial, 7);
  assert.deepEqual(Object.keys(decodeRecord(bytes(text), "r0")!), ["serial", "since"]);
});

Deno.test("the session file of 0.5.0 keeps the DRBD resource, also if the key was removed", () => {
  const line =
    '{"format":1,"quorum":"a:2181","workloads":[{"id":"a","afterStop":{"argv":["true"],"timeoutMs":2000,"units":["srv.mount"],"drbd":"r0","environment":{},"cwd":"/"}}]}\n';
  const record = session.decodeRecord(bytes(line))!;
  assert.equal(withCurrentHook(record.workloads[0]!, undefined).afterStop!.drbd, "r0");
  const encoded = new TextDecoder().decode(session.encodeRecord(record));
  assert.deepEqual(JSON.parse(encoded), JSON.parse(line));
});
