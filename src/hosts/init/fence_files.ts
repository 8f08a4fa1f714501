/** What `init --fence` writes and says. */
import { existsSync } from "node:fs";
import { basename, join } from "node:path";
import { ConfigError } from "../../base/config_error.ts";
import type { Configuration } from "../../config/configuration.ts";
import { inspectAgent } from "../../supervisor/fencing/agent.ts";
import { KEYS } from "../../config/keys.ts";
import { deviceFileOf, FENCE_DIRECTORY } from "../../supervisor/fencing/device_file.ts";
import type { GeneratedFile } from "./generated_files.ts";
import { type ClusterRequest, hasSetting } from "./plan.ts";

const LOGIN = ["username=", "password="];
const TEMPLATES: Readonly<Record<string, readonly string[]>> = {
  "fence_ipmilan": [
    "# The address of its management controller.",
    ...["ip=", ...LOGIN, "lanplus=1"],
    "# Some controllers need 17. Without this line, each call can take 15 s.",
    "cipher=3",
  ],
  "fence_virsh": [
    ...["# The login at its hypervisor.", "ip=", "username="],
    ...["# The name of a private SSH key in this directory.", "identity_file="],
    ...["# The name of the virtual machine.", "plug="],
  ],
};
const OTHER = ["ip=", ...LOGIN, "# The outlet or virtual machine, if there are several.", "#plug="];

/** Templates for the hosts that have no file yet. */
export async function fenceTemplates(
  hosts: readonly string[],
  { agent, confDir }: { agent: string; confDir: string },
): Promise<GeneratedFile[]> {
  const files: GeneratedFile[] = [];
  for (const host of new Set(hosts)) {
    if (existsSync(await deviceFileOf(host, confDir))) continue;
    const text = [
      `# How the other masters switch off ${host}. \`man ${basename(agent)}\` lists the options.`,
      "# All hosts get this file. password_script=PROGRAM keeps a password out of it.",
      ...TEMPLATES[basename(agent)] ?? OTHER,
    ].join("\n");
    files.push({ name: join(FENCE_DIRECTORY, host), text: `${text}\n`, isKept: false });
  }
  return files;
}

/** Only the hosts of masters need the agent, and their checks report a missing one. */
export async function requireSuitableAgent(agent: string, signal: AbortSignal): Promise<void> {
  const { problem: message, isMissing } = await inspectAgent(agent, signal);
  if (message && !isMissing) throw new ConfigError([{ key: KEYS.fenceAgent.name, message }]);
}

/** The request for physical hosts. */
export function withFallback(request: ClusterRequest): ClusterRequest {
  const has = (key: { name: string }): boolean => hasSetting(request.settings, key);
  if (!has(KEYS.fenceAgent) || !has(KEYS.watchdog) || has(KEYS.fenceFallback)) return request;
  return { ...request, settings: [...request.settings, [KEYS.fenceFallback.name, "watchdog"]] };
}

export function describeFallback({ fencing, watchdog }: Configuration): string {
  const loss = "If the leader's host fails together with its fence device,";
  if (fencing?.fallback && watchdog) return `${loss} the next leader relies on its watchdog.`;
  return `${loss} the failover needs an operator: masterd fence confirm HOST --force. ` +
    (watchdog
      ? "The watchdog can replace that only on hosts that are known to be physical: see docs/fencing.md."
      : "On physical hosts, --watchdog avoids that.");
}
