import assert from "node:assert/strict";
import { Database } from "../../../../../src/zookeeper/server/tree/database.ts";
import {
  type Transaction,
  transactionCodec,
} from "../../../../../src/zookeeper/server/tree/transaction.ts";
import { ProtocolError } from "../../../../../src/zookeeper/wire/jute_reader.ts";
import { type RandomSource, randomSource } from "../../../../support/random_source.ts";
import { shortOrFull } from "../../../../support/full_run.ts";
import { encode, read } from "../../../../support/wire/bytes.ts";
import { contentsOf, inChunks } from "./contents.ts";
import { RandomProgram } from "./program.ts";
import { OPEN, TestTree } from "./test_tree.ts";

const RUNS = shortOrFull(50, 200);
const STEPS = 150;

/** Returns the transaction after it was written to the log and read back. */
function logged(transaction: Transaction): Transaction {
  return read(transactionCodec, encode(transactionCodec, transaction)).value;
}

/** Takes a snapshot while the program continues, and records the transactions since its start. */
function takeSlowly(program: RandomProgram, random: RandomSource) {
  const chunks = program.database.snapshot({ chunkBytes: 1 })[Symbol.iterator]();
  const taken: Uint8Array[] = [];
  const log: Transaction[] = [];
  for (let chunk = chunks.next(); !chunk.done; chunk = chunks.next()) {
    taken.push(chunk.value);
    for (let steps = random.below(4); steps > 0; steps--) log.push(logged(program.step()));
  }
  return { taken, log };
}

Deno.test("Database.restore() and later transactions give the same database, for a snapshot at any time", async () => {
  const random = randomSource();
  for (let run = 0; run < RUNS; run++) {
    const seed = random.below(2 ** 31);
    const source = randomSource(seed);
    const program = new RandomProgram(source);
    for (let step = source.below(STEPS); step > 0; step--) program.step();
    const { taken, log } = takeSlowly(program, source);
    // Later writes can hide errors of the replay, so that mostly only a few follow.
    for (let step = source.below(8) ** 2; step > 0; step--) log.push(logged(program.step()));
    const restored = await Database.restore(inChunks(taken));
    for (const transaction of log) restored.replay(transaction);
    const message = `${random.seed}, run ${run}, seed ${seed}`;
    assert.deepEqual(await contentsOf(restored), await contentsOf(program.database), message);
    assert.ok(restored.isComplete);
  }
});

Deno.test("Database.replay() of all transactions gives the same database", async () => {
  const random = randomSource();
  const program = new RandomProgram(random);
  const database = new Database();
  for (let step = 0; step < 2000; step++) database.replay(logged(program.step()));
  assert.deepEqual(await contentsOf(database), await contentsOf(program.database), random.seed);
});

Deno.test("Database.replay() skips transactions that are already applied", async () => {
  const random = randomSource();
  const program = new RandomProgram(random);
  const log = Array.from({ length: 300 }, () => program.step());
  const before = await contentsOf(program.database);
  for (const transaction of log) program.database.replay(transaction);
  assert.deepEqual(await contentsOf(program.database), before, random.seed);
});

Deno.test("Database.restore() accepts chunks split anywhere", async () => {
  const random = randomSource();
  const program = new RandomProgram(random);
  for (let step = 0; step < 300; step++) program.step();
  const whole = new Uint8Array([...program.database.snapshot({ chunkBytes: 100 })].flatMap(
    (chunk) => [...chunk],
  ));
  const parts: Uint8Array[] = [];
  for (let at = 0; at < whole.length;) {
    const length = random.below(50);
    parts.push(whole.subarray(at, at + length));
    at += length;
  }
  const restored = await Database.restore(inChunks(parts));
  assert.deepEqual(await contentsOf(restored), await contentsOf(program.database), random.seed);
});

