/** Runs the request, the plan and the texts of `init`, without its checks. */
import assert from "node:assert/strict";
import { INIT } from "../../src/cli/commands/init/command.ts";
import { requestFrom } from "../../src/cli/commands/init/request.ts";
import { parseOptions } from "../../src/cli/options.ts";
import { type Closing, decideClosing } from "../../src/hosts/init/closing.ts";
import { confFiles } from "../../src/hosts/init/conf_texts.ts";
import { readExisting } from "../../src/hosts/init/existing.ts";
import type { GeneratedFile } from "../../src/hosts/init/generated_files.ts";
import { type Circumstances, type Plan, planCluster } from "../../src/hosts/init/plan.ts";
import { TestDirectory } from "./test_directory.ts";

export type Texts = Readonly<Record<string, string>>;

/** `line` is split at blanks, except between single quotes. */
async function readCall(line: string, before: Texts, exampleDir?: string) {
  await using directory = await TestDirectory.create({ ...before });
  const old = await readExisting({ confDir: directory.path(), homeDir: "/" }, exampleDir);
  const args = [...line.matchAll(/'(.*?)'|\S+/gs)].map(([word, quoted]) => quoted ?? word);
  assert.ok("options" in INIT);
  const request = requestFrom(parseOptions(args, INIT.options, INIT.operands), old);
  return { request, old, hasKeySetting: old.settings.has("masterd.zookeeper.secure") };
}

export async function closingOf(line: string, before: Texts): Promise<Closing> {
  const { request, old, hasKeySetting } = await readCall(line, before);
  return decideClosing(request, old, { hasKeySetting });
}

/** The plan for a new cluster, which is open unless `line` has --secure. */
export async function planOf(line: string, known: Circumstances = {}): Promise<Plan> {
  const { request, old } = await readCall(line, {});
  return planCluster(request, old, { ...known, isSecure: request.isSecure });
}

/** A new cluster is open here unless `line` has --secure, so that the plan does not depend on that decision. */
export async function plannedFiles(
  line: string,
  before: Texts = {},
  { exampleDir, ...known }: Circumstances & { exampleDir?: string } = {},
): Promise<GeneratedFile[]> {
  const { request, old, hasKeySetting } = await readCall(line, before, exampleDir);
  const facts = { tokenPath: "conf/tokens", ...known, isSecure: request.isSecure || hasKeySetting };
  return await confFiles(planCluster(request, old, facts), old, facts);
}

export async function planned(...args: Parameters<typeof plannedFiles>): Promise<Texts> {
  return Object.fromEntries((await plannedFiles(...args)).map(({ name, text }) => [name, text]));
}
