import assert from "node:assert/strict";
import type { NodeData } from "#zookeeper";
import {
  decodeMaintenance,
  encodeMaintenance,
  isRemoval,
} from "../../../src/election/maintenance.ts";
import { decodeMoves } from "../../../src/election/move_record.ts";
import { isRetired } from "../../../src/election/retirement.ts";

// Persistent nodes in format 1. Later versions must still read these bytes.
const MAINTENANCE = '{"format":1,"hosts":[' +
  '{"name":"host2","since":"2026-01-02T03:04:05.000Z","by":"ann@host1","reason":"new kernel"},' +
  '{"name":"[fd00::3]:8081","since":"2026-01-02T04:00:00.000Z","by":"root@host1","reason":null}]}';
const FAILBACK = '{"format":1,"attempts":["host1:8081","host1:8081"]}';
const MOVES = '{"format":1,"attempts":[],"moves":2,"tried":["a:1"],"reason":"r"}';

const bytes = (text: string) => new TextEncoder().encode(text);

Deno.test("the maintenance node of format 1 is read and written unchanged", () => {
  const entries = decodeMaintenance(bytes(MAINTENANCE));
  assert.deepEqual(entries, JSON.parse(MAINTENANCE).hosts);
  assert.deepEqual(encodeMaintenance(entries), bytes(MAINTENANCE));
});

Deno.test("an entry of format 1 keeps the boot of its host", () => {
  const stored = MAINTENANCE.replace('"new kernel"', '"new kernel","boot":"0123456789ab"');
  const entries = decodeMaintenance(bytes(stored));
  assert.deepEqual(entries.map(({ boot }) => boot), ["0123456789ab", undefined]);
  assert.deepEqual(encodeMaintenance(entries), bytes(stored));
});

Deno.test("the failback node of format 1 is read", () => {
  assert.deepEqual(decodeMoves(bytes(FAILBACK)).attempts, ["host1:8081", "host1:8081"]);
  assert.equal(decodeMoves(bytes(FAILBACK)).moves, 0);
  assert.deepEqual(decodeMoves(bytes(MOVES)), {
    attempts: [],
    moves: 2,
    tried: ["a:1"],
    reason: "r",
  });
});

Deno.test("an unreadable maintenance or failback node lists nobody", () => {
  for (const text of ["", "{", "null", '{"format":1,"hosts":7,"attempts":7}']) {
    assert.deepEqual(decodeMaintenance(bytes(text)), [], text);
    assert.deepEqual(decodeMoves(bytes(text)).attempts, [], text);
  }
});

Deno.test("the entry of a removed host is recognized by its reason", () => {
  const stored = MAINTENANCE.replace("new kernel", "removed by masterd remove-host");
  assert.deepEqual(decodeMaintenance(bytes(stored)).map(isRemoval), [true, false]);
});

Deno.test("the mark of a retired service counts until a master registers", () => {
  const node = (pzxid: bigint): NodeData => ({
    data: bytes("retired"),
    stat: { mzxid: 5n, pzxid } as NodeData["stat"],
  });
  assert.deepEqual([node(4n), node(6n)].map(isRetired), [true, false]);
});
