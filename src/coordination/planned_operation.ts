/**
 * Tells the masters that notify that an operator is restarting or moving something, so that they send no warning for it.
 * The mark is an ephemeral child of their record: they watch that anyway, and the mark cannot outlive its operation.
 * @module
 */
import { isZkError, joinPath, retryOnConnectionLoss, type ZooKeeper } from "#zookeeper";
import { abandonAfter } from "../base/async/abortable.ts";
import { asError, createLogger, type Logger } from "../base/log/logger.ts";
import type { Configuration, ZooKeeperConfiguration } from "../config/configuration.ts";
import { electionLayout } from "../election/layout.ts";
import { openZooKeeper } from "./command_session.ts";
import { nodeAcl } from "./zookeeper_access.ts";

interface MarkOptions {
  /** The record of notifications; by default, that of masters. */
  path?: string;
  logger?: Logger;
  signal: AbortSignal;
}

/** Release 0.2.0 takes the mark for a master. This name sorts last, so it is never chosen to report. */
const PREFIX = "~operation@";
const LIMIT_MS = 3000;
/** The session must survive the restart of ZooKeeper's servers. */
const SESSION_TIMEOUT_MS = 20_000;

export function isOperationMark(child: string): boolean {
  return child.startsWith(PREFIX);
}

/** Marks an operation until this session ends. A failure is only logged, because it must not prevent a repair. */
export async function markOperation(
  zk: ZooKeeper,
  options: MarkOptions & { zookeeper: ZooKeeperConfiguration },
): Promise<void> {
  const { zookeeper, path = electionLayout(zookeeper.namespace).notify, signal } = options;
  const node = { mode: "ephemeralSequential", acl: nodeAcl(zookeeper) } as const;
  const create = (signal: AbortSignal) =>
    retryOnConnectionLoss(
      () => zk.create(joinPath(path, PREFIX), new Uint8Array(), { ...node, signal }),
      { signal },
    );
  try {
    await abandonAfter(create, { act: "Writing to ZooKeeper", timeoutMs: LIMIT_MS, signal });
  } catch (error) {
    // Without a record, no master notifies.
    if (!isZkError(error, "NoNode")) logFailure(error, options);
  }
}

/** Marks an operation that has no session of its own, until the result is disposed of. */
export async function openOperation(
  { highAvailability: { mode }, zookeeper, notify }: Configuration,
  options: MarkOptions,
): Promise<AsyncDisposable | undefined> {
  if (mode.kind !== "zookeeper" || notify === undefined) return undefined;
  await using stack = new AsyncDisposableStack();
  try {
    const patient = { ...zookeeper, sessionTimeoutMs: SESSION_TIMEOUT_MS };
    await markOperation(stack.use(await openZooKeeper(patient, options)), {
      ...options,
      zookeeper,
    });
  } catch (error) {
    logFailure(error, options);
  }
  return stack.move();
}

function logFailure(
  error: unknown,
  { logger = createLogger("notify"), signal }: MarkOptions,
): void {
  signal.throwIfAborted();
  logger.warn("notifications may report this operation as a problem", { error: asError(error) });
}
