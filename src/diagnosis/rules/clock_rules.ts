import type { Clock } from "../snapshot.ts";
import { type Rule, rule, some } from "./finding.ts";
import { duration, listedInFull } from "../../base/text/phrases.ts";

/** Tolerates late answers of busy hosts, and times in whole seconds. */
const STEP_MS = 2000;
const APART_MS = 5000;
/** For how long a clock that was set is reported. */
export const CLOCK_WARNING_MS = 3_600_000;

/** Findings about the clocks of the hosts. */
export const CLOCK_RULES: readonly Rule[] = [
  rule({
    name: "clock-jump",
    severity: "warning",
    isTolerated: true,
    when: ({ clocks = [] }) => some(clocks.filter(({ stepMs = 0 }) => Math.abs(stepMs) >= STEP_MS)),
    sentence: (jumped) => `Clocks were set: ${listedInFull(jumped.map(jumpOf))}`,
    advice: () =>
      "Leases do not depend on it, but times in logs do: check the time service of that host " +
      "(chronyc tracking, timedatectl). This warning ends after an hour",
  }),
  rule({
    name: "clocks-apart",
    severity: "warning",
    isTolerated: true,
    when: ({ clocks = [] }) => some(clocks.filter(isApart)),
    sentence: (apart) => `Clocks differ: ${listedInFull(apart.map(differenceOf))}`,
    advice: () =>
      "Leases do not depend on it, but times in logs do: check the time services of both hosts " +
      "(chronyc tracking, timedatectl)",
  }),
];

function jumpOf({ of, stepMs = 0 }: Clock): string {
  const direction = stepMs < 0 ? "back" : "forward";
  return `the clock of ${of} ${direction} by ${duration(stepMs)}`;
}

function differenceOf({ of, offset }: Clock): string {
  const { ms = 0 } = offset ?? {};
  return `the clock of ${of} is ${duration(ms)} ${ms < 0 ? "behind" : "ahead of"} this host's`;
}

function isApart({ offset }: Clock): boolean {
  return offset !== undefined && Math.abs(offset.ms) - offset.uncertaintyMs >= APART_MS;
}
