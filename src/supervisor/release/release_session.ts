import { parseConnectString } from "#zookeeper";
import { abandonAfter, abortable } from "../../base/async/abortable.ts";
import { sleep } from "../../base/async/delay.ts";
import { monotonicNow } from "../../base/clock.ts";
import { invariant } from "../../base/invariant.ts";
import { describeError, type Logger } from "../../base/log/logger.ts";
import { keepResolved } from "../../net/name_lookup.ts";
import { cleanUpWorkload } from "../workload/hooks.ts";
import type { Unfinished } from "../holdings.ts";
import { formatSessionId } from "../../zookeeper/relay/session_text.ts";
import { killWorkload, type Remains, type Workload } from "../workload/workload.ts";
import { PREFETCH_INTERVAL_MS, prefetchTickets } from "../../zookeeper/access/options.ts";
import { preloadTls } from "../../zookeeper/access/sockets.ts";
import { KILL_WAIT_MS, removeOrphanedAddresses } from "../virtual_ip/addresses.ts";
import { bootId } from "../../os/boot_id.ts";
import { isArmed, WatchdogDevice, type WatchdogSystem } from "../watchdog/device.ts";
import { isAt, lockWithin, openPrivateFile } from "../../os/private_file.ts";
import { deleteNodes, noteCleanup, removeNote } from "./claim_writer.ts";
import { whyUnitIsNeeded } from "./outside_unit.ts";
import { type CloseOutcome, type CloserOptions, SessionCloser } from "./session_closer.ts";
import { type OpenedFile, SessionFile } from "./session_file.ts";
import { StartError } from "../../base/start_error.ts";
import { decodeRecord, MAX_RECORD_BYTES, type SessionRecord } from "./session_record.ts";

const RECORD_WAIT_MS = 1000;
/** Longer than a release by the guard or the watch of a dead daemon waits for ZooKeeper. */
const TAKEOVER_LOCK_MS = 7000;
/** ExecStopPost= needs about this long to start, and then the lock. It gives a slow ZooKeeper the rest of its time. */
export const BEFORE_STOP_POST_MS = 200;

export interface ReleaseOptions extends CloserOptions {
  logger: Logger;
  /** How long to wait for the lock, because the process may not have exited completely. Can be Infinity. */
  lockLimitMs?: number;
  /** Kills the processes of a command. */
  kill?: (workload: Workload, options: { signal: AbortSignal }) => Promise<{ left: number }>;
  watchdogSystem?: WatchdogSystem;
  /** A guard cleans up its own workload, and only its result is awaited. */
  guarded?: { id: string; remains: Promise<Remains | undefined> };
  /** This process is outside the daemon's unit, whose ExecStopPost= will release whatever this one leaves. */
  isOutsideUnit?: boolean;
  /** The caller has seen the death of the daemon, and has already ended its program and removed its addresses. */
  isAfterKill?: boolean;
  /** Called with the claim of the daemon, unless it is known to be deleted. */
  onClaimLeft?: (path: string) => void;
}

/** The outcome of a release. After "released", "already-over" and "no-file", no session of this host exists any more. */
export type ReleaseOutcome =
  | CloseOutcome
  | { kind: "no-file" }
  | { kind: "still-held" }
  | { kind: "left-to-unit"; reason: string }
  | Left
  | { kind: "unusable"; reason: string };

type Left = Remains & { workload: Workload } | { kind: "address-left"; error: Error };

/**
 * Closes the ZooKeeper session of a dead daemon, so that another master can lead immediately. Only the lock of the
 * session file proves that the daemon is dead. Its command is killed, its after-stop hook runs, and its virtual IP
 * addresses are removed first.
 * This never ends another leadership, however late and often it is called, because it closes the session by its id.
 */
export async function releaseSession(
  path: string,
  options: ReleaseOptions,
): Promise<ReleaseOutcome> {
  const outcome = await release(path, options);
  const { logger } = options;
  switch (outcome.kind) {
    case "unusable":
      logger.warn("session file cannot be used", { path, reason: outcome.reason });
      break;
    case "unreachable":
      logger.warn("session could not be closed, it will expire", { error: outcome.error });
      break;
    case "processes-left":
    case "hook-failed":
    case "untracked":
      logger.error("not releasing the session: its command may be alive", {
        reason: outcome.reason,
      });
      break;
    case "address-left":
      logger.error("not releasing the session: cannot remove its virtual IP address", {
        error: outcome.error,
      });
      break;
    case "left-to-unit":
      logger.info("leaving the session to the daemon's unit", { reason: outcome.reason });
      break;
    case "released":
      logger.info("session released");
      break;
    default:
      logger.info("no session to release", { path, reason: outcome.kind });
  }
  return outcome;
}

