import assert from "node:assert/strict";
import { AuditLog } from "../../../../src/master/access/audit_log.ts";
import { Journal } from "../../../../src/master/journal/journal.ts";
import { recordedLog } from "../../../support/recorded_log.ts";

function setUp() {
  const [journal, { logger, lines }] = [new Journal(), recordedLog()];
  const audit = new AuditLog(journal, logger);
  const reject = (from: string) =>
    audit.recordRepeated("rejection", "token rejected", { by: "ann", from });
  return { audit, lines, reject, events: () => journal.document().events };
}

Deno.test("AuditLog writes the first rejection of a client, and counts the others", () => {
  const { audit, reject, events, lines } = setUp();
  for (const from of "aaab") reject(from);
  audit.summarize();
  for (const from of "ab") reject(from);
  audit[Symbol.dispose]();
  assert.deepEqual(events().map(({ message }) => message), [
    "token rejected: ann from a",
    "token rejected: ann from b",
    "token rejected again (2×): ann from a",
    "token rejected: ann from b",
    "token rejected again (1×): ann from a",
  ]);
  assert.match(lines[2]!, /WARN +audit - token rejected again by=ann from=a count=2/);
});

Deno.test("AuditLog counts rejections from thousands of addresses in few entries", () => {
  const { audit, reject, events } = setUp();
  for (let index = 0; index < 5000; index++) reject(`2001:db8::${index}`);
  audit.summarize();
  assert.equal(events().length, 52);
  assert.equal(events().reduce((sum, { count = 1 }) => sum + Number(count), 0), 5000);
});

Deno.test("AuditLog writes foreign text as one short line", () => {
  const { audit, lines } = setUp();
  audit.record("pause requested", { by: "a\nb\x1b", from: "x".repeat(9999) });
  assert.match(lines[0]!, /by=a\?b\? from=x{254}…\n?$/);
});
