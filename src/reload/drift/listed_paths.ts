/**
 * Reads the files of `masterd.drift.paths` for the comparison between masters. Unlike `conf`, these trees belong to the
 * program: they can be large, contain links to anywhere, and lie on a file system that hangs.
 * @module
 */
import { join } from "node:path";
import { covers, MAX_PATHS, type Uncompared } from "../../api/configuration_report.ts";
import { abandonAfter } from "../../base/async/abortable.ts";
import { monotonicNow } from "../../base/clock.ts";
import { hasSecretName, isLeftOver, isPrivate, readState, stampOf } from "./named_files.ts";

export interface PathSelection {
  paths: readonly string[];
  /** Left out, with all that they contain. */
  except: readonly string[];
}

export interface PathSurvey {
  /**
   * What masters compare, by path; null if it is secret or unknown. A directory has a text only if all of its entries
   * follow, so that another master can tell a missing file from one that was not read.
   */
  texts: ReadonlyMap<string, string | null>;
  uncompared: readonly Uncompared[];
  /** Changes with each file, also with a secret one. It must not leave this process. */
  stamps: readonly string[];
  /** Set if the disk is slow, so that this is an earlier result. */
  isStale?: boolean;
}

interface Entry {
  text: string | null;
  stamp?: string;
  children?: readonly string[];
  problem?: Uncompared["reason"];
}

const NOTHING: PathSurvey = { texts: new Map(), uncompared: [], stamps: [] };
/** Less than the patience of a whole report, whose other parts must not depend on these disks. */
const PATIENCE_MS = 250;
/** Lets the next request use a result that was too late for its own. */
const VALID_MS = 1000;
const HANGING_MS = 30_000;
/** A larger directory is not listed, because all of its names could arrive at once. */
const MAX_DIRECTORY_BYTES = 1024 * 1024;

export class ListedPaths {
  readonly #hangingMs: number;
  #last: { selection: string; survey: PathSurvey; validUntil: number } | undefined;
  /** There is only one at a time, so that a disk that hangs occupies only one thread. */
  #scan: { end: Promise<void>; since: number } | undefined;
  /** The files of the last scan. One is read again only after a change. */
  #known = new Map<string, Entry>();

  constructor({ hangingMs = HANGING_MS } = {}) {
    this.#hangingMs = hangingMs;
  }

  /** Never waits for long. It reads only when somebody asks. */
  async survey(selection: PathSelection): Promise<PathSurvey> {
    if (selection.paths.length === 0) return NOTHING;
    const last = () => this.#last?.selection === JSON.stringify(selection) ? this.#last : undefined;
    const isValid = (): boolean => monotonicNow() < (last()?.validUntil ?? -Infinity);
    if (isValid()) return last()!.survey;
    const { end, since } = this.#scan ??= {
      end: this.#read(selection).finally(() => this.#scan = undefined),
      since: monotonicNow(),
    };
    await abandonAfter(() => end, { act: "Reading", timeoutMs: PATIENCE_MS }).catch(() => {});
    if (isValid()) return last()!.survey;
    const earlier = last()?.survey ?? NOTHING;
    if (monotonicNow() - since < this.#hangingMs) return { ...earlier, isStale: true };
    const uncompared = selection.paths.map((name) => ({ name, reason: "hanging" as const }));
    return { texts: new Map(), uncompared, stamps: earlier.stamps };
  }

  async #read(selection: PathSelection): Promise<void> {
    const { paths, except } = selection;
    const entries = new Map<string, Entry>();
    const uncompared: Uncompared[] = [];
    const queue = new Set(paths.filter((path) => !covers(except, path)));
    for (const path of queue) {
      const isListed = paths.includes(path);
      let entry = await this.#entryOf(path, { isListed }).catch(entryOfError);
      const children = (entry.children ?? []).map((name) => join(path, name))
        .filter((child) => !queue.has(child) && !covers(except, child) && !hasSecretName(child));
      if (queue.size + children.length > MAX_PATHS) entry = { text: null, problem: "too-large" };
      else for (const child of children) queue.add(child);
      entries.set(path, entry);
      // Within a directory, secrets and dangling links are normal.
      const { problem: reason } = entry;
      if (reason && (isListed || reason !== "secret" && reason !== "missing")) {
        uncompared.push({ name: path, reason });
      }
    }
    this.#known = entries;
    const texts = new Map(entries.entries().map(([path, { text }]) => [path, text]));
    const stamps = [...entries].map(([path, { stamp = "" }]) => path + stamp);
    this.#last = {
      selection: JSON.stringify(selection),
      survey: { texts, uncompared, stamps },
      validUntil: monotonicNow() + VALID_MS,
    };
  }

  async #entryOf(path: string, { isListed }: { isListed: boolean }): Promise<Entry> {
    const own = await Deno.lstat(path);
    const target = own.isSymlink ? await Deno.realPath(path) : path;
    const info = own.isSymlink ? await Deno.stat(target) : own;
    // Such a link can form a loop, or lead to logs and data, as in /etc/httpd.
    if (info.isDirectory && own.isSymlink && !isListed) return { text: `link to ${target}` };
    const stamp = stampOf(info);
    const secret: Entry = { text: null, stamp, problem: "secret" };
    if (isPrivate(info) || hasSecretName(path) || hasSecretName(target)) return secret;
    if (info.isDirectory) return await readDirectory(path, info);
    const known = this.#known.get(path);
    if (known?.stamp === stamp && known.text !== null) return known;
    const { checksum, isSecret } = await readState(path, { name: path, info });
    return isSecret ? secret : { text: checksum, stamp };
  }
}

async function readDirectory(path: string, { size }: Deno.FileInfo): Promise<Entry> {
  const tooLarge: Entry = { text: null, problem: "too-large" };
  if (size > MAX_DIRECTORY_BYTES) return tooLarge;
  const children: string[] = [];
  for await (const { name } of Deno.readDir(path)) {
    if (!isLeftOver(name) && children.push(name) > MAX_PATHS) return tooLarge;
  }
  return { text: "directory", children: children.sort() };
}

function entryOfError(error: unknown): Entry {
  const { NotFound, NotADirectory } = Deno.errors;
  return error instanceof NotFound || error instanceof NotADirectory
    ? { text: "missing", problem: "missing" }
    : { text: null, problem: "unreadable" };
}
