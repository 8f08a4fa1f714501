import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { findConfFile } from "../../config/syntax/conf_file.ts";
import { KEYS } from "../../config/keys.ts";
import { isLoopback } from "../../net/locality.ts";
import { loadSshHosts } from "../../config/logins.ts";
import type { GeneratedFile } from "./generated_files.ts";
import type { ClusterRequest } from "./plan.ts";

const NAME = "tokens";

/**
 * The setting that protects a cluster of several hosts with tokens. An existing cluster without tokens gets none,
 * because its masters would reject the workers that are running.
 */
export async function tokenSettings(
  { masters, workers, settings }: ClusterRequest,
  { confDir, homeDir }: { confDir: string; homeDir: string },
): Promise<ClusterRequest["settings"]> {
  const isRemote = ({ host }: { host: string }) => !isLoopback(host);
  if (![...masters, ...workers].some(isRemote)) return [];
  if (settings.some(([key]) => key === KEYS.tokenFile.name)) return [];
  const path = join(confDir === join(homeDir, "conf") ? "conf" : confDir, NAME);
  const setting = [KEYS.tokenFile.name, path] as const;
  const old = await findConfFile(confDir, "flink-conf.yaml");
  if (old === undefined || /^masterd\.token-file: .*\/tokens"?$/m.test(old.text)) return [setting];
  // Invalid files were edited, which is reported later.
  const hosts = await loadSshHosts(confDir).catch(() => undefined);
  return hosts?.values().some(isRemote) === false ? [setting] : [];
}

export function newSecret(): string {
  return randomBytes(32).toString("hex");
}

/** A file with a new token for each role, unless one exists. */
export async function tokenFile(confDir: string): Promise<GeneratedFile> {
  const old = await findConfFile(confDir, NAME);
  if (old !== undefined) return { name: NAME, text: old.text, isKept: true };
  const lines = ["monitoring read", "admin operate", "workers worker"]
    .map((holder) => `${holder} ${newSecret()}\n`);
  const text = `# Name, roles and token; see docs/access-control.md.\n${lines.join("")}`;
  return { name: NAME, text, isKept: false };
}
