import { type MasterStatus, requestStatus } from "../../diagnosis/collect/master_status.ts";
import type { LeadershipCause, PastLeadership } from "../../election/history.ts";
import type { LeaderInformation } from "../../election/leadership.ts";

/** Errors that show that a host is unreachable, but not whether its processes are running. */
const UNREACHABLE = ["HostUnreachable", "NetworkUnreachable", "TimedOut", "TimeoutError"];

/** Requests the status of a former leader. */
export type AskLeader = (
  leader: PastLeadership,
  options: { signal: AbortSignal },
) => Promise<{ status: MasterStatus | undefined }>;

/**
 * Returns why the previous leadership ended. If the history does not contain the reason, requests the status
 * of the former leader to find out whether its process is still running.
 */
export async function causeOf(
  { newest, predecessor, followsOutage = false }: {
    newest: PastLeadership | undefined;
    /** The leader that was observed before. */
    predecessor: LeaderInformation | undefined;
    /** This master had no connection to ZooKeeper shortly before. */
    followsOutage?: boolean;
  },
  { ask = requestStatus, signal }: { ask?: AskLeader; signal: AbortSignal },
): Promise<LeadershipCause> {
  if (newest === undefined) return predecessor === undefined ? "first" : "unknown";
  // Another leader, which is not in the history, led in between.
  const isGap = predecessor !== undefined && String(predecessor.details?.epoch) !== newest.epoch;
  if (isGap) return "unknown";
  if (newest.ending !== null) return newest.ending;
  if (newest.process === null) return "unknown";
  try {
    return causeFromStatus(newest.process, (await ask(newest, { signal })).status, {
      followsOutage,
    });
  } catch (error) {
    signal.throwIfAborted();
    return causeFromError(error);
  }
}

/** A process answers at the former leader's address: the same one, or its successor. */
function causeFromStatus(
  process: NonNullable<PastLeadership["process"]>,
  status: MasterStatus | undefined,
  { followsOutage }: { followsOutage: boolean },
): LeadershipCause {
  if (status === undefined) return "unknown";
  const { node: { pid, startedAt }, connection: { kind, sessionId } } = status;
  if (pid !== process.pid || startedAt !== process.startedAt) return "crashed";
  if (kind !== "connected" || sessionId !== process.sessionId) return "expired";
  // Sessions survive an election among the servers, but leases do not if it takes too long.
  return followsOutage ? "zookeeper unavailable" : "unknown";
}

function causeFromError(error: unknown): LeadershipCause {
  if (error instanceof Deno.errors.ConnectionRefused) return "crashed";
  return error instanceof Error && UNREACHABLE.includes(error.name) ? "expired" : "unknown";
}
