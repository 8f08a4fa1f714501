/**
 * A rollback switches only the other hosts, because the source of a deployment keeps no previous version. This tells the
 * operator how to restore the source, too.
 * @module
 */
import { describeError } from "../../base/log/logger.ts";
import { listed } from "../../base/text/phrases.ts";
import { quoted } from "../../base/text/shell_word.ts";
import type { Operation } from "../installation.ts";
import { loginArguments, printableLine } from "../ssh.ts";
import type { Target } from "./deployment.ts";
import { isConf, type Manifest, PARTS, readManifest } from "./manifest.ts";
import { readInventory, readRecordedSums } from "./survey.ts";

/** `target` has just been rolled back. */
export async function reportRejectedFiles(target: Target, operation: Operation): Promise<void> {
  const { installation: { homeDir, version }, ssh, output, signal } = operation;
  try {
    const manifest = await readManifest(homeDir, { parts: PARTS, version, signal });
    const { changed, added } = await compare(manifest, target);
    if (changed.length + added.length === 0) return;
    const pack = command(["tar", "-chf", "-", "-C", homeDir, ...changed]);
    const fetch = command([
      "ssh",
      ...loginArguments(target.host, ssh),
      target.host.name,
      pack,
    ]);
    const steps = [
      ...changed.length > 0
        ? [`${fetch} | ${command(["tar", "-xpf", "-", "--no-same-owner", "-C", homeDir])}`]
        : [],
      ...added.length > 0 ? [command(["rm", ...added.map((path) => `${homeDir}/${path}`)])] : [],
    ];
    output.printError(
      `[WARN] This host still has the rejected files: ${
        printableLine(listed([...changed, ...added]))
      }. ` +
        "Its daemons and the next deployment would use them. To restore them, run:",
    );
    output.printError(`  ${steps.join(" && ")}`);
  } catch (error) {
    signal.throwIfAborted();
    output.printError(
      `[WARN] This host was not rolled back, and cannot be compared with ${target.host.name}: ${
        describeError(error)
      }`,
    );
  }
}

/** Leaves out the files that belong to one of the two hosts, and were never deployed. */
async function compare(
  manifest: Manifest,
  { session }: Target,
): Promise<Record<"changed" | "added", string[]>> {
  const { sums, modes, files, deployed } = await readInventory(session, manifest);
  const rejected = await readRecordedSums(session, "previous");
  const own = new Set(manifest.files.map(({ path }) => path));
  const edited = manifest.files.filter(({ path, sha256, mode }) =>
    sums.has(path) && (sums.get(path) !== sha256 || modes.get(path) !== mode)
  );
  const deleted = [...files.keys()].filter((path) =>
    !own.has(path) && (deployed.has(path) || !isConf(path)) && !/\p{Cc}/u.test(path)
  );
  return {
    changed: [...edited.map(({ path }) => path), ...deleted],
    added: [...own].filter((path) => !sums.has(path) && rejected.has(path)),
  };
}

function command(words: readonly string[]): string {
  return words.map(quoted).join(" ");
}
