import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { findConfFile } from "../../config/syntax/conf_file.ts";
import type { GeneratedFile } from "./generated_files.ts";

const NAME = "tokens";

/** The value of masterd.token-file for the file that `init` creates. */
export function tokenPathOf({ confDir, homeDir }: { confDir: string; homeDir: string }): string {
  return join(confDir === join(homeDir, "conf") ? "conf" : confDir, NAME);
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
  const text = `# Name, roles and token; see docs/security.md#tokens-and-roles.\n${lines.join("")}`;
  return { name: NAME, text, isKept: false };
}
