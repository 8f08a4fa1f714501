/** Finds the units of this host whose own time limit the configuration shortens. */

import { abandonAfter } from "../../base/async/abortable.ts";
import type { Problem } from "../../base/config_error.ts";
import { duration } from "../../base/text/phrases.ts";
import type { Configuration } from "../../config/configuration.ts";
import { KEYS } from "../../config/keys.ts";
import { UNLIMITED_UNIT_MS } from "../../supervisor/command_options.ts";
import { parseTimeSpan, showUnits } from "../../supervisor/units/systemctl.ts";

const QUERY_LIMIT_MS = 5000;

/** Returns no warnings on a host without systemd or without the units, such as a witness. */
export async function checkUnitLimits(
  { jobmanager: { command }, shutdownTimeoutMs, shutdownWaitsForUnits }: Configuration,
  { show = showUnits, signal }: { show?: typeof showUnits; signal: AbortSignal },
): Promise<Problem[]> {
  if (command?.units === undefined) return [];
  const { units, unitLimits } = command;
  const names = "LoadState,TimeoutStartUSec,TimeoutStopUSec,TimeoutUSec";
  const found = await abandonAfter((signal) => show(units, { names, signal }), {
    act: "Asking systemd",
    timeoutMs: QUERY_LIMIT_MS,
    signal,
  }).catch(() => []);
  const check = (key: { name: string }, property: string, limitMs = Infinity): Problem[] => {
    const shortened = found.flatMap((unit) => {
      // Mounts and sockets have one limit for both directions, and timers have none.
      const text = unit[property] ?? unit.TimeoutUSec;
      if (unit.LoadState !== "loaded" || text === undefined) return [];
      const ownMs = text === "infinity" ? UNLIMITED_UNIT_MS : parseTimeSpan(text);
      return ownMs > limitMs ? [`${unit.Id} (${text})`] : [];
    });
    if (shortened.length === 0) return [];
    const message = `${duration(limitMs)} is shorter than the limit of ${
      shortened.join(", ")
    }; remove this key to give each unit its own time`;
    return [{ key: key.name, message }];
  };
  return [
    ...check(KEYS.jobmanagerReadyTimeout, "TimeoutStartUSec", unitLimits?.startMs),
    ...check(KEYS.jobmanagerStopTimeout, "TimeoutStopUSec", unitLimits?.stopMs),
    ...shutdownWaitsForUnits
      ? []
      : check(KEYS.shutdownTimeout, "TimeoutStopUSec", shutdownTimeoutMs),
  ];
}
