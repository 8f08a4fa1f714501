import {
  type Acl,
  getDataIfExists,
  isZkError,
  orGone,
  parentPath,
  retryOnConnectionLoss,
  TransactionError,
  type TransactionStep,
  type Watcher,
  type ZooKeeper,
} from "#zookeeper";
import type { Logger } from "../base/log/logger.ts";
import { nextVersion } from "../zookeeper/wire/constants.ts";
import { decodeHistory, encodeHistory, type PastLeadership } from "./history.ts";

/** Where the history is stored, and which leadership writes it. */
export interface HistoryKeeper {
  zk: ZooKeeper;
  path: string;
  acl: readonly Acl[];
  /** A leader checks this node in each write. Absent for a master that only completes its past leaderships. */
  latchPath?: string;
  /** Called when the node changes after it was read. */
  watch?: Watcher;
  logger: Logger;
}

/** The written history and the version of its node. */
export interface WrittenHistory {
  leaderships: readonly PastLeadership[];
  version: number;
}

/** The history cannot be written because a newer version of masterd uses another format. */
export class HistoryFormatError extends Error {
  override readonly name = "HistoryFormatError";
}

/** Masters rarely write here at the same time, so repeated conflicts mean that another program interferes. */
const MAX_ATTEMPTS = 5;

/**
 * Reads the history, newest first, and sets a watch; empty if there is no node, or in another
 * format.
 */
export async function readHistory(
  zk: ZooKeeper,
  path: string,
  options: { watch: Watcher; signal: AbortSignal },
): Promise<readonly PastLeadership[]> {
  const node = await getDataIfExists(zk, path, options);
  const document = node && decodeHistory(node.data);
  return document?.kind === "readable" ? document.leaderships : [];
}

/** Reads the current history, even if the connected server lags behind. */
export async function readNewestHistory(
  zk: ZooKeeper,
  path: string,
  { signal }: { signal: AbortSignal },
): Promise<readonly PastLeadership[]> {
  return await retryOnConnectionLoss(async () => {
    await zk.sync(path, { signal });
    return await readHistory(zk, path, { watch: () => {}, signal });
  }, { signal });
}

/**
 * Changes the history. If the outcome of a write is unknown, reads the node again; `change` must
 * therefore return the same list if it was already applied.
 * @throws {TransactionError} of the step `check` if the latch node is gone: leadership is lost
 * @throws {HistoryFormatError}
 */
export async function changeHistory(
  keeper: HistoryKeeper,
  change: (leaderships: readonly PastLeadership[]) => Promise<readonly PastLeadership[]>,
  signal: AbortSignal,
): Promise<WrittenHistory> {
  for (let attempt = 1;; attempt++) {
    const found = await readVersion(keeper, signal);
    const leaderships = await change(found?.leaderships ?? []);
    if (found !== undefined && leaderships === found.leaderships) return found;
    try {
      return await writeHistory(keeper, { leaderships, version: found?.version }, signal);
    } catch (error) {
      if (!isSettledByReading(error) || attempt === MAX_ATTEMPTS) throw error;
      if (found === undefined) await createParent(keeper, signal);
    }
  }
}

/** Writes the history if its node still has this version, or creates the node. */
export async function writeHistory(
  { zk, path, acl, latchPath }: HistoryKeeper,
  { leaderships, version }: {
    leaderships: readonly PastLeadership[];
    version: number | undefined;
  },
  signal: AbortSignal,
): Promise<WrittenHistory> {
  const data = encodeHistory(leaderships);
  const write: TransactionStep = version === undefined
    ? { kind: "create", path, data, acl }
    : { kind: "setData", path, data, version };
  const checks: TransactionStep[] = latchPath === undefined
    ? []
    : [{ kind: "check", path: latchPath }];
  await zk.multi([...checks, write], { signal });
  return { leaderships, version: version === undefined ? 0 : nextVersion(version) };
}

async function createParent({ zk, path, acl }: HistoryKeeper, signal: AbortSignal): Promise<void> {
  await retryOnConnectionLoss(() => zk.createPath(parentPath(path), { acl, signal }), { signal });
}

async function readVersion(
  { zk, path, watch, logger }: HistoryKeeper,
  signal: AbortSignal,
): Promise<WrittenHistory | undefined> {
  const node = await orGone(
    retryOnConnectionLoss(() => zk.getData(path, { watch, signal }), { signal }),
  );
  if (node === undefined) return undefined;
  const { data, stat: { version } } = node;
  const document = decodeHistory(data);
  switch (document.kind) {
    case "readable":
      return { leaderships: document.leaderships, version };
    case "garbage":
      logger.warn("the history is invalid and will be replaced", { path, bytes: data.length });
      return { leaderships: [], version };
    case "other-format":
      throw new HistoryFormatError(`${path} was written by another version of masterd`);
  }
}

function isSettledByReading(error: unknown): boolean {
  if (isZkError(error, "ConnectionLoss")) return true;
  if (!(error instanceof TransactionError) || error.step.kind === "check") return false;
  return isZkError(error, "BadVersion", "NoNode", "NodeExists");
}
