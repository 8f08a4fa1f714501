import assert from "node:assert/strict";
import { delay } from "../../../src/base/async/delay.ts";
import { TestDirectory } from "../../support/test_directory.ts";
import { type RandomSource, randomSource } from "../../support/random_source.ts";
import { OpenedStore } from "../../support/opened_store.ts";
import { type DirectoryState, layOut, PowerLossSimulation } from "./power_loss.ts";

/** Set LIVES=200 for a long run. */
const LIVES = Number(Deno.env.get("LIVES") ?? 2);
const STEPS = 20;
/** Longer than the log waits before it seals its last batch. */
const IDLE_MS = 120;
const OPTIONS = { segmentBytes: 4000, snapshotsKept: 2 };
const { signal } = new AbortController();

/**
 * A moment of the power failure: the remaining files, the records that must exist, and those that
 * may.
 */
interface TransactionHeader {
  readonly state: DirectoryState;
  readonly durable: bigint;
  readonly appended: bigint;
}

const textOf = (zxid: bigint) => `record ${zxid} ${"x".repeat(Number(zxid * 37n % 700n))}`;

/** Returns the newest record, and checks that exactly all records up to it exist. */
function newestOf({ store, snapshot, records }: OpenedStore): bigint {
  let zxid = BigInt(/^state (\d+) y*$/.exec(snapshot ?? "state 0 ")![1]!);
  for (const [found, text] of records) assert.deepEqual([found, text], [++zxid, textOf(zxid)]);
  assert.equal(store.durableZxid, zxid);
  return zxid;
}

/** Opens the store, writes at random, and collects possible states after a power failure. */
async function live(
  path: string,
  before: TransactionHeader,
  random: RandomSource,
): Promise<TransactionHeader[]> {
  const moments: TransactionHeader[] = [];
  let durable = () => before.durable;
  let { appended } = before;
  const end = () => {
    moments.push({ state: directory.state(random), durable: durable(), appended });
  };
  const changed = () => {
    if (random.below(12) === 0) end();
  };
  using directory = await PowerLossSimulation.create(path, before.state, changed);
  const opened = await OpenedStore.open(path, OPTIONS);
  durable = () => opened.store.durableZxid;
  appended = newestOf(opened);
  // Records that were read at the start must not disappear later.
  end();
  for (let step = 0; step < STEPS; step++) {
    for (let count = random.below(4); count > 0; count--) {
      opened.append(++appended, textOf(appended));
    }
    if (random.below(3) > 0) await opened.durable(appended);
    if (random.below(4) === 0) {
      await opened.takeSnapshot(`state ${appended} `, "y".repeat(random.below(3000)));
    }
    if (random.below(8) === 0) await delay(IDLE_MS, { signal });
  }
  end();
  await opened.store.close();
  end();
  return moments;
}

async function assertRecovers(
  path: string,
  { state, durable, appended }: TransactionHeader,
): Promise<void> {
  await layOut(path, state.durable);
  let newest: bigint;
  {
    await using opened = await OpenedStore.open(path, OPTIONS);
    newest = newestOf(opened);
    assert.ok(newest >= durable && newest <= appended, `${durable} ${newest} ${appended}`);
    opened.append(++newest, textOf(newest));
  }
  await using again = await OpenedStore.open(path, OPTIONS);
  assert.equal(newestOf(again), newest);
}

Deno.test(`durable data survives a power failure at any moment of ${LIVES} runs`, async () => {
  const random = randomSource();
  await using directory = await TestDirectory.create();
  let before: TransactionHeader = {
    state: { shown: new Map(), durable: new Map() },
    durable: 0n,
    appended: 0n,
  };
  for (let life = 0; life < LIVES; life++) {
    const moments = await live(directory.path(`life-${life}`), before, random);
    for (const [at, header] of moments.entries()) {
      const path = directory.path(`life-${life}-${at}`);
      await assertRecovers(path, header).catch((cause) => {
        throw new Error(`${random.seed}, header ${at} of life ${life}`, { cause });
      });
      await Deno.remove(path, { recursive: true });
    }
    before = moments[random.below(moments.length)]!;
    // The next run starts after a power failure, or after only the process was killed.
    const { state: { durable } } = before;
    if (random.below(2) === 0) before = { ...before, state: { shown: durable, durable } };
  }
});
