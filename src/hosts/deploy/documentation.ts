/**
 * Updates the manual, the examples and the licenses after an upgrade. They are not part of a version, and operators edit
 * them, so a file is replaced or removed only if a recorded checksum shows that masterd has put it there.
 * @module
 */
import { existsSync } from "node:fs";
import { dirname } from "node:path";
import { inParallel } from "../../base/async/in_parallel.ts";
import { quoted } from "../../base/text/shell_word.ts";
import { isManualPage, WRITTEN_SUMS } from "../bundled_files.ts";
import { OperationError } from "../errors.ts";
import type { Operation } from "../installation.ts";
import { printableLine } from "../ssh.ts";
import type { Target } from "./deployment.ts";
import { contentsOf, formatSums, listEntries, type ManifestFile, parseSums } from "./manifest.ts";
import { explained, forPaths, StepError } from "./shell_session.ts";
import { readSumFiles, readSums } from "./survey.ts";

const DOCUMENTATION = [
  "docs",
  "examples",
  "README.md",
  "CHANGELOG.md",
  "SECURITY.md",
  "LICENSE",
  "third_party",
];

type Destination = Pick<Target, "host" | "session">;

interface Update {
  sourceDir: string;
  files: readonly ManifestFile[];
  /** The checksum files of all hosts, because a deployment sends the manual without its checksums. */
  records: string;
}

/** Sends the files of an unpacked release, and names those that stay. A failure is only a warning. */
export async function updateDocumentation(
  targets: readonly Destination[],
  { sourceDir, ssh, output, signal }: Omit<Operation, "installation"> & { sourceDir: string },
): Promise<void> {
  const names = DOCUMENTATION.filter((name) => existsSync(`${sourceDir}/${name}`));
  // The update of a host reports a lost connection.
  const records =
    (await Promise.all(targets.map(({ session }) => readSumFiles(session).catch(() => "")))).join(
      "",
    );
  let listing: ReturnType<typeof listEntries> | undefined;
  await inParallel(targets, ssh.parallel, async (target) => {
    const warn = (text: string) =>
      output.printError(`${target.host.name}: [WARN] ${printableLine(text)}`);
    try {
      const { files } = await (listing ??= listEntries(sourceDir, { names, signal }));
      const kept = await updateHost(target, { sourceDir, files, records });
      for (const path of kept) warn(`Kept your ${path}.`);
      if (kept.length === 0) return;
      warn(
        "To get the new version of a kept file, move it away, and repeat the upgrade with --no-restart.",
      );
    } catch (error) {
      if (!(error instanceof StepError || error instanceof OperationError)) throw error;
      warn(`Cannot update the manual and the examples: ${error.message}`);
    }
  });
}

/** Returns the files that the operator has changed. */
async function updateHost(
  { host, session }: Destination,
  { sourceDir, files, records }: Update,
): Promise<string[]> {
  // Files that this release lacks keep their checksums, for a later release that has them again.
  const recorded = parseSums(records).keys().filter((path) => DOCUMENTATION.includes(topOf(path)));
  const found = await readSums(session, [
    ...new Set([...files.map(({ path }) => path), ...recorded]),
  ]);
  const unchanged = new Map([...found].filter((sum) => records.includes(formatSums([sum]))));
  // Each host needs the manual, to which advice refers. Other hosts get the rest only if they have it.
  const present = new Set(["docs", ...found.keys().map(topOf)]);
  const { ours = [], kept = [] } = Object.groupBy(
    files.filter(({ path }) => host.isLocal || present.has(topOf(path))),
    ({ path, sha256 }) =>
      unchanged.has(path) || (found.get(path) ?? sha256) === sha256 ? "ours" : "kept",
  );
  const send = ours.filter(({ path, sha256 }) => found.get(path) !== sha256);
  const pages = new Set(files.map(({ path }) => path).filter(isManualPage));
  // A release without a manual leaves the present one.
  const obsolete = pages.size === 0
    ? []
    : [...unchanged.keys()].filter((path) => isManualPage(path) && !pages.has(path));
  const before = new Map([...parseSums(await readSumFiles(session, [WRITTEN_SUMS])), ...unchanged]);
  const after = new Map([...before, ...ours.map(({ path, sha256 }) => [path, sha256] as const)]);
  const commands = [
    'cd -- "$home" && umask 022',
    // If a step fails, the next attempt needs the old checksums, but SHA256SUMS is replaced by then.
    recordCommand(before),
    forPaths("mkdir -p", [...new Set(send.map(({ path }) => dirname(path)))]),
    ...send.map((file) => replaceCommand(`head -c ${file.size} <&3`, file)),
    recordCommand(after),
    forPaths("rm -f", obsolete),
  ];
  await session.run(
    explained(commands.join(" && "), "Cannot write a file"),
    contentsOf(sourceDir, send),
  );
  return kept.map(({ path }) => path);
}

function recordCommand(sums: ReadonlyMap<string, string>): string {
  const text = formatSums(sums);
  const size = new TextEncoder().encode(text).length;
  return replaceCommand(`printf %s ${quoted(text)}`, { path: WRITTEN_SUMS, mode: "644", size });
}

/** Renames a complete draft: an example script may be running, and a truncated file would look like an edit. */
function replaceCommand(print: string, { path, mode, size }: Omit<ManifestFile, "sha256">): string {
  const draft = `${quoted(path)}.$$.new`;
  return `{ ${print} >${draft} && [[ $(stat -c %s ${draft}) == ${size} ]] && chmod ${mode} ${draft} && ` +
    `mv -fT ${draft} ${quoted(path)} || { rm -f ${draft}; false; }; }`;
}

function topOf(path: string): string {
  return path.split("/")[0]!;
}
