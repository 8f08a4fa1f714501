import type { OptionSpec, OptionSpecs, ValueKind } from "./options.ts";

/** An option without a value. */
export function flag(summary: string): OptionSpec {
  return { kind: "flag", summary };
}

/** An option with one value. */
export function text(placeholder: string, summary: string, values?: ValueKind): OptionSpec {
  return { kind: "text", placeholder, summary, values };
}

export const HELP: OptionSpecs = { "help": flag("Shows this help") };

/** Options of all commands that read the configuration. */
export const COMMON: OptionSpecs = {
  "config-dir": {
    kind: "text",
    short: "c",
    aliases: ["configDir"],
    placeholder: "DIR",
    values: "directory",
    summary:
      "Configuration directory (default: MASTERD_CONF_DIR, FLINK_CONF_DIR, conf, /etc/masterd)",
  },
  "property": {
    kind: "list",
    short: "D",
    placeholder: "KEY=VALUE",
    values: "setting",
    summary: "Sets a configuration key; can be repeated",
  },
  "zookeeperNamespace": {
    kind: "text",
    short: "z",
    placeholder: "ID",
    summary: "Cluster ID; overrides high-availability.cluster-id",
  },
  ...HELP,
};

export const JSON_OUTPUT: OptionSpecs = { "json": flag("Prints JSON") };

/** Options of the commands that read the configuration and can print JSON. */
export const REPORTING: OptionSpecs = { ...JSON_OUTPUT, ...COMMON };

/** Help for the commands that call other hosts. */
export const HOST_NOTES = [
  "Other hosts are called over SSH, MASTERD_SSH_PARALLEL (16) at a time, each for at most MASTERD_SSH_TIMEOUT",
  "seconds (600). The exit code is that of the first host that failed: 124 for a timeout, 255 if SSH failed.",
];

/** For the commands that stop or reload a running program. */
export const NO_VALIDATE = { "no-validate": flag("Skips masterd.jobmanager.validate") };
