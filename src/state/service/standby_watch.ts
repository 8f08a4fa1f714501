import { isZkError } from "#zookeeper";
import { abandonAfter } from "../../base/async/abortable.ts";
import { delay } from "../../base/async/delay.ts";
import type { StateAccess } from "../status.ts";
import { asError, type Logger } from "../../base/log/logger.ts";
import { isStateError } from "../errors.ts";
import { verifyStorage } from "../identity.ts";
import type { StateReader } from "../state_reader.ts";
import { isStorageError } from "../storage/errors.ts";
import type { HousekeepingTimes } from "./housekeeping.ts";

export interface StandbyWatchOptions {
  openReader: (signal: AbortSignal) => Promise<Pick<StateReader, "storage" | "sharedDirectory">>;
  /** While this master leads, housekeeping checks the state. */
  isLeading: () => boolean;
  /** Whether a leader refuses to lead without some entries. */
  requiresEntries: boolean;
  /** Receives the result of each check; undefined while it is unknown. */
  onResult: (access: StateAccess | undefined) => void;
  times: HousekeepingTimes;
  logger: Logger;
}

const ZOOKEEPER_LIMIT_MS = 30_000;

/** A slow storage may miss a timeout, but not several in a row. Each is as long as `masterd.storage.timeout`. */
const MAX_TIMEOUTS = 3;

/**
 * Checks regularly whether this master could read the state if it became the leader, so that a directory that is
 * not shared, not mounted or not readable is noticed before a failover. This also loads the code that a new leader
 * needs.
 */
export async function watchAsStandby(
  { openReader, isLeading, requiresEntries, onResult, times, logger }: StandbyWatchOptions,
  signal: AbortSignal,
): Promise<void> {
  let access: StateAccess | undefined;
  let timeouts = 0;
  await delay(times.startAfterMs, { signal });
  while (true) {
    const result = isLeading() ? "unused" : await checkAccess(openReader, signal);
    timeouts = typeof result === "object" && result.isTimeout ? timeouts + 1 : 0;
    const next = nextAccess(access, result, { timeouts, requiresEntries });
    report(access, next, logger);
    access = next;
    onResult(access);
    const isReadable = access?.kind === "readable";
    const pauseMs = isReadable ? times.standbyCheckEveryMs : times.standbyRetryEveryMs;
    await delay(pauseMs, { signal });
  }
}

/** Returns when the storage gives any answer, or when ZooKeeper cannot tell where to ask. */
export async function untilStorageAnswers(
  { openReader, times }: Pick<StandbyWatchOptions, "openReader" | "times">,
  signal: AbortSignal,
): Promise<void> {
  while (true) {
    const result = await checkAccess(openReader, signal);
    if (typeof result !== "object" || !result.isTimeout) return;
    await delay(times.standbyRetryEveryMs, { signal });
  }
}

type CheckResult =
  /** No leader has used its storage yet, or this master leads. */
  | "unused"
  /** ZooKeeper did not answer. */
  | "unknown"
  | { hasEntries: boolean; problem?: string; isTimeout?: boolean };

async function checkAccess(
  openReader: StandbyWatchOptions["openReader"],
  signal: AbortSignal,
): Promise<CheckResult> {
  const find = async (signal: AbortSignal) => {
    const reader = await openReader(signal);
    return { storage: reader.storage, shared: await reader.sharedDirectory({ signal }) };
  };
  const limit = { act: "Finding the state", timeoutMs: ZOOKEEPER_LIMIT_MS, signal };
  const found = await abandonAfter(find, limit).catch(asError);
  signal.throwIfAborted();
  if (found instanceof Error) {
    // These are answers of ZooKeeper, which this master would also get as the leader.
    const isRefusal = isStateError(found, "broken") || isZkError(found, "NoAuth");
    return isRefusal ? { hasEntries: true, problem: found.message } : "unknown";
  }
  const { storage, shared } = found;
  if (shared === undefined) return "unused";
  const { identity, hasEntries } = shared;
  try {
    await verifyStorage(storage, identity, { signal });
    return { hasEntries };
  } catch (error) {
    signal.throwIfAborted();
    const { message: problem } = error as Error;
    return { hasEntries, problem, isTimeout: isStorageError(error, "timeout", "unavailable") };
  }
}

function nextAccess(
  access: StateAccess | undefined,
  result: CheckResult,
  { timeouts, requiresEntries }: { timeouts: number; requiresEntries: boolean },
): StateAccess | undefined {
  if (result === "unused") return undefined;
  if (result === "unknown" || result.isTimeout && timeouts < MAX_TIMEOUTS) return access;
  const { hasEntries, problem } = result;
  const isNeeded = hasEntries || requiresEntries;
  return problem === undefined
    ? { kind: "readable", isNeeded }
    : { kind: "unreadable", isNeeded, problem };
}

function report(
  before: StateAccess | undefined,
  now: StateAccess | undefined,
  logger: Logger,
): void {
  if (now === undefined || now.problem === before?.problem && now.isNeeded === before?.isNeeded) {
    return;
  }
  const { problem, isNeeded } = now;
  if (problem === undefined) {
    if (before?.problem !== undefined) logger.info("this master could use the state again");
  } else if (isNeeded) {
    logger.warn("this master could not use the state as the leader", { problem });
  } else {
    logger.info("this master cannot read the storage of the leader, which holds no state yet", {
      problem,
    });
  }
}
