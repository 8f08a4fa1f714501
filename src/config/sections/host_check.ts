import type { HostCheckSettings } from "../../supervisor/health/host_check.ts";
import { portOf } from "../../supervisor/health/network_probe.ts";
import type { ProbeTarget } from "../../supervisor/health/probe.ts";
import { defineKey } from "../key.ts";
import type { SettingResolver } from "../setting_resolver.ts";
import { parseDuration } from "../values/duration.ts";
import { hostKey, isLoopback } from "../../net/locality.ts";
import { integerIn, parsePath } from "../values/plain_values.ts";
import { parseProbeTarget } from "../values/probe_target.ts";
import type { VirtualIp } from "../../net/virtual_ip.ts";
import { warnOfArguments } from "./command_configuration.ts";
import type { JobmanagerCommand } from "./leader_command.ts";

const INTERVAL_RANGE = { minMs: 100, maxMs: 600_000 };

/** The check of whether a host should lead. */
export const KEYS = {
  hostCheck: defineKey("masterd.jobmanager.check", parseProbeTarget, {
    description:
      "Host check that all masters run all the time: a port, an HTTP URL, or exec: and a command. A leader that fails it switches over to a standby that passes.",
  }),
  hostCheckCaFile: defineKey("masterd.jobmanager.check-ca-file", parsePath, {
    description:
      "PEM file with the CAs or the self-signed certificate of an HTTPS host check. Default: the CAs of the host.",
  }),
  hostCheckInterval: defineKey(
    "masterd.jobmanager.check-interval",
    (text) => parseDuration(text, INTERVAL_RANGE),
    { default: "1 s", description: "Interval between host checks." },
  ),
  hostCheckTimeout: defineKey(
    "masterd.jobmanager.check-timeout",
    (text) => parseDuration(text, INTERVAL_RANGE),
    { description: "Timeout of each host check. Default: the interval." },
  ),
  hostCheckFailures: defineKey("masterd.jobmanager.check-failures", integerIn(1, 10_000), {
    default: "3",
    description: "Number of consecutive failed host checks after which a host should not lead.",
  }),
  hostCheckSuccesses: defineKey("masterd.jobmanager.check-successes", integerIn(1, 10_000), {
    default: "1",
    description:
      "Number of consecutive passed host checks after which a host is no longer failing.",
  }),
};

interface Service {
  command: JobmanagerCommand | undefined;
  virtualIps: readonly VirtualIp[] | undefined;
}

export function resolveHostCheck(
  resolver: SettingResolver,
  service: Service,
): HostCheckSettings | undefined {
  const target = resolver.get(KEYS.hostCheck);
  const caFile = resolver.get(KEYS.hostCheckCaFile);
  const intervalMs = resolver.get(KEYS.hostCheckInterval);
  const failures = resolver.get(KEYS.hostCheckFailures);
  const successes = resolver.get(KEYS.hostCheckSuccesses);
  const timeoutMs = resolver.get(KEYS.hostCheckTimeout) ?? intervalMs;
  const isHttps = target?.kind === "http" && target.url.startsWith("https:");
  if (!isHttps) {
    resolver.warnOfUnused([KEYS.hostCheckCaFile], `an https URL in ${KEYS.hostCheck.name}`);
  }
  if (!resolver.isSet(KEYS.hostCheck)) {
    resolver.warnOfUnused([
      KEYS.hostCheckInterval,
      KEYS.hostCheckTimeout,
      KEYS.hostCheckFailures,
      KEYS.hostCheckSuccesses,
    ], KEYS.hostCheck.name);
  }
  if (target === undefined) return undefined;
  if (target.kind === "command") warnOfArguments(resolver, KEYS.hostCheck, target.argv);
  const mistake = findMistake(target, service);
  if (mistake !== undefined) resolver.warn(KEYS.hostCheck, mistake);
  return {
    target: isHttps ? { ...target, caFile } : target,
    intervalMs,
    timeoutMs,
    failures,
    successes,
  };
}

/** A check of what only the leader has says nothing about a standby. */
function findMistake(target: ProbeTarget, { command, virtualIps }: Service): string | undefined {
  if (target.kind === "command") return undefined;
  const { host, port } = portOf(target);
  if (virtualIps?.some(({ address }) => hostKey(address) === hostKey(host))) {
    return `the leader answers at ${host} for all masters; check localhost instead`;
  }
  const ready = command?.standby === "hot" ? undefined : command?.ready;
  if (ready && ready.kind !== "command" && portOf(ready).port === port && isLoopback(host)) {
    return `standbys would fail it, because only the leader's command has port ${port}; ` +
      "masterd.jobmanager.ready already checks that";
  }
}
