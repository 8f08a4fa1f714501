/**
 * The versions of an installation. versions/NAME contains masterd, bin and conf, and the links `current` and `previous`
 * point to two versions. Each part is a link to current/PART, so that one rename switches all of them. The commands
 * of this module run in the installation directory.
 * @module
 */
import { quoted } from "../../base/text/shell_word.ts";
import { type Part, PARTS } from "./manifest.ts";
import type { HostProcess, Layout } from "./survey.ts";

/** The name of an installation that was unpacked or copied instead of deployed. */
const PLAIN = "plain";

export function versionOf({ entries }: Layout, link: "current" | "previous"): string | undefined {
  return entries.get(link)?.link?.match(/^versions\/([^/]+)/)?.[1];
}

export function isVersioned({ entries }: Layout, part: Part): boolean {
  return entries.get(part)?.link === `current/${part}`;
}

export function partsOf({ entries }: Layout, version: string | undefined): Part[] {
  return version === undefined
    ? []
    : PARTS.filter((part) => entries.has(`versions/${version}/${part}`));
}

/** What a host has, for messages: a version, `plain`, or `-` for nothing. */
export function installedName(layout: Layout): string {
  return plainParts(layout, ["masterd", "bin"]).length > 0
    ? PLAIN
    : versionOf(layout, "current") ?? "-";
}

/** NAME, NAME.2, NAME.3 or so on. */
export function freeName({ entries }: Layout, name: string): string {
  let free = name;
  for (let number = 2; entries.has(`versions/${free}`); number++) free = `${name}.${number}`;
  return free;
}

/** Cleans up after a deployment that was killed. */
export function repairCommands(layout: Layout, ownStaging: string): string[] {
  const { entries } = layout;
  const abandoned = [...entries.keys()].filter((path) =>
    path.endsWith(".new") && path !== ownStaging
  );
  const unlinked = partsOf(layout, versionOf(layout, "current")).filter((part) =>
    !entries.has(part)
  );
  return [...abandoned.map((path) => `rm -rf ${quoted(path)}`), ...unlinked.map(linkPart)];
}

/** Makes a version the current one, and what the host has now the previous one. */
export function switchCommands(
  layout: Layout,
  { version, parts }: { version: string; parts: readonly Part[] },
): string[] {
  const plain = plainParts(layout, parts);
  const old = plain.length > 0 ? freeName(layout, PLAIN) : versionOf(layout, "current");
  const links = [linkVersion("previous", old), linkVersion("current", version)];
  // After a crash between the two renames, both links point to the older version, and so it is not deleted.
  if (version === versionOf(layout, "previous")) links.reverse();
  return [
    ...(plain.length > 0 ? adoptCommands(layout, { version: old!, plain }) : []),
    ...parts.filter((part) => !layout.entries.has(part)).map(linkPart),
    ...links,
    "sync -f . || true",
  ];
}

/** Sets a link atomically, or removes it. */
export function linkVersion(link: "current" | "previous", version: string | undefined): string {
  return version === undefined ? `rm -f ${link}` : setLink(link, `versions/${version}`);
}

/** The version whose binary a process runs, if it belongs to this installation. */
export function versionRunBy({ home }: Layout, { executable }: HostProcess): string | undefined {
  const prefix = `${home}/versions/`;
  return executable.startsWith(prefix) ? executable.slice(prefix.length).split("/")[0] : undefined;
}

/** The versions that can be deleted. Running ones cannot: a daemon starts its guard from its own executable. */
export function unusedVersions(layout: Layout, processes: readonly HostProcess[]): string[] {
  const hasUnknownVersion = ({ executable, program }: HostProcess) =>
    executable === "" && program.startsWith(`${layout.home}/`);
  if (processes.some(hasUnknownVersion)) return [];
  const used = new Set([
    versionOf(layout, "current"),
    versionOf(layout, "previous"),
    ...processes.map((process) => versionRunBy(layout, process)),
  ]);
  return [...layout.entries.keys()].flatMap((path) => path.match(/^versions\/([^/]+)$/)?.[1] ?? [])
    .filter((version) => !used.has(version) && !version.endsWith(".new"));
}

function plainParts({ entries }: Layout, parts: readonly Part[]): Part[] {
  return parts.filter((part) => entries.has(part) && entries.get(part)!.link === undefined);
}

/** Turns plain parts into a version. They are moved, not copied, because daemons may be running them. */
function adoptCommands(
  layout: Layout,
  { version, plain }: { version: string; plain: readonly Part[] },
): string[] {
  const others = partsOf(layout, versionOf(layout, "current")).filter((part) =>
    !plain.includes(part)
  );
  return [
    `mkdir -m 755 versions/${version}`,
    ...others.map((part) => `cp -al current/${part} versions/${version}/${part}`),
    linkVersion("current", version),
    ...plain.flatMap((part) => [`mv -T ${part} versions/${version}/${part}`, linkPart(part)]),
  ];
}

function linkPart(part: Part): string {
  return setLink(part, `current/${part}`);
}

/** The temporary link is in `versions`, because a `masterd.new` or `conf.new` next to the parts may be the user's. */
function setLink(link: string, target: string): string {
  return `ln -sfT ${quoted(target)} versions/link.new; mv -fT versions/link.new ${link}`;
}
