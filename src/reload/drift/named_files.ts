import { readdir } from "node:fs/promises";
import { join, relative, resolve } from "node:path";
import { sha256 } from "../../base/checksum.ts";
import { covers } from "../../api/configuration_report.ts";
import type { ConfigurationSource } from "../../config/sources.ts";
import { fileVersion } from "../../os/files.ts";
import { isOcfFile, ocfFilesOf, ocfLines } from "../../supervisor/units/ocf/files.ts";

/** A file or directory in `conf` at one moment. */
export interface FileState {
  /** Changes with the content. It never leaves this process. */
  readonly checksum: string;
  /** Secret files are not compared between masters: each host may have its own. */
  readonly isSecret?: boolean;
  /** What masters compare instead of `checksum`, because it covers no password. */
  readonly openChecksum?: string;
  readonly children?: readonly string[];
}

type Directories = Pick<ConfigurationSource, "confDir" | "homeDir">;

export const MAIN_FILES = ["flink-conf.yaml", "config.yaml"];
const MAX_FILES = 100;
/** Files are read on the thread of the daemon. Larger ones are compared by size. */
const MAX_BYTES = 256 * 1024;
const MISSING: FileState = { checksum: "missing" };
/** Whole words in the name of a file or an option, so that valkey.conf and keycloak.conf are compared. */
const SECRET_WORD =
  /(?<![a-z])([a-z]*(passw(or)?d|secret|token|credential)|(pg)?pass(phrase)?|pwd|psk|(api|auth|priv)?key(tab|store)?)(s|file)?(?![a-z])/i;
const SECRET_FILE = /\.(env|pem|crt|p12|pfx|jks)$|netrc$|^conf\/fence\//i;

/** The paths in `conf` among arguments, also within options and shell commands, and the files of OCF resources. */
export function pathsInConf(words: readonly string[], { confDir, homeDir }: Directories): string[] {
  const parts = words.flatMap((word) =>
    word.replaceAll(`${confDir}/`, "$MASTERD_CONF_DIR/").split(/[\s'"=,;:@()<>|&]+/)
  );
  return parts.filter((_, index) => !isSecretOption(parts[index - 1] ?? ""))
    .concat(ocfFilesOf(words).map((file) => join(confDir, file)))
    .map((part) => part.replace(/^\$\{?(MASTERD|FLINK)_CONF_DIR\}?/, () => confDir))
    .map((part) => part.replace(/^\$\{?(PWD|MASTERD_HOME)\}?/, "."))
    // Their names are published, so no other argument may pass for one.
    .filter((part) => part.includes("/"))
    .map((part) => resolve(homeDir, part))
    .filter((path) => path.startsWith(`${confDir}/`))
    .filter((path) => !MAIN_FILES.includes(relative(confDir, path)));
}

/** Whether an option announces a file with a secret, as `--password-file` does. */
function isSecretOption(word: string): boolean {
  return word.startsWith("-") && SECRET_WORD.test(word);
}

/** Differs after each change or replacement of a file, also of its permissions. */
export function stampOf(info: Deno.FileInfo): string {
  return [fileVersion(info), info.mode, info.uid, info.gid].join();
}

export function hasSecretName(name: string): boolean {
  return SECRET_WORD.test(name) || SECRET_FILE.test(name);
}

/** What not all users may read counts as a secret. */
export function isPrivate({ mode }: Deno.FileInfo): boolean {
  return (mode! & 0o004) === 0;
}

/** Editors leave hidden files and backups. */
export function isLeftOver(name: string): boolean {
  return /^\.|~$/.test(name);
}

/** Reads files in `conf`, each only after a change. */
export class NamedFiles {
  readonly #confDir: string;
  readonly #known = new Map<string, { stamp: string; state: FileState }>();

  constructor(confDir: string) {
    this.#confDir = confDir;
  }

  /** By names such as `conf/app.ini`, with the content of directories. Leaves out what this user cannot read. */
  async read(
    paths: readonly string[],
    { except }: { except: readonly string[] },
  ): Promise<Map<string, FileState>> {
    if (this.#known.size > 2 * MAX_FILES) this.#known.clear();
    const states = new Map<string, FileState>();
    const queue = new Set(paths);
    for (const path of queue.values().filter((path) => !covers(except, path)).take(MAX_FILES)) {
      const name = join("conf", relative(this.#confDir, path));
      const state = await this.#stateOf(path, name).catch((error) =>
        error instanceof Deno.errors.NotFound ? MISSING : undefined
      );
      if (state !== undefined) states.set(name, state);
      for (const child of state?.children ?? []) queue.add(join(path, child));
    }
    return states;
  }

  async #stateOf(path: string, name: string): Promise<FileState> {
    const info = await Deno.stat(path);
    const [stamp, known] = [stampOf(info), this.#known.get(path)];
    if (known?.stamp === stamp) return known.state;
    const state = await readState(path, { name, info });
    this.#known.set(path, { stamp, state });
    return state;
  }
}

export async function readState(
  path: string,
  { name, info }: { name: string; info: Deno.FileInfo },
): Promise<FileState> {
  if (info.isDirectory) {
    const children = (await readdir(path)).filter((child) => !isLeftOver(child)).sort();
    const checksum = children.join("/");
    return isPrivate(info) ? { checksum, isSecret: true } : { checksum, children };
  }
  const isRead = info.isFile && info.size <= MAX_BYTES;
  const text = isRead
    ? new TextDecoder("latin1").decode(await Deno.readFile(path))
    : `${info.size}`;
  const checksum = sha256(text);
  if (isRead && isOcfFile(name)) {
    const { secret, open } = ocfLines(text);
    // The secret of such a file has an unusual name.
    const isSecret = isPrivate(info) && secret.length === 0 || text.includes("PRIVATE KEY-----");
    return { checksum, isSecret, openChecksum: sha256(open.join("\n")) };
  }
  return {
    checksum,
    isSecret: isPrivate(info) || hasSecretName(name) || text.includes("PRIVATE KEY-----"),
  };
}
