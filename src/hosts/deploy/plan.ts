import { dirname, isAbsolute, join } from "node:path";
import { sudoRemedy } from "../../base/text/sudo_remedy.ts";
import { OperationError } from "../errors.ts";
import { isConf, type Manifest, type ManifestFile, type Part, totalSize } from "./manifest.ts";
import type { Inventory, Layout } from "./survey.ts";
import { freeName, isVersioned } from "./versions.ts";

/** How a host gets the files of a manifest. A dry run prints it, and a deployment executes it. */
export interface Plan {
  /** The name of the new version. */
  readonly version: string;
  readonly send: readonly ManifestFile[];
  /** Files whose content is already on the host. */
  readonly reuse: readonly { path: string; from: string; isHardLink: boolean }[];
  /** Files of the host that the new version does not contain. */
  readonly drop: readonly string[];
  /** Files that only the host has: those in `conf` that were never deployed, and in an upgrade the operator's in `bin`. */
  readonly keep: readonly string[];
  /** Whether the new version gets the whole `conf` of the current one. */
  readonly inheritsConf: boolean;
  /** The checksums to record for the inherited `conf`, so that later deployments know which files were deployed. */
  readonly inheritedSums: readonly (readonly [path: string, sha256: string])[];
}

/** Compares a host with a manifest; undefined if it is up to date. */
export function planVersion(
  manifest: Manifest,
  { layout, inventory }: { layout: Layout; inventory: Inventory },
): Plan | undefined {
  const { sums, modes, files, deployed } = inventory;
  const listed = new Set(manifest.files.map(({ path }) => path));
  // `init` advises putting programs into bin, and no release contains those.
  const isOperators = (path: string) =>
    isConf(path)
      ? !deployed.has(path)
      : manifest.isRelease && !/^bin\/lib\/(runtime|zookeeper)\//.test(path);
  const { drop = [], keep = [] } = Object.groupBy(
    [...files.keys()].filter((path) => !listed.has(path)).sort(),
    (path) => isOperators(path) ? "keep" : "drop",
  );
  const isUpToDate = drop.length === 0 &&
    manifest.files.every(({ path, sha256 }) => sums.get(path) === sha256) &&
    [...manifest.directories, ...manifest.files].every(({ path, mode }) =>
      modes.get(path) === mode
    );
  if (isUpToDate) return undefined;
  if (
    drop.length > 0 && !sums.has("masterd") && !files.has("bin/config.sh") &&
    deployed.size === 0
  ) {
    throw new OperationError(
      `A deployment would remove ${layout.home}/${
        drop[0]
      }, which does not belong to masterd: use a directory of its own.`,
    );
  }
  for (const [path, link] of files) if (link !== undefined) checkLink(layout, { path, link });
  const copyOf = ({ path, sha256 }: ManifestFile) =>
    [path, `previous/${path}`].find((copy) => sums.get(copy) === sha256);
  const { send = [], reuse = [] } = Object.groupBy(
    manifest.files,
    (file) => copyOf(file) ? "reuse" : "send",
  );
  const inheritsConf = !manifest.parts.includes("conf") && isVersioned(layout, "conf");
  return {
    version: freeName(layout, manifest.id),
    send,
    reuse: reuse.map((file) => {
      const from = copyOf(file)!;
      // With a hard link, an edit or another mode would change both versions.
      return {
        path: file.path,
        from,
        isHardLink: !isConf(file.path) && modes.get(from) === file.mode,
      };
    }),
    drop,
    keep,
    inheritsConf,
    inheritedSums: inheritsConf ? [...deployed].filter(([path]) => isConf(path)) : [],
  };
}

/** Throws if the host could not store the files or switch these parts. */
export function checkLayout(
  layout: Layout,
  { parts, send = [] }: { parts: readonly Part[]; send?: readonly ManifestFile[] },
): void {
  const { home, entries, isWritable, sudoError, freeBytes } = layout;
  if (!isWritable) {
    const remedy = sudoError ? ` Create it for this user, ${sudoRemedy(sudoError)}.` : "";
    throw new OperationError(`No permission to write in ${home}.${remedy}`);
  }
  if (entries.get("versions")?.isReadOnlyDirectory) {
    throw new OperationError(`No permission to write in ${home}/versions.`);
  }
  for (const part of parts) {
    const { link, isReadOnlyDirectory } = entries.get(part) ?? {};
    if (isReadOnlyDirectory) throw new OperationError(`No permission to move ${home}/${part}.`);
    if (link === undefined || isVersioned(layout, part)) continue;
    throw new OperationError(
      `${home}/${part} is a link to another location: replace it with the files that it points to.`,
    );
  }
  for (const name of ["current", "previous"]) {
    if (!entries.has(name) || entries.get(name)!.link?.startsWith("versions/")) continue;
    throw new OperationError(`${home}/${name} is not a link to a version: rename it.`);
  }
  if (totalSize(send) > freeBytes) {
    throw new OperationError(
      `Cannot write ${totalSize(send)} bytes in ${home}: No space left on device`,
    );
  }
}

/** The lines of a dry run. */
export function describePlan({ send, drop, keep }: Plan): string[] {
  return [
    ...send.map(({ path, size }) => `would send ${path} (${size} bytes)`),
    ...drop.map((path) => `would leave out ${path}`),
    ...keep.map((path) => `would keep ${path}, which is there only`),
  ];
}

/** A relative link that leaves its part would point elsewhere from the directory of a version. */
function checkLink({ home }: Layout, { path, link }: { path: string; link: string }): void {
  const part = path.split("/")[0];
  if (isAbsolute(link) || join(dirname(path), link).startsWith(`${part}/`)) return;
  throw new OperationError(
    `${home}/${path} is a relative link out of ${home}/${part}: use an absolute path.`,
  );
}
