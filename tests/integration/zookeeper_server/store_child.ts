import { createLogger } from "../../../src/base/log/logger.ts";
import { StorageFailedError, Store } from "../../../src/zookeeper/server/storage/mod.ts";

/** How many records may be pending at the same time. */
const OUTSTANDING = 20n;

/** The content of a record: varying, with a length of up to 3 KB. */
export function contentOf(zxid: bigint): string {
  return `record ${zxid} `.repeat(Number(zxid * 7919n % 200n) + 1);
}

// Appends records forever, and prints which are durable and any error of the snapshots and the log.
if (import.meta.main) {
  const [directory, recordsPerSnapshot, segmentBytes] = Deno.args;
  const { store, snapshot, records } = await Store.open(
    directory!,
    { segmentBytes: Number(segmentBytes), logger: createLogger("child") },
    new AbortController().signal,
  );
  if (snapshot !== null) await Array.fromAsync(snapshot);
  let last = 0n;
  for await (const { zxid } of records) last = zxid;
  if (last < store.durableZxid) last = store.durableZxid;
  const append = () => store.append(++last, new TextEncoder().encode(contentOf(last)));
  let snapshotAt = last + BigInt(recordsPerSnapshot!);
  let taking: Promise<void> | undefined;
  store.onDurable((zxid) => {
    Deno.stdout.writeSync(new TextEncoder().encode(`durable ${zxid}\n`));
    if (zxid >= snapshotAt && taking === undefined) {
      snapshotAt = zxid + BigInt(recordsPerSnapshot!);
      taking = takeSnapshot(store, last).finally(() => taking = undefined);
    }
    while (last < zxid + OUTSTANDING) append();
  });
  store.failed.addEventListener("abort", () => {
    const { code, message } = store.failed.reason as StorageFailedError;
    console.log(`failed ${code} ${message}`);
    Deno.exit(74);
  });
  console.log(`durable ${last}`);
  append();
}

async function takeSnapshot(store: Store, zxid: bigint): Promise<void> {
  const chunks = Array.from({ length: 40 }, () => new TextEncoder().encode(`state ${zxid} `));
  await store.snapshot(chunks);
  console.log(`snapshot ${zxid}`);
}
