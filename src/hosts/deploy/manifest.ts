import { createHash } from "node:crypto";
import { sha256 } from "../../base/checksum.ts";
import { isOcfFile } from "../../supervisor/units/ocf/files.ts";
import { OperationError } from "../errors.ts";

/** The parts of an installation that a version can contain. */
export const PARTS = ["masterd", "bin", "conf"] as const;
export type Part = typeof PARTS[number];

export interface ManifestEntry {
  /** Relative to the installation. */
  readonly path: string;
  /** In octal digits. */
  readonly mode: string;
}

export interface ManifestFile extends ManifestEntry {
  readonly size: number;
  readonly sha256: string;
}

/** The files to deploy. */
export interface Manifest {
  /** The version number and a checksum of all entries, which distinguishes builds and configurations. */
  readonly id: string;
  readonly sourceDir: string;
  /** As `uname -m` prints it. Undefined if the files contain no runtime. */
  readonly architecture?: string;
  /** Whether the files come from a tarball or a binary, and not from the operator's installation. */
  readonly isRelease?: boolean;
  readonly parts: readonly Part[];
  /** Each directory precedes those that it contains. */
  readonly directories: readonly ManifestEntry[];
  readonly files: readonly ManifestFile[];
}

/** Lists parts of an installation. Links are followed, because their targets may not exist on other hosts. */
export async function readManifest(
  sourceDir: string,
  { parts, version, signal }: { parts: readonly Part[]; version: string; signal: AbortSignal },
): Promise<Manifest> {
  const { directories, files } = await listEntries(sourceDir, { names: parts, signal });
  const sum = sha256(JSON.stringify([directories, files.map(withoutSecret)]));
  const architecture = await architectureOf(`${sourceDir}/masterd`) ??
    await architectureOf(`${sourceDir}/bin/lib/runtime/masterd`);
  return {
    id: `${version}-${sum.slice(0, 12)}`,
    sourceDir,
    architecture,
    parts,
    directories,
    files,
  };
}

/** All users see the name of a version and its checksums, with which they could test guesses of a password. */
export function withoutSecret(file: ManifestFile): ManifestFile {
  const isPrivate = (parseInt(file.mode, 8) & 0o004) === 0;
  const isSecret = file.path.startsWith("conf/fence/") || isPrivate && isOcfFile(file.path);
  return isSecret ? { ...file, size: 0, sha256: "0".repeat(64) } : file;
}

/** Lists these files and directories of `sourceDir` with all that they contain. */
export async function listEntries(
  sourceDir: string,
  { names, signal }: { names: readonly string[]; signal: AbortSignal },
): Promise<Pick<Manifest, "directories" | "files">> {
  const directories: ManifestEntry[] = [];
  const files: ManifestFile[] = [];
  const pending: string[] = names.toSorted();
  for (let path = pending.shift(); path !== undefined; path = pending.shift()) {
    signal.throwIfAborted();
    // sha256sum escapes such names.
    if (/[\p{Cc}\\]/u.test(path)) {
      throw cannotDeploy(
        JSON.stringify(path),
        "file names must not contain control characters or \\",
      );
    }
    const { mode, size, content } = await readEntry(`${sourceDir}/${path}`);
    if (typeof content === "string") files.push({ path, mode, size, sha256: content });
    else {
      directories.push({ path, mode });
      pending.unshift(...content.map((name) => `${path}/${name}`));
    }
  }
  return { directories, files };
}

const ELF_MAGIC = 0x7f454c46;
const ELF_MACHINES: Readonly<Record<number, string>> = { 62: "x86_64", 183: "aarch64" };

/** The architecture of an executable; undefined for any other file, and for one that cannot be read. */
export async function architectureOf(path: string): Promise<string | undefined> {
  const header = new DataView(new ArrayBuffer(20));
  try {
    // Reading from a pipe would take the bytes from its real reader.
    if (!(await Deno.stat(path)).isFile) return undefined;
    using file = await Deno.open(path);
    await file.read(new Uint8Array(header.buffer));
  } catch {
    return undefined;
  }
  if (header.getUint32(0) !== ELF_MAGIC) return undefined;
  return ELF_MACHINES[header.getUint16(18, true)] ?? "an unknown architecture";
}

/** The contents of files, one after another. Never yields more bytes than the receiver expects. */
export async function* contentsOf(
  sourceDir: string,
  files: readonly ManifestFile[],
): AsyncGenerator<Uint8Array> {
  for (const { path, size } of files) {
    const changed = () =>
      cannotDeploy(`${sourceDir}/${path}`, "it has changed during the deployment");
    const file = await Deno.open(`${sourceDir}/${path}`).catch(() => Promise.reject(changed()));
    let remaining = size;
    for await (const bytes of file.readable) {
      remaining -= bytes.length;
      if (remaining < 0) break;
      yield bytes;
    }
    if (remaining !== 0) throw changed();
  }
}

export function totalSize(files: readonly ManifestFile[]): number {
  return files.reduce((sum, { size }) => sum + size, 0);
}

/** Parses the output of sha256sum into checksums by path. */
export function parseSums(text: string): Map<string, string> {
  const lines = text.split("\n").filter((line) => /^[0-9a-f]{64} /.test(line));
  return new Map(lines.map((line) => [line.slice(66), line.slice(0, 64)]));
}

export function formatSums(sums: Iterable<readonly [path: string, sha256: string]>): string {
  return Array.from(sums, ([path, sha256]) => `${sha256}  ${path}\n`).join("");
}

export function isConf(path: string): boolean {
  return path.startsWith("conf/");
}

/** The content is the checksum of a file, or the names in a directory. */
async function readEntry(
  path: string,
): Promise<{ mode: string; size: number; content: string | string[] }> {
  const stat = await Deno.stat(path).catch(() => undefined);
  if (!stat?.isFile && !stat?.isDirectory) {
    throw cannotDeploy(path, "it is a broken link, or neither a file nor a directory");
  }
  try {
    const content = stat.isFile
      ? await sha256Of(path)
      : (await Array.fromAsync(Deno.readDir(path), ({ name }) => name)).sort();
    return { mode: (stat.mode! & 0o7777).toString(8), size: stat.size, content };
  } catch (error) {
    const isDenied = error instanceof Deno.errors.PermissionDenied;
    throw cannotDeploy(path, isDenied ? "no permission to read it" : (error as Error).message);
  }
}

const READ_BYTES = 512 * 1024;

export async function sha256Of(path: string): Promise<string> {
  const hash = createHash("sha256");
  using file = await Deno.open(path);
  // A stream allocates each of its small chunks, which takes twice as long as the checksum itself.
  const buffer = new Uint8Array(READ_BYTES);
  for (let count; (count = await file.read(buffer)) !== null;) {
    hash.update(buffer.subarray(0, count));
  }
  return hash.digest("hex");
}

function cannotDeploy(path: string, reason: string): OperationError {
  return new OperationError(`Cannot deploy ${path}: ${reason}.`);
}
