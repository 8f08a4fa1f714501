/**
 * Replaces all tokens of a cluster that may be running. Hosts without a common token would lose their workers and
 * failsafe mode, and could fence each other. So it takes three deployments, each of which works with the one before.
 * @module
 */
import { readTokens, TOKENS_RELOADED_MS } from "../../api/access/token_file.ts";
import { readSecretFile } from "../../auth/secret_file.ts";
import { asTokenLines, withNewSecrets } from "../../auth/tokens.ts";
import { delay } from "../../base/async/delay.ts";
import type { Configuration } from "../../config/configuration.ts";
import { encryptsTokens } from "../../config/sections/http.ts";
import { realPath } from "../daemons/settings.ts";
import { deployFiles, requireDeployable } from "../deploy/deploy.ts";
import { ocfFilesOf } from "../../supervisor/units/ocf/files.ts";
import { OperationError } from "../errors.ts";
import type { Host } from "../host.ts";
import { HostCalls } from "../host_calls.ts";
import { rewrite } from "../init/generated_files.ts";
import { newSecret } from "../init/tokens.ts";
import type { Operation } from "../installation.ts";

const SEPARATOR =
  "# Unfinished: repeat masterd secure --replace-tokens, which deletes all lines below.\n";

export interface ReplacementStep {
  readonly title: string;
  /** Of the token file. */
  readonly text: string;
}

export interface TokenReplacement {
  readonly file: string;
  readonly steps: readonly ReplacementStep[];
  readonly remote: readonly Host[];
}

/** Daemons accept all tokens, and send the first. The file of an interrupted replacement is a valid start. */
export function replacementSteps(text: string): ReplacementStep[] {
  const old = asTokenLines(text);
  const renewed = withNewSecrets(text.split(SEPARATOR)[0]!, newSecret);
  return [
    { title: "Adding the new tokens", text: old + SEPARATOR + renewed },
    { title: "Switching to the new tokens", text: renewed + SEPARATOR + old },
    { title: "Revoking the old tokens", text: renewed },
  ];
}

/** Changes nothing. All hosts must answer: one that is left out would accept the old tokens, and no others. */
export async function planReplacement(
  { tokenFile: file, confDir }: Configuration,
  remote: readonly Host[],
  operation: Operation,
): Promise<TokenReplacement> {
  if (file === undefined) {
    throw new OperationError("There are no tokens to replace: masterd.token-file is not set.");
  }
  await readTokens(file);
  const steps = replacementSteps(await readSecretFile(file));
  rewrite(file, steps[0]!.text, { isDryRun: true });
  if (remote.length === 0) return { file, remote, steps: steps.slice(-1) };
  if (!realPath(file).startsWith(`${realPath(confDir)}/`)) {
    throw new OperationError(
      `Nothing was changed, because ${
        realPath(file)
      } is outside of ${confDir}, which is deployed. ` +
        "Add --local, and copy that file to all hosts yourself.",
    );
  }
  const calls = new HostCalls(operation);
  await requireDeployable(remote, { ...operation, calls });
  if (calls.exitCode === 0) return { file, remote, steps };
  calls.printSummary();
  throw new OperationError(
    "Nothing was changed, because not all hosts are ready. If you cannot wait for them, see " +
      "docs/security.md#replace-the-tokens.",
    { exitCode: calls.exitCode },
  );
}

export async function replaceTokens(
  { file, steps, remote }: TokenReplacement,
  operation: Operation,
): Promise<void> {
  const { output, signal } = operation;
  try {
    for (const { title, text } of steps) {
      output.print(`${title}.`);
      rewrite(file, text, {});
      if (remote.length > 0 && !await deployFiles(remote, operation)) {
        throw new OperationError("Not all hosts have received the tokens.");
      }
      await delay(TOKENS_RELOADED_MS, { signal });
    }
  } catch (error) {
    output.printError("[WARN] The old tokens may still be valid. Repeat the command.");
    throw error;
  }
  output.print(
    `Replaced the tokens in ${file}. Give them to your other clients, and restart daemons that get them by LoadCredential=.`,
  );
}

/** For a cluster that gets HTTPS only now; undefined if its tokens were never sent without it. */
export function exposedTokensAdvice(
  { tokenFile, http }: Pick<Configuration, "tokenFile"> & {
    http: Pick<Configuration["http"], "keyTls" | "restTls" | "internalTls">;
  },
): string | undefined {
  if (tokenFile === undefined || encryptsTokens(http)) return undefined;
  return "If this cluster has run, others may have read its tokens on the network. " +
    "To replace them, run: masterd secure --replace-tokens";
}

/** What a host that has left can still use, apart from ZooKeeper's key. */
export function remainingSecrets(
  { tokenFile, fencing, jobmanager }: Partial<Configuration>,
): string[] {
  return [
    ...tokenFile ? ["- Replace the tokens: masterd secure --replace-tokens"] : [],
    ...fencing
      ? [
        "- Change the passwords for fencing on the devices and in conf/fence, and run masterd deploy-cluster.",
      ]
      : [],
    ...ocfFilesOf(jobmanager?.command?.units).length > 0
      ? ["- Change any passwords that conf/ocf has, and run masterd deploy-cluster."]
      : [],
  ];
}
