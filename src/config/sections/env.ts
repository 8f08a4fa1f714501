import { defineKey } from "../key.ts";
import type { SettingResolver } from "../setting_resolver.ts";
import { integerIn, parseChoice, parsePath } from "../values/plain_values.ts";
import { checkSshOptions, parseSshOptions } from "../values/ssh_option_syntax.ts";
import type { Threshold } from "../../base/log/logger.ts";

/** The settings that begin with `env.`; the scripts in bin use them, too. */
export const KEYS = {
  pidDir: defineKey("env.pid.dir", parsePath, {
    environment: "FLINK_PID_DIR",
    default: "run",
    description: "Directory for PID files.",
  }),
  logDir: defineKey("env.log.dir", parsePath, {
    environment: "FLINK_LOG_DIR",
    default: "log",
    description: "Directory for log files.",
  }),
  identityDir: defineKey("env.identity.dir", parsePath, {
    default: "state",
    description:
      "Directory for the identity of this host, which must survive reboots. If it is not writable, the directory for log files is used.",
  }),
  logMax: defineKey("env.log.max", integerIn(0, 10_000), {
    environment: "MAX_LOG_FILE_NUMBER",
    default: "10",
    description: "Number of old log files to keep.",
  }),
  logLevel: defineKey("env.log.level", parseLogLevel, {
    environment: "ROOT_LOG_LEVEL",
    default: "INFO",
    description:
      "Lowest severity to log: DEBUG, INFO, WARN, ERROR, or OFF for none. TRACE and ALL mean DEBUG, FATAL means ERROR.",
  }),
  sshOpts: defineKey("env.ssh.opts", parseSshOptions, {
    environment: "FLINK_SSH_OPTS",
    default: "",
    description: "Options for ssh connections to other hosts, quoted as in a shell.",
    parseItems: checkSshOptions,
  }),
};

export function resolveEnv(resolver: SettingResolver) {
  return {
    pidDir: resolver.get(KEYS.pidDir),
    logDir: resolver.get(KEYS.logDir),
    identityDir: resolver.get(KEYS.identityDir),
    logMax: resolver.get(KEYS.logMax),
    logLevel: resolver.get(KEYS.logLevel),
    sshOptions: resolver.get(KEYS.sshOpts),
  };
}

/** Where the identity of this host is stored, in order of preference. */
export function identityDirectories(
  { identityDir, logDir }: { identityDir: string; logDir: string },
): string[] {
  return [identityDir, logDir];
}

/** Parses a Log4j level and returns the nearest of masterd's four levels. */
function parseLogLevel(text: string): Threshold {
  return parseChoice<Threshold>(text, {
    all: "debug",
    trace: "debug",
    debug: "debug",
    info: "info",
    warn: "warn",
    error: "error",
    fatal: "error",
    off: "off",
  });
}
