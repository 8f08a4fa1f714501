import type { ZooKeeper } from "#zookeeper";
import { abandonAfter, isTimeoutError } from "../../base/async/abortable.ts";
import type { Configuration } from "../../config/configuration.ts";
import { StartError } from "../../base/start_error.ts";
import { isStateError } from "../../state/errors.ts";
import { blobDirectory, readIdentity, verifyStorage } from "../../state/identity.ts";
import { stateLayout } from "../../state/layout.ts";
import { isStorageError } from "../../state/storage/errors.ts";
import type { Storage } from "../../state/storage/storage.ts";
import type { StorageCheck } from "../snapshot.ts";
import { failureText } from "../text.ts";

/** Opens the storage of the configured cluster; undefined if it keeps no state. */
export type OpenStorage = (session: () => ZooKeeper) => Promise<Storage | undefined>;

const LIMIT_MS = 5000;

/**
 * Checks that the storage can be read. If it is a local directory with state, also writes and deletes a
 * test file. `zk` is undefined while ZooKeeper is unreachable.
 */
export async function checkStorage(
  { highAvailability: { storageDir }, zookeeper: { namespace } }: Configuration,
  { zk, openStorage, signal }: {
    zk: ZooKeeper | undefined;
    openStorage: OpenStorage;
    signal: AbortSignal;
  },
): Promise<StorageCheck | undefined> {
  // That ZooKeeper is unreachable is a finding of its own.
  if (storageDir?.scheme === "zookeeper" && zk === undefined) return undefined;
  try {
    await using storage = await openStorage(() => zk!);
    if (storage === undefined) return undefined;
    const check = async (signal: AbortSignal) => {
      const identity = zk && await readIdentity(zk, stateLayout(namespace), { signal });
      // Listing any directory shows that the storage answers, even if the directory does not exist.
      if (identity === undefined) return await Array.fromAsync(storage.list("doctor", { signal }));
      await verifyStorage(storage, identity, { signal });
      if (storageDir?.scheme !== "file") return;
      const name = `${blobDirectory(identity)}/doctor-${crypto.randomUUID()}`;
      await storage.write(name, ReadableStream.from([new Uint8Array(1)]), { signal });
      await storage.delete(name, { signal });
    };
    await abandonAfter(check, { act: "Checking the storage", timeoutMs: LIMIT_MS, signal });
    return { url: storage.url };
  } catch (error) {
    signal.throwIfAborted();
    const problem = { kind: kindOf(error), text: failureText(error) };
    return { url: storageDir?.url ?? "", problem };
  }
}

function kindOf(error: unknown): "unreachable" | "wrong" | "failing" {
  const isLate = isTimeoutError(error);
  if (isLate || isStorageError(error, "unavailable", "timeout")) return "unreachable";
  const isWrong = error instanceof StartError || isStorageError(error, "misconfigured") ||
    isStateError(error, "wrong-storage", "broken");
  return isWrong ? "wrong" : "failing";
}