/**
 * Opens a session file, after it has closed the sessions that a dead daemon recorded there.
 * @throws {StartError} if the file is in use, or processes of the dead daemon's command are still running
 */
export async function takeOverSessionFile(
  path: string,
  options: ReleaseOptions & {
    onHookFailed?: (unfinished: Unfinished) => void;
    /** Called if the record is lost although its cleanup has not succeeded. */
    onDoubt?: (reason: string) => void;
  },
): Promise<SessionFile> {
  const outcome = await releaseSession(path, { lockLimitMs: TAKEOVER_LOCK_MS, ...options });
  // Opening the file after the other process has given up would delete a record that nobody has released.
  if (outcome.kind === "still-held") {
    throw new StartError(`Cannot use the session file ${path}: another daemon holds it`);
  }
  // Opening the file would delete the record that is needed to find these processes.
  if (outcome.kind === "processes-left") {
    throw new StartError(
      `Cannot take over the session file ${path}: ` +
        `processes of a dead daemon's command are still running (${outcome.reason})`,
    );
  }
  // Likewise the record of the watchdog. The next attempt can still clean up and disarm it.
  if (["hook-failed", "untracked", "address-left"].includes(outcome.kind)) {
    const { watchdog, lock } = await peekRecord(path) ?? {};
    if (
      watchdog !== undefined && !isOfAnotherBoot(lock) && isArmed(watchdog, options.watchdogSystem)
    ) {
      throw new StartError(
        `Cannot take over the session file ${path}: ` +
          `the cleanup after a dead daemon has failed, so ${watchdog} will reset this host`,
      );
    }
  }
  if (outcome.kind === "hook-failed") options.onHookFailed?.(outcome);
  else if (outcome.kind === "unusable") {
    options.onDoubt?.(`its last session file is unusable: ${outcome.reason}`);
  } else if (outcome.kind === "untracked" || outcome.kind === "address-left") {
    options.onDoubt?.(reasonOf(outcome));
  }
  return await SessionFile.open(path);
}

/** For a guard that cleans up at the end of the lease, because its daemon may be frozen. Never rejects. */
export async function noteLateCleanup(
  path: string,
  { remains, ...options }: Pick<ReleaseOptions, "logger" | "signal"> & {
    remains: Promise<Remains | undefined>;
  },
): Promise<void> {
  const failure = remains.then((left) => left?.reason, describeError);
  const record = await abandonAfter(() => peekRecord(path), {
    act: "Reading",
    timeoutMs: RECORD_WAIT_MS,
  })
    .catch(() => undefined);
  if (record && await noteCleanup(record, { ...options, failure })) {
    await removeNote(record, options);
  }
}

/**
 * Loads the code, and keeps the addresses and tickets that a release of this file needs, so that a failover waits
 * neither for them nor for a name server or a KDC. Returns when the signal aborts.
 */
export async function prepareRelease(path: string, signal: AbortSignal): Promise<void> {
  warmUp();
  bootId();
  const peek = () => abortable(peekRecord(path), signal).catch(() => undefined);
  let record: SessionRecord | undefined;
  while ((record = await peek()) === undefined && !signal.aborted) {
    await sleep(RECORD_WAIT_MS, signal);
  }
  if (record === undefined) return;
  const { servers } = parseConnectString(record.quorum);
  const resolving = keepResolved(() => servers.map(({ hostname }) => hostname), signal);
  const { tls, sasl } = record.access ?? {};
  if (tls !== undefined) await preloadTls(tls);
  while (sasl !== undefined && !signal.aborted) {
    await prefetchTickets(servers, sasl, { signal });
    await sleep(PREFETCH_INTERVAL_MS, signal);
  }
  await resolving;
}

/** Deno loads these functions at their first use, which takes several milliseconds. */
function warmUp(): void {
  const controller = new AbortController();
  controller.signal.addEventListener("abort", () => Deno.kill, { once: true });
  controller.abort();
}

