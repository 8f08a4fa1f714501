import { defineKey } from "../key.ts";
import type { SettingResolver } from "../setting_resolver.ts";
import { ARGV } from "../values/argv.ts";
import { argvWarnings } from "../values/argv_warnings.ts";
import { parsePositiveDuration } from "../values/duration.ts";

export const KEYS = {
  notify: defineKey("masterd.notify", ARGV, {
    description:
      "Command that a master runs for a new leader, for the lack of one, and when the verdict changes.",
  }),
  notifyTimeout: defineKey("masterd.notify-timeout", parsePositiveDuration, {
    default: "10 s",
    description: "Time after which a run of masterd.notify is killed.",
  }),
};

/** Undefined if no command is set. */
export function resolveNotify(resolver: SettingResolver) {
  const argv = resolver.get(KEYS.notify);
  if (argv === undefined) {
    resolver.warnOfUnused([KEYS.notifyTimeout], KEYS.notify.name);
    return undefined;
  }
  for (const warning of argvWarnings(argv)) resolver.warn(KEYS.notify, warning);
  return { argv, timeoutMs: resolver.get(KEYS.notifyTimeout) };
}
