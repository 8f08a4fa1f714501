/** Checks the fence agent and its files. It is not a part of `runPreflight()`, whose problems prevent a start. */
import { access, constants } from "node:fs/promises";
import { secretFileWarning } from "../../auth/secret_file.ts";
import { describeError } from "../../base/log/logger.ts";
import type { Configuration } from "../../config/configuration.ts";
import { KEYS } from "../../config/keys.ts";
import { localHostTest } from "../../config/local_host.ts";
import { loadMasters } from "../../config/syntax/conf_file.ts";
import { inspectAgent } from "../../supervisor/fencing/agent_metadata.ts";
import {
  deviceFileOf,
  readDeviceFile,
  reviewDeviceFile,
} from "../../supervisor/fencing/device_file.ts";
import { type Findings, joinFindings, type Loaded, problemAt } from "./installation.ts";

/** Set by the operations that call check-config or install-units, which an unusable device or OCF resource must not block. */
export const SKIP_FENCE_CHECK = "MASTERD_SKIP_FENCE_CHECK";

/** It contacts no device. */
export async function checkFencing(
  loaded: Loaded,
  signal: AbortSignal,
): Promise<Partial<Findings>> {
  const { fencing, confDir } = loaded.configuration;
  if (fencing === undefined) return {};
  const hosts = await fencedHosts(loaded.configuration);
  const finding = (message: string | undefined, kind: keyof Findings): Partial<Findings> =>
    message === undefined ? {} : { [kind]: [problemAt(loaded, KEYS.fenceAgent, { message })] };
  const agent = await inspectAgent(fencing.agent, signal);
  const needsAgent = hosts.some(localHostTest());
  const ofFiles = await Promise.all(hosts.map(async (host) => {
    try {
      const warnings = reviewDeviceFile(await readDeviceFile(host, { confDir, hosts }), agent);
      return joinFindings(warnings.map((warning) => finding(warning, "warnings")));
    } catch (error) {
      const kind = await isDeviceFileDenied(host, confDir) ? "warnings" : "problems";
      return finding(describeError(error), kind);
    }
  }));
  return joinFindings([
    agent.isMissing && !needsAgent ? {} : finding(agent.problem, "problems"),
    finding(agent.warning, "warnings"),
    ...ofFiles,
  ]);
}

/** Such a file can still be fine for the user of the daemons. */
export async function isDeviceFileDenied(host: string, confDir: string): Promise<boolean> {
  return await access(await deviceFileOf(host, confDir), constants.R_OK)
    .then(() => false, ({ code }) => code === "EACCES");
}

/** Says how the modes of the files expose their passwords. */
export async function deviceFileWarning(configuration: Configuration): Promise<string | undefined> {
  const warnings = await Promise.all(
    (await fencedHosts(configuration)).map(async (host) =>
      await secretFileWarning(await deviceFileOf(host, configuration.confDir))
    ),
  );
  return warnings.filter(Boolean).join("; ") || undefined;
}

async function fencedHosts({ fencing, confDir }: Configuration): Promise<string[]> {
  // The preflight reports an invalid list.
  const masters = fencing ? await loadMasters(confDir).catch(() => []) : [];
  return [...new Set(masters.map(({ host }) => host))];
}
