import assert from "node:assert/strict";
import { CorruptDataError } from "../../../src/zookeeper/server/storage/mod.ts";
import { TestDirectory } from "../../support/test_directory.ts";
import { fill, OpenedStore } from "../../support/opened_store.ts";

const LOG = "0000000000000001.log";
const RECORDS: [bigint, string][] = [[1n, "one"], [2n, ""], [3n, "three"]];

/**
 * Opens a store with these bytes as its log, and returns its records; undefined if it refuses them.
 */
async function recordsOf(directory: TestDirectory, log: Uint8Array): Promise<string[] | undefined> {
  await Deno.writeFile(directory.path(LOG), log);
  try {
    await using opened = await OpenedStore.open(directory.path());
    return [...opened.records.values()];
  } catch (error) {
    if (!(error instanceof CorruptDataError)) throw error;
    assert.ok(error.message.includes(directory.path(LOG)), error.message);
    return undefined;
  }
}

async function smallLog(directory: TestDirectory): Promise<Uint8Array> {
  await fill(directory.path(), RECORDS);
  return await Deno.readFile(directory.path(LOG));
}

Deno.test("a log truncated anywhere returns all complete records", async () => {
  await using directory = await TestDirectory.create();
  const log = await smallLog(directory);
  let before = 0;
  for (let length = 64; length <= log.length; length++) {
    const records = await recordsOf(directory, log.subarray(0, length));
    assert.ok(records !== undefined, `refused at ${length}`);
    assert.ok(records.length - before === 0 || records.length - before === 1, `at ${length}`);
    assert.deepEqual(records, RECORDS.slice(0, records.length).map(([, text]) => text));
    before = records.length;
  }
  assert.equal(before, RECORDS.length);
});

Deno.test("a log truncated within its header is rejected", async () => {
  await using directory = await TestDirectory.create();
  const log = await smallLog(directory);
  for (let length = 0; length < 64; length++) {
    assert.equal(await recordsOf(directory, log.subarray(0, length)), undefined);
  }
});

Deno.test("a flipped bit anywhere in the log is detected or loses no durable record", async () => {
  await using directory = await TestDirectory.create();
  const log = await smallLog(directory);
  const all = RECORDS.map(([, text]) => text);
  let refusals = 0;
  for (let offset = 0; offset < log.length; offset++) {
    const damaged = log.slice();
    damaged[offset]! ^= 1 << (offset % 8);
    const records = await recordsOf(directory, damaged);
    if (records === undefined) refusals++;
    else assert.deepEqual(records, all, `byte ${offset}`);
  }
  // Only the last batch, which is empty, may be treated as not durable.
  assert.equal(refusals, log.length - 32);
});

Deno.test("a batch with a missing part is discarded completely", async () => {
  await using directory = await TestDirectory.create();
  await fill(directory.path(), [[1n, "one"]]);
  const { size } = await Deno.stat(directory.path(LOG));
  {
    await using opened = await OpenedStore.open(directory.path());
    opened.append(2n, "two");
    opened.append(3n, "three");
    await opened.durable(3n);
  }
  // Without the empty batch that seals it, as after a crash before it was reported as durable.
  const log = (await Deno.readFile(directory.path(LOG))).slice(0, -32);
  for (let hole = size; hole < log.length; hole++) {
    const holed = log.slice();
    if (holed[hole] === 0) continue;
    holed[hole] = 0;
    assert.deepEqual(await recordsOf(directory, holed), ["one"], `hole at ${hole}`);
  }
});

Deno.test("a flipped bit anywhere in the newest snapshot makes the server use the previous one", async () => {
  await using directory = await TestDirectory.create();
  const newest = "0000000000000002.snapshot";
  {
    await using opened = await OpenedStore.open(directory.path());
    for (const zxid of [1n, 2n]) {
      await opened.write(zxid, `record ${zxid}`);
      await opened.takeSnapshot("state ", `${zxid}`);
    }
  }
  const whole = await Deno.readFile(directory.path(newest));
  for (let offset = 0; offset < whole.length; offset++) {
    const damaged = whole.slice();
    damaged[offset]! ^= 1 << (offset % 8);
    await Deno.writeFile(directory.path(newest), damaged);
    await using opened = await OpenedStore.open(directory.path());
    assert.equal(opened.snapshot, "state 1", `byte ${offset}`);
    assert.deepEqual([...opened.records.values()], ["record 2"]);
  }
});
