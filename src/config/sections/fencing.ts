import { ConfigError } from "../../base/config_error.ts";
import type { FencePolicy } from "../../supervisor/fencing/rule.ts";
import { defineKey, type ParseContext } from "../key.ts";
import type { SettingResolver } from "../setting_resolver.ts";
import { parseDuration } from "../values/duration.ts";
import { oneOf, parsePath, parseText } from "../values/plain_values.ts";
import { KEYS as WATCHDOG_KEYS } from "./watchdog.ts";

export interface FenceSettings extends FencePolicy {
  readonly agent: string;
}

/** Fencing by the next leader. */
export const KEYS = {
  fenceAgent: defineKey("masterd.jobmanager.fence-agent", parseAgent, {
    description:
      "Fence agent, such as fence_ipmilan, with which a new leader switches off a host that may still hold the service. conf/fence/HOST has its options.",
  }),
  fenceWait: defineKey(
    "masterd.jobmanager.fence-wait",
    (text) => parseDuration(text, { minMs: 1000, maxMs: 86_400_000 }),
    {
      default: "60 s",
      description:
        "Time for a former leader to confirm its cleanup before it is fenced, unless it was seen going silent.",
    },
  ),
  fenceFallback: defineKey("masterd.jobmanager.fence-fallback", oneOf("none", "watchdog"), {
    default: "none",
    description:
      "With watchdog, a leader whose fence agent fails relies on the watchdog of a silent host. Only for physical hosts.",
  }),
};

function parseAgent(text: string, context: ParseContext): string {
  const agent = parseText(text);
  // An agent with an argument ignores its input, and reboots.
  if (/^-|^[^/]*\s|\s-|=/.test(agent)) {
    throw new ConfigError([{
      message:
        "must be only a program, such as fence_ipmilan; write its options into conf/fence/HOST",
    }]);
  }
  return agent.includes("/") ? parsePath(agent, context) : agent;
}

export function resolveFencing(
  resolver: SettingResolver,
  { isZooKeeper }: { isZooKeeper: boolean },
): FenceSettings | undefined {
  const agent = resolver.get(KEYS.fenceAgent);
  const waitMs = resolver.get(KEYS.fenceWait);
  const fallback = resolver.get(KEYS.fenceFallback);
  if (!resolver.isSet(KEYS.fenceAgent)) {
    resolver.warnOfUnused([KEYS.fenceWait, KEYS.fenceFallback], KEYS.fenceAgent.name);
  }
  if (agent === undefined) return undefined;
  if (!isZooKeeper) {
    resolver.addProblem(KEYS.fenceAgent, "needs ZooKeeper; write high-availability: zookeeper");
  }
  if (fallback === "none") return { agent, waitMs };
  if (!resolver.isSet(WATCHDOG_KEYS.watchdog)) {
    resolver.warnOfUnused([KEYS.fenceFallback], WATCHDOG_KEYS.watchdog.name);
  }
  return { agent, waitMs, fallback };
}
