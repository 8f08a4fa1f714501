import { quoted } from "../../base/text/shell_word.ts";
import { SUM_FILES } from "../bundled_files.ts";
import { formatSums, type Manifest, parseSums, PARTS } from "./manifest.ts";
import { forPaths, type ShellSession } from "./shell_session.ts";
import fileSystemScript from "./file_system.sh" with { type: "text" };
import commandLinesScript from "./command_lines.sh" with { type: "text" };

/** The installation directory of a host, which may not exist yet. */
export interface Layout {
  /** Without links. */
  readonly home: string;
  /** The same for two names of a host. */
  readonly identity: string;
  readonly freeBytes: number;
  /** Whether the directory can be changed or created. */
  readonly isWritable: boolean;
  /** Why sudo cannot create it. */
  readonly sudoError?: string;
  /** By relative path: the parts, `current`, `previous`, `versions`, each version and its parts. */
  readonly entries: ReadonlyMap<string, LayoutEntry>;
}

export interface LayoutEntry {
  /** The target, if it is a link. */
  readonly link?: string;
  readonly isReadOnlyDirectory?: boolean;
}

/** The files on a host, by relative path. */
export interface Inventory {
  /** For the entries of the manifest, also below `previous/`. */
  readonly sums: ReadonlyMap<string, string>;
  readonly modes: ReadonlyMap<string, string>;
  /** Everything in the deployed parts except directories, with the targets of links. */
  readonly files: ReadonlyMap<string, string | undefined>;
  /** The checksums that the last deployment has recorded. */
  readonly deployed: ReadonlyMap<string, string>;
}

/** A process on a host. */
export interface HostProcess {
  readonly pid: string;
  /** Empty if it belongs to another user. */
  readonly executable: string;
  /** The first two words of its command line. */
  readonly program: string;
  readonly command: string;
}

const ENTRIES = `find {,versions/*/}{${PARTS}} current previous versions versions/* -maxdepth 0 ` +
  `-printf '%p\\0%l\\0' \\( -type d ! -writable -printf 'yes\\0' -o -printf '\\0' \\)`;

const EXECUTABLES =
  `find /proc/[0-9]*/ -maxdepth 1 -name exe -printf '%H\\0%l\\0' 2>/dev/null || true`;

/**
 * OpenSSL uses the instructions that processors have for SHA-256, and is five times as fast as a sha256sum without it,
 * such as that of Debian 12. Older versions reject these arguments.
 */
const CHECKSUM_PROGRAM =
  "$(openssl dgst -sha256 -r -- /dev/null | grep -q '^e3b0c442[0-9a-f]* \\*/dev/null$' && " +
  "echo openssl dgst -sha256 -r || echo sha256sum)";

export async function readLayout(session: ShellSession): Promise<Layout> {
  const [home = "", identity = "", writable, space = ""] = (await session.run(fileSystemScript))
    .split(
      "\0",
    );
  const [uid, blockSize, blocks, free, available] = space.split(" ").map(Number);
  const rows = await session.rows<[string, string, string]>(ifPresent(ENTRIES), 3);
  return {
    home,
    identity,
    // Some file systems report no size.
    freeBytes: blocks ? blockSize! * (uid === 0 ? free! : available!) : Infinity,
    isWritable: writable === "yes",
    ...writable && writable !== "yes" && { sudoError: writable },
    entries: new Map(rows.map(([path, link, readOnly]) => [
      path,
      { link: link || undefined, isReadOnlyDirectory: readOnly === "yes" },
    ])),
  };
}

export async function readInventory(session: ShellSession, manifest: Manifest): Promise<Inventory> {
  const sums = await sumsOf(session, manifest.files.map(({ path }) => path));
  const older = manifest.files.filter(({ path, sha256 }) => sums.get(path) !== sha256)
    .map(({ path }) => `previous/${path}`);
  const paths = [...manifest.directories, ...manifest.files].map(({ path }) => path);
  const stat = forPaths("stat -L --printf='%n\\0%a\\0'", [...paths, ...older]);
  // Errors are not ignored here: files in an unreadable directory would be missing in the new version.
  const find = `for part in ${manifest.parts.join(" ")}; do
    [[ ! -d $home/$part ]] || find -H "$home/$part" ! -type d -printf "$part/%P\\0%l\\0"
  done`;
  const files = await session.rows<[string, string]>(find, 2);
  return {
    sums: new Map([...sums, ...await sumsOf(session, older)]),
    modes: new Map(await session.rows<[string, string]>(ifPresent(stat), 2)),
    files: new Map(files.map(([path, link]) => [path, link || undefined])),
    deployed: await readRecordedSums(session, "current"),
  };
}

/** The checksums in the directory of a version. One that was not deployed has none. */
export async function readRecordedSums(
  session: ShellSession,
  directory: string,
): Promise<Map<string, string>> {
  return parseSums(await session.run(ifPresent(`cat ${quoted(directory)}/sha256sums`)));
}

/** The text of the files that list what masterd has put into the installation. */
export function readSumFiles(session: ShellSession, names = SUM_FILES): Promise<string> {
  return session.run(ifPresent(`cat ${names.join(" ")}`));
}

/** The checksums of the paths that exist, or `unreadable`. */
export async function readSums(
  session: ShellSession,
  paths: readonly string[],
): Promise<Map<string, string>> {
  const existing = await session.rows<[string]>(
    ifPresent(forPaths("stat --printf='%n\\0'", paths)),
    1,
  );
  const sums = await sumsOf(session, paths);
  return new Map(existing.map(([path]) => [path, sums.get(path) ?? "unreadable"]));
}

/** The files that differ from their replacements, and of which no record says that masterd has put them there. */
export async function readChangedFiles(
  session: ShellSession,
  replacements: ReadonlyMap<string, string>,
): Promise<string[]> {
  const records = await readSumFiles(session);
  const paths = [...replacements.keys()];
  const sums = await sumsOf(session, paths);
  return [...sums].filter((sum) =>
    replacements.get(sum[0]) !== sum[1] && !records.includes(formatSums([sum]))
  )
    .map(([path]) => path);
}

export async function readProcesses(session: ShellSession): Promise<HostProcess[]> {
  const executables = new Map(await session.rows<[string, string]>(EXECUTABLES, 2));
  const rows = await session.rows<[string, string, string]>(commandLinesScript, 3);
  return rows.map(([directory, program, command]) => (
    {
      pid: directory.split("/")[2]!,
      executable: executables.get(directory) ?? "",
      program,
      // The launcher appends the command to the first word, because Deno's arguments follow.
      command: /masterd ([a-z-]+)( [\d,-]+)?$/.exec(program)?.[1] ?? command,
    }
  ));
}

/** Leaves out the files that are missing or unreadable. */
async function sumsOf(
  session: ShellSession,
  paths: readonly string[],
): Promise<Map<string, string>> {
  return parseSums(await session.run(ifPresent(forPaths(CHECKSUM_PROGRAM, paths))));
}

/** Runs a command in the installation directory, and ignores missing files. */
export function ifPresent(command: string): string {
  return `(cd -- "$home" && ${command}) 2>/dev/null || true`;
}
