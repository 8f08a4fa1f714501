import assert from "node:assert/strict";
import { newPassword, SessionIds } from "../../../../src/zookeeper/server/sessions.ts";

const STARTED_AT_MS = Date.UTC(2026, 10, 23);

function ids(options: { startedAtMs?: number; existing?: bigint[] } = {}): SessionIds {
  const { startedAtMs = STARTED_AT_MS, existing = [] } = options;
  return new SessionIds({ serverId: 1, startedAtMs, existing });
}

Deno.test("SessionIds.next() returns unique IDs with the server's ID in the top byte", () => {
  const some = ids();
  const given = Array.from({ length: 1000 }, () => some.next());
  assert.equal(new Set(given).size, 1000);
  assert.deepEqual([...new Set(given.map((id) => id >> 56n))], [1n]);
});

Deno.test("SessionIds differ after a restart", () => {
  const before = ids();
  const after = ids({ startedAtMs: STARTED_AT_MS + 1 });
  const first = after.next();
  for (let count = 0; count < 1000; count++) assert.ok(before.next() < first);
});

Deno.test("SessionIds continue after those of existing sessions if the clock was set back", () => {
  const existing = [ids().next(), 5n, 0x0200000000000000n];
  const back = ids({ startedAtMs: STARTED_AT_MS - 3_600_000, existing });
  assert.equal(back.next(), existing[0]! + 1n);
});

Deno.test("newPassword() returns 16 different bytes each time", () => {
  const [one, other] = [newPassword(), newPassword()];
  assert.equal(one.length, 16);
  assert.notDeepEqual(one, other);
});
