import type { MasterStatus } from "../collect/master_status.ts";
import { counted } from "../../base/text/phrases.ts";
import { answering, type ClusterSnapshot } from "../snapshot.ts";
import { type UnitReport, type UnitStep } from "../../supervisor/units/unit_status.ts";
import { quoted } from "../../base/text/shell_word.ts";
import { programWords } from "../../supervisor/program_words.ts";
import type { CommandStatus } from "../../supervisor/command_status.ts";

/** The part of the leader's command status that findings use. */
export interface CommandCondition extends
  Pick<
    CommandStatus,
    "kind" | "restarts" | "reason" | "isReady" | "checkError" | "readyTimeoutMs"
  > {
  /** How it ended: `exit code 1`. */
  lastEnd?: string;
}

/** The end of a command that did not fail by itself. */
export const STOPPED_FOR_LEASE = "stopped because the lease was not renewed in time";

/** Null if no command is configured; undefined if the master does not report it. */
export function commandOf(
  { command }: Pick<MasterStatus, "command">,
): CommandCondition | null | undefined {
  if (command === null || command === undefined) return command;
  const { kind, restarts, lastEnd, reason, isReady, checkError, readyTimeoutMs } = command;
  const end = endText(lastEnd);
  return {
    kind,
    ...restarts !== undefined && { restarts },
    ...end !== undefined && { lastEnd: end },
    ...reason !== undefined && { reason },
    ...isReady !== undefined && { isReady },
    ...checkError !== undefined && { checkError },
    ...readyTimeoutMs !== undefined && { readyTimeoutMs },
  };
}

/** Whether a master leads without its command, because the key was misspelled at its start. */
export function hasLostCommand({ role, fitness }: MasterStatus): boolean {
  return role === "leader" && fitness?.code === "spelling" && fitness.level === "down";
}

export const SPELLING_ADVICE =
  "Correct or remove the unknown key that `masterd check-config` names, and run `masterd apply`";

/** Why the state that a master keeps is degraded; undefined if it is not. */
export function stateProblem({ state }: Pick<MasterStatus, "state">): string | undefined {
  if (state?.kind !== "degraded") return undefined;
  if (state.lastError !== undefined) return state.lastError;
  const { brokenCount: count } = state;
  return count > 0
    ? `${count} of its entries ${count === 1 ? "is" : "are"} broken`
    : "it is degraded";
}

const MAX_JOURNALS = 4;

const REASONS: Readonly<Record<string, string>> = {
  "crash-loop": "it exited repeatedly",
  "cannot-start": "it cannot be started",
  "not-ready": "it was not ready within masterd.jobmanager.ready-timeout",
  "unhealthy": "it is not healthy",
};

/** `it gave up: it exited repeatedly; last end: exit code 1`. */
export function commandFailure(
  { kind, restarts = 0, lastEnd, reason, checkError }: CommandCondition,
): string {
  const cause = reason === undefined ? "" : `: ${REASONS[reason] ?? reason}`;
  const act = kind === "cooling-down" ? "it gave up" : `restarted ${counted(restarts, "time")}`;
  const state = act + cause;
  // After failed checks, the end is only the signal with which it was stopped.
  if (checkError !== undefined) return `${state}; last check: ${checkError}`;
  return lastEnd === undefined ? state : `${state}; last end: ${lastEnd}`;
}

export const RAISE_READY_TIMEOUT = "If the program needs longer to start, raise " +
  "masterd.jobmanager.ready-timeout, and run `masterd apply`, " +
  "which also extends a start in progress";

/** What to do about a command that fails. Never to start it: a master may do so at any moment, on the same data. */
export function commandAdvice({ name, status }: { name: string; status: MasterStatus }): string {
  if (hasLostCommand(status)) return SPELLING_ADVICE;
  const { reason } = commandOf(status) ?? {};
  if (status.command?.lastEnd?.cause === "deadline") {
    return "Check that this master reaches ZooKeeper, and that ZooKeeper writes fast enough (masterd quorum-status)";
  }
  const advice = reason === "not-ready"
    ? `${RAISE_READY_TIMEOUT}. Otherwise check masterd.jobmanager.ready, and read ${
      commandLog(name, status)
    }`
    : `Read ${commandLog(name, status)}, and fix the cause; masterd starts the ${
      programWords(status.units).name
    } again by itself`;
  return advice + sandboxHint(status, "ready");
}

/** Continues the advice about a failed check. Only an `exec:` check can look for processes. */
export function sandboxHint(status: MasterStatus, check: "ready" | "host"): string {
  const error = check === "ready" ? status.command?.checkError : status.hostCheck?.error;
  return error !== undefined && status.hidesProcesses && status.execChecks?.[check]
    ? ". Its sandbox hides the processes of other users from pidof, pgrep and ps: check a port " +
      "instead, or set ProtectProc=default in its daemon unit and mount /proc without hidepid"
    : "";
}

/** Whether the program consists of units. */
export function runsUnits(snapshot: ClusterSnapshot): boolean {
  return answering(snapshot).some(({ status }) => status.units !== undefined);
}

/** `db.service has been starting for 70 s`. */
export function stepText({ unit, kind, forMs }: UnitStep): string {
  return `${unit} has been ${kind} for ${Math.floor(forMs / 1000)} s`;
}

/** Where the output of the program is. Of several units, it names those that are in trouble. */
export function commandLog(master: string, { units, unitStep }: UnitReport = {}): string {
  if (units?.length) {
    const suspects = units.filter(({ state }) => state === "failed" || state === "changing");
    const names =
      (suspects.length > 0
        ? suspects
        : unitStep
        ? [{ name: unitStep.unit }]
        : units.slice(-MAX_JOURNALS)).map(({ name }) => `-u ${quoted(name)}`);
    return `\`journalctl ${names.join(" ")}\` on that host`;
  }
  const port = /:(\d+)$/.exec(master)?.[1] ?? "PORT";
  return `the end of the command's log on that host (…-${port}-command.log in the log directory)`;
}

function endText(
  { cause, code = null, signal = null, error }: CommandStatus["lastEnd"] = {},
): string | undefined {
  if (cause === "deadline") return STOPPED_FOR_LEASE;
  if (error !== undefined) return error;
  if (signal !== null) return `killed by ${signal}`;
  return code === null ? cause : `exit code ${code}`;
}
