import { type MasterStatus, requestStatus } from "../../diagnosis/collect/master_status.ts";
import type { Ending, LeadershipCause, PastLeadership } from "../../election/history.ts";
import type { LeaderInformation, Leadership, LeadershipEnd } from "../../election/leadership.ts";
import {
  type SwitchoverCause,
  SwitchoverRequestedError,
} from "../../election/switchover/documents.ts";
import { MaintenanceError } from "../../election/maintenance.ts";

/** Errors that show that a host is unreachable, but not whether its processes are running. */
const UNREACHABLE = ["HostUnreachable", "NetworkUnreachable", "TimedOut", "TimeoutError"];

const ENDINGS: Record<SwitchoverCause, Ending> = {
  "failback": "failback",
  "maintenance": "maintenance",
  "rolling-restart": "rolling restart",
  "drill": "drill",
  "command": "command failed",
  "host-check": "host check failed",
  "address": "address failed",
  "storage": "storage failed",
  "host": "host unfit",
};

/** Why this master releases a leadership that it has not lost. */
export function endingOf(
  { handover, isForced }: Pick<Leadership, "handover" | "isForced">,
  end: LeadershipEnd,
): Ending {
  const { aborted, reason } = handover;
  if (reason instanceof MaintenanceError) return "maintenance";
  if (end.kind === "gave-up") return ENDINGS[end.defect.cause];
  if (!aborted) return "stopped";
  if (isForced) return "forced takeover ended";
  const cause = reason instanceof SwitchoverRequestedError && reason.request.cause;
  return cause ? ENDINGS[cause] : "switchover";
}

/** The master for which this one releases its leadership, if there is one. */
export function targetOf(
  { handover: { reason } }: Pick<Leadership, "handover">,
  end: LeadershipEnd,
): Pick<PastLeadership, "target"> {
  return end.kind === "ended" && reason instanceof SwitchoverRequestedError
    ? { target: reason.request.target.participant }
    : {};
}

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
  for (let isFirst = true;; isFirst = false) {
    try {
      const { status } = await ask(newest, { signal });
      return causeFromStatus(newest.process, status, { followsOutage });
    } catch (error) {
      signal.throwIfAborted();
      const cause = causeFromError(error);
      // The guard can close the session of a killed master before the kernel has closed its port. That resets a request.
      if (cause !== "unknown" || !isFirst) return cause;
    }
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
