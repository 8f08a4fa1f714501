/**
 * Masters before 0.3.0 report some reasons only as sentences. This file derives their codes, so that no rule has to
 * read text. The patterns describe what was released, and must not follow later changes of the messages.
 * @module
 */
import type { MasterStatus } from "./master_status.ts";

/** Adds the codes to the status of an earlier release, and returns any other status as it is. */
export function withReasonCodes(status: MasterStatus): MasterStatus {
  if (!/^0\.[0-2]\./.test(status.node.version)) return status;
  const { cannotLead = "", state, failsafe, hidesProcesses, command, hostCheck } = status;
  const result = { ...status };
  const defect = defectOf(status);
  if (defect) result.fitness = { kind: "barred", ...status.fitness, ...defect };
  const possibleLeader = /^(\S+) (?:may |still leads)/.exec(cannotLead)?.[1];
  if (possibleLeader && status.fitness?.reason !== cannotLead) {
    result.possibleLeader = possibleLeader;
  }
  if (state?.files && state.lastError?.startsWith("Cannot save the files")) {
    result.state = { ...state, files: { ...state.files, isFailing: true } };
  }
  if (failsafe?.problem?.match(/^it is not supported by |has not registered as a master$/)) {
    result.failsafe = { ...failsafe, code: "unsupported" };
  }
  if (hidesProcesses) {
    result.execChecks = {
      ready: String(command?.checkError).includes("exit code"),
      host: String(hostCheck?.error).includes("exit code"),
    };
  }
  return result;
}

function defectOf(
  { cannotLead, virtualIpProblem, stateAccess }: MasterStatus,
): Partial<MasterStatus["fitness"]> {
  if (cannotLead === undefined) return undefined;
  if (cannotLead === virtualIpProblem) return { code: "address" };
  if ([stateAccess?.problem, stateAccess?.files?.problem].includes(cannotLead)) {
    return { code: "state-access" };
  }
  const awaits = /(\S+) has newer files, which it could not save/.exec(cannotLead)?.[1];
  return awaits === undefined ? undefined : { code: "newer-files", awaits };
}
