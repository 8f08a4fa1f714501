import { abandonAfter } from "../../../base/async/abortable.ts";
import { delay } from "../../../base/async/delay.ts";
import { StateError } from "../../../state/errors.ts";
import type { StateAccess } from "./zookeeper_access.ts";
import type { StateCommandContext } from "./state_command.ts";

/** The timeout for finding the outcome of a write. */
const TIMEOUT_MS = 10_000;
/** The timeout after the command was interrupted. */
const INTERRUPTED_TIMEOUT_MS = 1000;
const INTERVAL_MS = 200;

/** The outcome of a write whose response was lost. */
export type WriteOutcome<T> =
  | { kind: "done"; result: T }
  /** The write had no effect and cannot have one later. */
  | { kind: "not-done" }
  | { kind: "unknown" };

export interface WriteOutcomeOptions<T> {
  access: Pick<StateAccess, "leaders">;
  /** The leadership that received the write. */
  leaderSessionId: string | undefined;
  /** Reads the result of the write; undefined if it is not visible. */
  readResult: (options: { signal: AbortSignal }) => Promise<T | undefined>;
  signal: AbortSignal;
  timeoutMs?: number;
}

/**
 * Reads until the outcome of a write is known or the timeout expires. A write that is not visible can still take
 * effect until there is a new leader. Then ZooKeeper rejects all writes of the former one.
 */
export async function findWriteOutcome<T>(
  options: WriteOutcomeOptions<T>,
): Promise<WriteOutcome<T>> {
  const { signal } = options;
  const isInterrupted = signal.aborted;
  const { timeoutMs = isInterrupted ? INTERRUPTED_TIMEOUT_MS : TIMEOUT_MS } = options;
  const limits = { act: "Reading back", timeoutMs, ...(isInterrupted ? {} : { signal }) };
  try {
    return await abandonAfter((limited) => watch(options, limited), limits);
  } catch (error) {
    const isInconclusive = signal.aborted || error instanceof StateError ||
      error instanceof DOMException;
    if (isInconclusive) return { kind: "unknown" };
    throw error;
  }
}

async function watch<T>(
  { access, leaderSessionId, readResult }: WriteOutcomeOptions<T>,
  signal: AbortSignal,
): Promise<WriteOutcome<T>> {
  while (true) {
    // Find the leader before reading: if there is a new one and the result is not visible, it never will be.
    const leader = await currentLeader(access, signal);
    const result = await readResult({ signal });
    if (result !== undefined) return { kind: "done", result };
    const isReplaced = leader !== undefined && leader !== leaderSessionId;
    if (isReplaced) return { kind: "not-done" };
    await delay(INTERVAL_MS, { signal });
  }
}

async function currentLeader(
  access: Pick<StateAccess, "leaders">,
  signal: AbortSignal,
): Promise<string | undefined> {
  for await (const leader of access.leaders({ signal })) return leader?.leaderSessionId;
  return undefined;
}

/**
 * Returns the result of a write whose response was lost, or throws if it had no visible effect. `check` is the
 * subcommand that shows it later.
 */
export async function requireWritten<T>(
  write: Pick<WriteOutcomeOptions<T>, "leaderSessionId" | "readResult">,
  { name, verb, check, cause }: { name: string; verb: string; check: string; cause: StateError },
  { access, signal }: StateCommandContext,
): Promise<T> {
  const outcome = await findWriteOutcome({ ...write, access, signal });
  if (outcome.kind === "done") return outcome.result;
  if (outcome.kind === "not-done") {
    const message = `${cause.message}; there is a new leader: ${name} was not ${verb}`;
    throw new StateError("not-leading", message, { cause });
  }
  const message = `${cause.message}; it is unknown whether ${name} was ${verb}: ` +
    `check it later with \`masterd state ${check}\``;
  throw new StateError("unknown-outcome", message, { cause });
}