/** Reads without the lock; undefined if the daemon has no session yet, or is just writing. */
export async function peekRecord(path: string): Promise<SessionRecord | undefined> {
  try {
    const found = await openPrivateFile(path);
    if (found.kind !== "opened") return undefined;
    using file = found.file;
    return decodeRecord(await readContent(file));
  } catch {
    return undefined;
  }
}

async function release(path: string, options: ReleaseOptions): Promise<ReleaseOutcome> {
  const { signal, guarded, isAfterKill, lockLimitMs = 1000 } = options;
  signal.throwIfAborted();
  const found = await openPrivateFile(path);
  if (found.kind === "missing") return { kind: "no-file" };
  if (found.kind === "refused") return { kind: "unusable", reason: found.reason };
  using file = found.file;
  // A guard learns of the death of its daemon before the kernel releases the lock.
  const early = guarded || isAfterKill ? await connectEarly(found, options) : undefined;
  using _ = early?.closer;
  if (isAfterKill) early?.closer.connectAfterKill();
  if (!await lockWithin(file, lockLimitMs, signal)) return { kind: "still-held" };
  const [isCurrent, content] = await Promise.all([isAt(path, found.info), readContent(file)]);
  // The file was deleted before the lock was released, by a graceful shutdown or another release.
  if (!isCurrent) return { kind: "no-file" };
  const outcome = await releaseLocked(content, { ...options, early, info: found.info });
  if (outcome.kind !== "released" && outcome.kind !== "already-over") return outcome;
  await file.truncate();
  // If it cannot be deleted, it is at least empty.
  await Deno.remove(path).catch(() => {});
  return outcome;
}

/** The connections for a record that was read without the lock, and may therefore be out of date. */
interface EarlyConnection {
  content: Uint8Array;
  closer: SessionCloser;
}

async function connectEarly(
  { file, info }: OpenedFile,
  options: CloserOptions,
): Promise<EarlyConnection | undefined> {
  try {
    const content = await readContent(file);
    const record = decodeRecord(content);
    if (record === undefined || mayBeCopy(record, info)) return undefined;
    return { content, closer: new SessionCloser(record, options) };
  } catch {
    // The file is read again under the lock.
    return undefined;
  }
}

async function releaseLocked(
  content: Uint8Array,
  { early, info, ...options }: ReleaseOptions & { early?: EarlyConnection; info: Deno.FileInfo },
): Promise<ReleaseOutcome> {
  const isUnchanged = early?.content.length === content.length &&
    early.content.every((byte, index) => byte === content[index]);
  let record: SessionRecord | undefined;
  try {
    record = isUnchanged ? early.closer.record : decodeRecord(content);
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    return { kind: "unusable", reason: error.message };
  }
  if (record === undefined) return { kind: "already-over" };
  const reason = options.isOutsideUnit ? await whyUnitIsNeeded(record, options.signal) : undefined;
  if (reason !== undefined) return { kind: "left-to-unit", reason };
  if (isUnchanged) return await cleanUpAndClose(early.closer, options);
  if (mayBeCopy(record, info)) {
    options.logger.info("closing no session: the session file is a copy, or from another boot");
    // The rest of the cleanup affects only this host, and after-stop is due after a power loss.
    record = { ...record, sessions: [], watchdog: undefined, claim: undefined, terms: undefined };
  }
  using closer = new SessionCloser(record, options);
  return await cleanUpAndClose(closer, options);
}

/** A host cannot tell its reboot from the boot of a copy of its disk, whose original may still lead. */
function mayBeCopy({ lock }: SessionRecord, { ino }: Deno.FileInfo): boolean {
  return lock !== undefined && (lock.inode !== ino || isOfAnotherBoot(lock));
}

function isOfAnotherBoot(lock: SessionRecord["lock"]): boolean {
  const [recorded, current] = [lock?.bootId, bootId()];
  return (recorded ?? current) !== (current ?? recorded);
}

