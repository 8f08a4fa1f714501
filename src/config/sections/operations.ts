import { resolve } from "node:path";
import { defineKey } from "../key.ts";
import type { SettingResolver } from "../setting_resolver.ts";
import { parseDuration, parsePositiveDuration } from "../values/duration.ts";
import { parseBoolean, splitList } from "../values/plain_values.ts";
import { parsePortRange } from "../values/port_range.ts";
import { invalidText } from "../../base/config_error.ts";

const MAX_DRIFT_PATHS = 50;

/** What masterd may do to the daemons of a cluster. */
export const KEYS = {
  managed: defineKey("masterd.cluster.managed", parseBoolean, {
    default: "false",
    description:
      "Whether masterd start-cluster installs masterd on new hosts and starts the servers of zoo.cfg, and masterd stop-cluster stops them.",
  }),
  flinkTimeout: defineKey("masterd.flink.unresponsive-timeout", parsePositiveDuration, {
    default: "30 s",
    description:
      "Time after which a JobManager of Apache Flink that does not answer HTTP, or a TaskManager that it has dropped, is restarted.",
  }),
  flinkLease: defineKey("masterd.flink.lease", parseLease, {
    default: "8 s",
    description:
      "Time without a heartbeat of its supervisor after which a leading JobManager of Apache Flink is replaced. At least 4 s; 0 turns this off.",
  }),
  flinkStatusPort: defineKey("masterd.flink.status-port", parsePortRange, {
    description:
      "Port or range on which the supervisors of Apache Flink's JobManagers serve health checks, status and metrics.",
  }),
  driftPaths: defineKey("masterd.drift.paths", parseDriftPaths, {
    description:
      "Further files and directories that masters compare, such as /etc/nginx, separated by commas. masterd does not copy them.",
  }),
  driftIgnore: defineKey("masterd.drift.ignore", parseDriftNames, {
    description:
      "Keys, and files such as conf/node.ini or /etc/app/node.ini, that are meant to differ between masters, separated by commas.",
  }),
  drillAllowed: defineKey("masterd.drill.allowed", parseBoolean, {
    default: "false",
    description: "Whether `masterd drill` may cause failovers in this cluster.",
  }),
};

export function resolveOperations(resolver: SettingResolver) {
  const driftIgnored = resolver.get(KEYS.driftIgnore);
  const driftPaths = resolver.get(KEYS.driftPaths);
  return {
    ...(driftPaths && { driftPaths }),
    ...(driftIgnored && { driftIgnored }),
    isManaged: resolver.get(KEYS.managed),
    isDrillAllowed: resolver.get(KEYS.drillAllowed),
    flinkTimeoutMs: resolver.get(KEYS.flinkTimeout),
    flinkLeaseMs: resolver.get(KEYS.flinkLease),
    flinkStatusPort: resolver.get(KEYS.flinkStatusPort),
  };
}

function parseDriftPaths(text: string): string[] {
  const paths = splitList(text);
  if (paths.length > MAX_DRIFT_PATHS) {
    throw invalidText(text, `has more than ${MAX_DRIFT_PATHS} paths; list their directories`);
  }
  const bad = paths.find((path) => !isDriftPath(path));
  if (bad === undefined) return paths.map((path) => resolve(path));
  throw invalidText(
    bad,
    "is not the absolute path of a file or directory, without wildcards; write for example /etc/nginx",
  );
}

function isDriftPath(path: string): boolean {
  return /^\/[^*\0]+$/.test(path) && resolve(path) !== "/";
}

function parseDriftNames(text: string): string[] {
  const names = splitList(text).map((name) =>
    isDriftPath(name) ? resolve(name) : name.replace(/\/$/, "")
  );
  const bad = names.find((name) =>
    !isDriftPath(name) && !/^(masterd|high-availability)\.[\w.-]+$|^conf(\/[^\s*]+)?$/.test(name)
  );
  if (bad === undefined) return names;
  throw invalidText(
    bad,
    "is not a key of the service, a path in conf or an absolute path; write for example masterd.jobmanager.command, conf/node.ini",
  );
}

/** A shorter lease would leave no time to find another ZooKeeper server. */
function parseLease(text: string): number {
  return parseDuration(text) === 0 ? 0 : parseDuration(text, { minMs: 4000 });
}
