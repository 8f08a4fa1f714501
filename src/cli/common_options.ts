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

/** For the help of each command that `requireKey()` can refuse. */
export const NO_KEY_EXIT_CODE = "  77  the command needs the key of ZooKeeper, and cannot read it";

/** The exit codes in the help of the commands that call other hosts. */
export const HOST_EXIT_CODES = [
  "Exit codes (if hosts fail, the code is that of the first one):",
  "   0  success on all hosts",
  "   1  refused, or a host failed",
  NO_KEY_EXIT_CODE,
  "  78  invalid configuration",
  " 124  a host did not respond within MASTERD_SSH_TIMEOUT",
  " 127  a host lacks masterd or another program",
  " 255  SSH failed",
];

/** Help for the commands that call other hosts. */
export const HOST_NOTES = [
  "Other hosts are called over SSH, MASTERD_SSH_PARALLEL (16) at a time, each for at most MASTERD_SSH_TIMEOUT",
  "seconds (600).",
  "",
  ...HOST_EXIT_CODES,
];

/** The exit codes in the help of masters and workers. */
export const DAEMON_EXIT_CODES = [
  "Exit codes:",
  "   0  stopped by SIGTERM or SIGINT",
  "   1  cannot start, for example because a port is in use",
  "   2  unexpected error; see the log",
  "  70  an invariant is violated: a bug in masterd",
  "  75  under systemd: a file is missing that may appear later in the boot",
  "  78  invalid configuration",
  " 143  a second SIGTERM ended the stop early",
];

/** The exit codes in the help of the commands that only print a part of the configuration. */
export const PRINTING_EXIT_CODES = [
  "Exit codes:",
  "   0  success",
  "  78  invalid configuration",
];

/** For the commands that stop or reload a running program. */
export const NO_VALIDATE = { "no-validate": flag("Skips masterd.jobmanager.validate") };
