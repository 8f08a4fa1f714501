import { constants } from "node:os";
import { poll } from "../../base/async/delay.ts";
import { runTool } from "../run_tool.ts";

/**
 * With `KillMode=mixed`, the watchdog signals only the daemon. If that dies of it, systemd waits for ExecStopPost=
 * before it kills the command. If it survives the timeout, systemd kills all processes first.
 */
export const WATCHDOG_SETTINGS = ["WatchdogSignal=SIGCONT", "TimeoutAbortSec=1ms"] as const;

/** The name under which ExecStartPost= runs hosts/units/thaw.sh. */
export const THAW_MARK = "masterd-thaw";

/**
 * Whether the watchdog of a unit kills all its processes, or why not. systemd has the settings since version 243. Since
 * version 257, `systemctl freeze` suspends the watchdog, so a unit also needs the thaw.
 */
export type WatchdogReach = "all" | "outdated-unit" | "old-systemd" | "unless-frozen";

const FAILED_THAW = new RegExp(`${THAW_MARK} .* status=[1-9]`);
const QUERY_LIMIT_MS = 30_000;

/** Asks systemd, so that drop-in files count. Undefined without a unit, or without an answer. */
export async function readWatchdogReach(
  { MASTERD_UNIT: unit, MANAGERPID = "1" }: Readonly<Record<string, string | undefined>>,
  signal: AbortSignal,
): Promise<WatchdogReach | undefined> {
  if (!unit) return undefined;
  const argv = [
    ...["sh", "-c", '"$0" --version; exec "$0" "$@"', "systemctl"],
    MANAGERPID === "1" ? "--system" : "--user",
    ...[
      "show",
      "--property=KillMode,WatchdogSignal,TimeoutAbortUSec,ExecStartPost,SubState",
      "--",
      unit,
    ],
  ];
  const limits = { timeoutMs: QUERY_LIMIT_MS, signal };
  // The result of ExecStartPost= is known when the unit has started.
  return await poll(
    () => runTool(argv, limits),
    ({ stdout }) => !/^SubState=start/m.test(stdout),
    { ...limits, intervalMs: 1000 },
  ).then(({ stdout }) => watchdogReachOf(stdout), () => undefined);
}

/** Judges the output of `systemctl --version` and `systemctl show`. */
export function watchdogReachOf(properties: string): WatchdogReach | undefined {
  const { KillMode: mode, WatchdogSignal: signal, TimeoutAbortUSec: timeout } = Object.fromEntries(
    properties.split("\n").map((line) => line.split("=")),
  );
  const { SIGKILL, SIGCONT } = constants.signals;
  if (mode === undefined) return undefined;
  const best = reachWhenFrozen(properties);
  if (mode === "control-group" && Number(signal) === SIGKILL) return best;
  if (timeout === undefined) return "old-systemd";
  const isCurrent = mode === "mixed" && Number(signal) === SIGCONT && timeout === "1ms";
  return isCurrent ? best : "outdated-unit";
}

function reachWhenFrozen(properties: string): WatchdogReach {
  if (properties.includes(THAW_MARK)) return FAILED_THAW.test(properties) ? "unless-frozen" : "all";
  const version = Number(/^systemd (\d+)/.exec(properties)?.[1]);
  if (version === 257) return "unless-frozen";
  return version > 257 ? "outdated-unit" : "all";
}