Deno.test("Database.snapshot() limits the size of chunks, except for large data", () => {
  const tree = new TestTree();
  for (let index = 0; index < 2000; index++) tree.create(`/node-${index}`);
  tree.create("/large", { data: new Uint8Array(900_000) });
  const sizes = [...tree.database.snapshot()].map(({ length }) => length);
  assert.ok(sizes.length > 3);
  assert.equal(sizes.filter((size) => size > 66_000).length, 1);
});

Deno.test("Database.isComplete is false if the log ends before its snapshot", async () => {
  const tree = new TestTree();
  tree.create("/a");
  const chunks = tree.database.snapshot({ chunkBytes: 1 })[Symbol.iterator]();
  const taken = [chunks.next().value!];
  const { transaction } = tree.write("setData", { path: "/a", data: null, version: -1 });
  for (let chunk = chunks.next(); !chunk.done; chunk = chunks.next()) taken.push(chunk.value);
  const restored = await Database.restore(inChunks(taken));
  assert.equal(restored.isComplete, false);
  restored.replay(transaction);
  assert.equal(restored.isComplete, true);
});

Deno.test("Database.replay() skips changes of nodes that were deleted before the snapshot reached them", async () => {
  const tree = new TestTree();
  tree.create("/p");
  const chunks = tree.database.snapshot({ chunkBytes: 1 })[Symbol.iterator]();
  const taken = [chunks.next().value!];
  tree.create("/p/c", { flags: 1 });
  tree.setData("/p/c", "1");
  tree.write("setACL", { path: "/p/c", acl: OPEN, version: -1 });
  tree.write("closeSession", undefined);
  tree.setData("/p", "1");
  tree.delete("/p");
  for (let chunk = chunks.next(); !chunk.done; chunk = chunks.next()) taken.push(chunk.value);
  const restored = await Database.restore(inChunks(taken));
  for (const transaction of tree.transactions) restored.replay(logged(transaction));
  assert.deepEqual(await contentsOf(restored), await contentsOf(tree.database));
});

Deno.test("Database.snapshot() ends while refused multis keep deleting a node, and restore() contains that node", async () => {
  const tree = new TestTree();
  tree.create("/a");
  tree.create("/a/b");
  const chunks = tree.database.snapshot({ chunkBytes: 1 })[Symbol.iterator]();
  const taken: Uint8Array[] = [];
  const log: Transaction[] = [];
  for (let chunk = chunks.next(); !chunk.done; chunk = chunks.next()) {
    taken.push(chunk.value);
    const { transaction } = tree.write("multi", [
      { operation: "delete", body: { path: "/a/b", version: -1 } },
      { operation: "check", body: { path: "/none", version: -1 } },
    ]);
    log.push(transaction);
    assert.equal(transaction.change.kind, "error");
    if (log.length > 100) throw new Error("the snapshot has no end");
  }
  const restored = await Database.restore(inChunks(taken));
  for (const transaction of log) restored.replay(transaction);
  assert.deepEqual(await contentsOf(restored), await contentsOf(tree.database));
});

Deno.test("Database.restore() refuses an incomplete snapshot", async () => {
  const tree = new TestTree();
  tree.create("/a");
  const chunks = [...tree.database.snapshot({ chunkBytes: 1 })];
  await assert.rejects(Database.restore(inChunks([])), ProtocolError);
  await assert.rejects(Database.restore(inChunks(chunks.slice(0, -1))), ProtocolError);
  await assert.rejects(Database.restore(inChunks(chunks.slice(1))), ProtocolError);
  const [first] = chunks;
  const newer = first!.slice();
  newer[11] = 99;
  await assert.rejects(Database.restore(inChunks([newer])), /its format is 99/);
});

Deno.test("Database.restore() accepts a node as large as the largest configurable frame", async () => {
  const tree = new TestTree();
  tree.create("/a", { data: new Uint8Array(64 * 1024 * 1024).fill(7) });
  const restored = await Database.restore(inChunks(tree.database.snapshot()));
  assert.equal(restored.approximateDataSize, tree.database.approximateDataSize);
});
