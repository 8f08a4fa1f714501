import type { Finding } from "../../diagnosis/rules/finding.ts";
import {
  DEVICE_FAULTS,
  type DeviceFault,
  faultBeforeOpen,
} from "../../supervisor/watchdog/device.ts";
import type { HostFacts, HostNeeds } from "./host_facts.ts";

/** Judges a watchdog by what the kernel shows, because opening it would arm it. */
export function* checkWatchdog(
  { watchdog, watchdogFacts, usesUnits, hasSystemd, isInstalled }:
    & Pick<HostNeeds, "watchdog" | "usesUnits">
    & Pick<HostFacts, "watchdogFacts" | "hasSystemd" | "isInstalled">,
): Generator<Finding> {
  if (watchdog === undefined) return;
  const { path, timeoutMs, masterCount } = watchdog;
  const finding = (isError: boolean, [fact, advice]: readonly [string, string]): Finding => ({
    name: "watchdog",
    severity: isError ? "critical" : "warning",
    sentence: `the watchdog ${path} ${fact}`,
    advice,
  });
  if (masterCount > 1) {
    yield finding(true, [`cannot serve ${masterCount} masters`, "name each host once"]);
  }
  const { exists, writable, identity, min_timeout: min, max_timeout: max } = watchdogFacts;
  const fault: DeviceFault | undefined = exists ? faultBeforeOpen(watchdogFacts) : "missing";
  // The leader of this cluster may be the one that uses it.
  const mayBeOwn = fault === "busy" && (isInstalled || usesUnits);
  if (fault !== undefined) return yield finding(!mayBeOwn, DEVICE_FAULTS[fault]);
  // Units get access by themselves.
  if (!writable && !usesUnits) yield finding(!hasSystemd, DEVICE_FAULTS.denied);
  if (identity === "Software Watchdog") {
    yield finding(false, ["is softdog, which fails if the kernel hangs", "prefer one in hardware"]);
  }
  const seconds = timeoutMs / 1000;
  // A maximum of 0 means that there is none.
  if (seconds < Number(min) || seconds > (Number(max) || Infinity)) {
    const limit = seconds < Number(min) ? min : max;
    return yield finding(true, [
      `does not accept a timeout of ${seconds} s`,
      `add -D masterd.jobmanager.watchdog-timeout=${limit}s`,
    ]);
  }
  yield finding(false, [
    `was not opened, so it is unknown whether it is free, accepts ${seconds} s and resets the host`,
    "check masterd status after the start, and test a reset once",
  ]);
}