async function cleanUpAndClose(
  closer: SessionCloser,
  options: ReleaseOptions,
): Promise<ReleaseOutcome> {
  const { logger, signal } = options;
  const { record, record: { sessions, quorum, claim } } = closer;
  logger.info("releasing session", {
    session: sessions.map(({ id }) => formatSessionId(id)).join(","),
    quorum,
  });
  const cleanup = cleanUpHost(closer, options);
  const failure = cleanup.then((left) => left && reasonOf(left), describeError);
  const noting = noteCleanup(record, { failure, logger, signal });
  try {
    const left = await cleanup;
    if (left !== undefined) return left;
    if (record.watchdog !== undefined) await disarm(record.watchdog, options);
    return await closeAndDelete(closer, options);
  } finally {
    await noting;
    if (claim !== undefined && closer.undeleted.has(claim)) options.onClaimLeft?.(claim);
  }
}

async function closeAndDelete(
  closer: SessionCloser,
  { closeLimitMs, isOutsideUnit, logger, signal }: ReleaseOptions,
): Promise<ReleaseOutcome> {
  const { record } = closer;
  const deadline = monotonicNow() + closer.timeoutMs;
  const outcome = await closer.close();
  const paths = [...closer.undeleted];
  if (paths.length === 0 || outcome.kind === "unreachable") return outcome;
  const timeoutMs = closeLimitMs && Math.max(closeLimitMs, Math.round(deadline - monotonicNow()));
  const areGone = await deleteNodes(record, { paths, logger, timeoutMs, signal });
  // The next leader waits for these nodes, and ExecStopPost= has more time.
  if (areGone || !isOutsideUnit || !record.isLeader) return outcome;
  return { kind: "left-to-unit", reason: "ZooKeeper still has the record of the term" };
}

function reasonOf(left: Left): string {
  return left.kind === "address-left"
    ? `cannot remove the virtual IP address: ${describeError(left.error)}`
    : left.reason;
}

async function cleanUpHost(
  closer: SessionCloser,
  options: ReleaseOptions,
): Promise<Left | undefined> {
  const { logger } = options;
  const { workloads, virtualIps = [] } = closer.record;
  const cleaned = cleanUpAll(workloads, options);
  // After the kill, so that clients still receive the end of their connections. But the addresses may outlast the
  // lease, so a hook or a surviving process must not keep them.
  const removal = Promise.race([Promise.allSettled([cleaned]), sleep(KILL_WAIT_MS, closer.ended)])
    .then(() => removeOrphanedAddresses(virtualIps))
    .then(() => closer.connectAfterKill());
  const [left, removed] = await Promise.allSettled([cleaned, removal]);
  if (left.status === "rejected") throw left.reason;
  if (left.value !== undefined) {
    if (removed.status === "rejected") {
      logger.error("cannot remove the virtual IP address", { error: removed.reason });
    }
    return left.value;
  }
  if (removed.status === "rejected") return { kind: "address-left", error: removed.reason };
}

/** Nothing of the service is left, so a failure is no reason to delay the failover. */
async function disarm(
  path: string,
  { watchdogSystem: system, logger, signal }: ReleaseOptions,
): Promise<void> {
  await WatchdogDevice.disarmOrphan(path, { system, signal }).then(
    () => logger.info("watchdog disarmed"),
    (error) => logger.error("cannot disarm the watchdog: it will reset this host", { error }),
  );
}

async function cleanUpAll(
  workloads: readonly Workload[],
  options: ReleaseOptions,
): Promise<Remains & { workload: Workload } | undefined> {
  for (const workload of workloads) {
    const remains = await cleanUp(workload, options);
    options.signal.throwIfAborted();
    if (remains !== undefined) return { ...remains, workload };
  }
}

async function cleanUp(
  workload: Workload,
  { signal, logger, guarded, kill = killWorkload }: ReleaseOptions,
): Promise<Remains | undefined> {
  if (workload.id === guarded?.id) return await guarded.remains;
  const options = { logger, isForced: true, kill: () => kill(workload, { signal }) };
  const { left, remains } = await cleanUpWorkload(workload, options);
  invariant(left === 0 || remains !== undefined, "a release requires a dead command");
  return remains;
}

/** Reads one byte more than a record may have, so that a longer one is noticed. */
async function readContent(file: Deno.FsFile): Promise<Uint8Array> {
  const limit = MAX_RECORD_BYTES + 1;
  file.seekSync(0, Deno.SeekMode.Start);
  const bytes = new Uint8Array(limit);
  let length = 0;
  for (let count: number | null = 0; count !== null && length < limit; length += count ?? 0) {
    count = await file.read(bytes.subarray(length));
  }
  return bytes.subarray(0, length);
}
