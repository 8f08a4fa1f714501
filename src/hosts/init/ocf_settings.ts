/** The settings that `init` adds for a list with OCF resources. */
import { KEYS } from "../../config/keys.ts";
import { parseUnitNames } from "../../config/values/unit_names.ts";
import { OCF_RUNNER, ocfNamesOf } from "../../supervisor/units/ocf/files.ts";
import { isValidAnd } from "./cleanup_reserve.ts";
import { type ClusterRequest, hasSetting } from "./plan.ts";

/**
 * Makes the monitors the health check, and gives agents the time that shell scripts need. A cluster that runs its
 * resources without one of these settings stays so, because that would change its failover time or restart it.
 * `wasWritten` says whether an earlier call has written the files for a request, even if they were edited since.
 */
export function withOcfSettings(
  request: ClusterRequest,
  wasWritten: (request: ClusterRequest) => boolean,
): ClusterRequest {
  const { settings, previous = "" } = request;
  const units = new Map(settings).get(KEYS.jobmanagerUnits.name) ?? "";
  if (!isValidAnd(() => ocfNamesOf(parseUnitNames(units)).length > 0)) return request;
  const names = ocfNamesOf(parseUnitNames(units));
  const defaults = ([
    [KEYS.jobmanagerHealthTimeout.name, "20 s"],
    [KEYS.jobmanagerAfterStopTimeout.name, "10 s"],
    [KEYS.jobmanagerReady.name, `exec: ${OCF_RUNNER} monitor ${names.join(" ")}`],
  ] as const).filter(([name]) => !hasSetting(settings, { name }));
  const complete = { ...request, settings: [...settings, ...defaults] };
  const lineOf = (name: string): string | undefined =>
    previous.split("\n").find((line) => line.startsWith(`${name}:`));
  const hadResources = /\bocf@/.test(lineOf(KEYS.jobmanagerUnits.name) ?? "");
  if (!hadResources || isValidAnd(() => wasWritten(complete))) return complete;
  if (isValidAnd(() => wasWritten(request))) return request;
  return { ...request, settings: [...settings, ...defaults.filter(([name]) => lineOf(name))] };
}
