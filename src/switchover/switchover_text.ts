import { formatHostPort } from "../config/values/host_port.ts";
import { nearest } from "../base/text/edit_distance.ts";
import type { LeaderInformation } from "../election/leadership.ts";
import { CONFIRMATION_LIMIT_MS } from "../election/switchover/documents.ts";
import type { FailureReason } from "../election/switchover/switch_over.ts";
import { isOldLeader, type SwitchoverRefusal } from "../election/switchover/plan.ts";
import type { PlannedSwitchover } from "./planned_switchover.ts";
import { FORCE_RISKS } from "../base/text/force_risks.ts";
import { programWords } from "../supervisor/program_words.ts";
import { withoutUndoAdvice } from "../supervisor/units/undo_advice.ts";

/** The result of a switchover on one line. */
export function switchoverText(result: PlannedSwitchover, timeoutMs: number): string {
  switch (result.kind) {
    case "leads-already":
      return `${named(result.leader)} is already the leader`;
    case "refused":
      return refusalMessage(result.refusal);
    case "session-lost":
      return "the ZooKeeper session was lost; run `masterd leader` to see the leader: " +
        result.error.message;
    case "switched": {
      const { plan, leader, gapMs, totalMs } = result;
      const gap = gapMs === undefined ? "not measured" : milliseconds(gapMs);
      const warning = result.isUnconfirmed
        ? `; warning: ${plan.from.participant} did not confirm the handover and may have failed: ` +
          "see `masterd history` for the time without service"
        : killWarning(result);
      const from = plan.leader ? named(plan.leader) : plan.from.participant;
      return `switched over from ${from} to ${named(leader)}: ` +
        `gap ${gap}, total ${milliseconds(totalMs)}${warning}`;
    }
    case "failed": {
      if (result.hold?.isCancelled) {
        return `${result.plan.from.participant} has cancelled the switchover and restarts its ${
          programWords(result.hasUnits).name
        }: ` +
          `${withoutUndoAdvice(result.hold.problem)}; ${consequence(result)}. ` +
          `Fix this first, or hand over anyway with \`masterd switchover --force\`, which risks ${FORCE_RISKS}`;
      }
      if (result.awaited) {
        const { master, problem } = result.awaited;
        return `${result.plan.target.participant} is elected, but starts nothing until the cleanup on ${master} succeeds` +
          `${
            problem ? ` (${problem})` : ""
          }. Fix the cause there, or run \`masterd program start --force\`, ` +
          "which risks a second mount or a second copy";
      }
      const what = failure(result.why, result.plan.target.participant, timeoutMs);
      return [what, result.hold?.problem, consequence(result), result.filesProblem].filter(Boolean)
        .join("; ") +
        killWarning(result) + quote("last output of the target's program", result.output);
    }
  }
}

function quote(label: string, lines: readonly string[] = []): string {
  return lines.length > 0 ? `; ${label}: ${lines.join(" | ")}` : "";
}

function killWarning({ wasKilled, hasUnits }: { wasKilled?: boolean; hasUnits?: boolean }): string {
  if (!wasKilled) return "";
  return hasUnits
    ? "; warning: a program unit did not stop in time and was killed; the log of the old leader names it"
    : "; warning: the old command did not stop within masterd.jobmanager.stop-timeout and was killed";
}

function failure(why: FailureReason, target: string, timeoutMs: number): string {
  const time = `${timeoutMs / 1000} s`;
  switch (why) {
    case "not-ready":
      return `${target} was not ready within ${
        Math.min(timeoutMs, CONFIRMATION_LIMIT_MS) / 1000
      } s`;
    case "timeout":
      return `${target} did not become leader within ${time}`;
    case "target-gone":
      return `${target} left the election`;
    case "another-leads":
      return `another master than ${target} was elected`;
  }
}

function consequence({ plan, leader }: PlannedSwitchover & { kind: "failed" }): string {
  if (leader === undefined) return "no leader is known";
  if (isOldLeader(leader, plan)) {
    return `${named(leader)} is still the leader`;
  }
  const isBack = leader.address === plan.leader?.address;
  return `${isBack ? "rolled back: " : ""}${named(leader)} leads`;
}

function refusalMessage(refusal: SwitchoverRefusal): string {
  switch (refusal.kind) {
    case "no-leader":
      return "No leader is known. If the command has failed on all masters, fix it and run `masterd program start`";
    case "changing":
      return "Leadership is changing: check the leader, and try again";
    case "other-leadership":
      return `Leadership has changed since this switchover was chosen, and ${refusal.leader} has it now: ` +
        "check the cluster, and try again";
    case "late":
      return "The request was delayed, repeated, or sent to another master than its ticket: " +
        "check the cluster, and try again";
    case "foreign-leader":
      return `The leader at ${refusal.address} is not masterd: it does not support switchovers`;
    case "no-standby":
      return "No other master takes part in the election";
    case "unknown-target":
      return unknownTarget(refusal.target, refusal.standbys);
    case "foreign-between":
      return `${refusal.participant} is before ${refusal.target} in the queue, ` +
        "and is not masterd: it cannot give up its place";
    case "files":
      return `${refusal.problem}. Fix this first, or use \`masterd switchover --force\`, which risks ${FORCE_RISKS}`;
    case "unable":
      return `${refusal.target} ${
        refusal.isImpaired ? "is impaired" : "cannot lead"
      }: ${refusal.problem}`;
    case "invalid":
      return `${refusal.target}: ${refusal.problem}${quote("its output", refusal.output)}. ` +
        "Fix the cause, or skip this test with --no-validate";
    case "paused":
      return "Failovers and switchovers are paused: run `masterd resume` first";
    case "under-way":
      return `Another switchover is in progress, to ${refusal.target}`;
    case "foreign-request":
      return `The node ${refusal.path} is not a request of masterd; delete it`;
  }
}

function unknownTarget(target: string, standbys: readonly string[]): string {
  const suggestion = nearest(target, standbys);
  const hint = suggestion === undefined ? "" : `: did you mean ${suggestion}?`;
  return `${target} is not a standby${hint} (standbys: ${standbys.join(", ")})`;
}

/** `host:port (epoch 7)`. */
export function named({ address, details }: LeaderInformation): string {
  if (details === undefined) return address;
  const { host, webuiPort: port, epoch } = details;
  return `${formatHostPort({ host, port })} (epoch ${epoch})`;
}

export function milliseconds(ms: number): string {
  return `${rounded(ms)} ms`;
}

/** Rounds to one decimal place. */
export function rounded(ms: number | undefined): number | undefined {
  return ms === undefined ? undefined : Math.round(ms * 10) / 10;
}
