/** Decides whether `init` plans for program units that a kill ends. */
import { ConfigError } from "../../base/config_error.ts";
import { KEYS } from "../../config/keys.ts";
import { CLEANUP_KEYS } from "../../config/stop_needs.ts";
import { parseUnitNames } from "../../config/values/unit_names.ts";
import { memberOf, whyNeedsCleanup } from "../../supervisor/units/members.ts";
import { type ClusterRequest, hasSetting } from "./plan.ts";

const { jobmanagerCleanupReserve: RESERVE, jobmanagerUnits: UNITS } = KEYS;

export function withShortReserve(request: ClusterRequest): ClusterRequest {
  return { ...request, settings: [...request.settings, [RESERVE.name, "if-needed"]] };
}

/**
 * Whether the plan needs `withShortReserve()`; undefined if that depends on the real units. An existing cluster keeps its
 * times. `wasWritten` says whether an earlier call has written the files for a request, even if they were edited since.
 */
export function knownShortReserve(
  request: ClusterRequest,
  wasWritten: (request: ClusterRequest) => boolean,
): boolean | undefined {
  const { settings, previous = "" } = request;
  if ([RESERVE, ...CLEANUP_KEYS].some((key) => hasSetting(settings, key))) return false;
  const units = new Map(settings).get(UNITS.name)?.trim();
  const mayEndWithKill = (): boolean =>
    !parseUnitNames(units!).some((name) => whyNeedsCleanup(memberOf(name)));
  if (!units || !isValidAnd(mayEndWithKill)) return false;
  if (isValidAnd(() => wasWritten(withShortReserve(request)))) return true;
  const lines = previous.split("\n");
  const hadWholeReserve = lines.some((line) => line.startsWith(`${UNITS.name}:`)) &&
    !lines.some((line) => line.startsWith(`${RESERVE.name}:`) && line.includes("if-needed"));
  if (hadWholeReserve || isValidAnd(() => wasWritten(request))) return false;
  // Only other options have changed.
  return [units, JSON.stringify(units)].some((text) => lines.includes(`${UNITS.name}: ${text}`)) ||
    undefined;
}

/** The plan that is chosen reports what is invalid. */
export function isValidAnd(test: () => boolean): boolean {
  try {
    return test();
  } catch (error) {
    if (error instanceof ConfigError) return false;
    throw error;
  }
}
