/**
 * The first start with a path that has no save: gathers the facts for first_rule.ts, and answers the other masters.
 *
 * The first writer of a path becomes its origin, which all later saves and exports keep. So the ID of that writer ends
 * with tags for the choice that it has carried out, and for the files that it has begun with.
 * @module
 */
import { createHmac } from "node:crypto";
import { abandonAfter } from "../../base/async/abortable.ts";
import { discard } from "../../base/bytes.ts";
import { monotonicNow } from "../../base/clock.ts";
import { asError, type Logger } from "../../base/log/logger.ts";
import { type Manifest, MAX_BYTES, shortHash } from "./archive.ts";
import type { Disk } from "./disk.ts";
import { decideFirstStart, type FirstStep, type Holder, type Inventory } from "./first_rule.ts";
import { fingerprint, type LocalFile, measure } from "./local_files.ts";
import type { LocalPath } from "./local_path.ts";
import type { FilesChoice } from "./options.ts";

/** What the memory of a master knows of the others. */
export interface FirstPeers {
  /** `host:port` of this master. */
  readonly own: string;
  readonly hasSeenLeader: boolean;
  /** An operator has let the cluster continue without its state, with the files of any former leader. */
  readonly isLossAccepted: boolean;
  /** The master of conf/masters on this host; preferably this one. */
  masterOn(host: string): string | undefined;
  askForFiles(signal: AbortSignal): Promise<Holder[]>;
}

export interface FirstFilesOptions {
  paths: readonly LocalPath[];
  choice: FilesChoice | undefined;
  disk: Disk;
  peers: FirstPeers;
  readLast: (signal: AbortSignal) => Promise<Manifest | undefined>;
  /** Anybody may read a digest, and could test a guessed content against a plain one. */
  readKey: (signal: AbortSignal) => Promise<Uint8Array>;
  /** Whether `masterd add-host` has added this host. */
  wasAdded?: (signal: AbortSignal) => Promise<boolean>;
  logger: Logger;
  stopping: AbortSignal;
}

type Local = ReadonlyMap<LocalPath, readonly LocalFile[]>;

/** Less than the pause between two attempts to lead, so that each gets a new answer. */
const FRESH_MS = 2000;
const LISTING_LIMIT_MS = 60_000;
const DIGEST_LENGTH = 16;
/** The ID of a writer is cut after 255 characters. */
const MAX_TAGS = 12;

export class FirstFiles {
  readonly #options: FirstFilesOptions;
  readonly #digests = new Map<LocalPath, { of: string; digest: string }>();
  /** The latest answer of each master that has files. Its later silence, as in a stop of the cluster, decides nothing. */
  readonly #told = new Map<string, Holder>();
  #answer: { inventory: Inventory; at: number } | undefined;
  #listing: Promise<void> | undefined;
  #hasLed = false;

  constructor(options: FirstFilesOptions) {
    this.#options = options;
  }

  /** For another master, which asks again while this is undefined. */
  answer(): Inventory | undefined {
    const answer = this.#answer;
    if (answer && monotonicNow() - answer.at < FRESH_MS) return answer.inventory;
    this.#listing ??= this.#list().finally(() => this.#listing = undefined);
  }

  /** Whether this master may lead with these files, and the tags for its writer if it does. */
  async decide(
    local: Local,
    { last, signal }: { last: Manifest | undefined; signal: AbortSignal },
  ): Promise<FirstStep & { tags: string[] }> {
    const { peers } = this.#options;
    const unsaved = new Map([...local].filter(([{ name }]) => !last?.paths.has(name)));
    const isFirst = !peers.hasSeenLeader && !this.#hasLed;
    const chosen = this.#openChoice(last, { isFirst });
    const isAccepted = peers.isLossAccepted && !last &&
      unsaved.keys().some(({ record }) => record.origin !== undefined);
    if (unsaved.size === 0 || !isFirst && !chosen || isAccepted) {
      return { kind: "lead", isChosen: false, tags: [] };
    }
    const [inventory, answers] = await Promise.all([
      this.#inventoryOf(unsaved, signal),
      peers.askForFiles(signal),
    ]);
    const names = new Set(unsaved.keys().map(({ name }) => name));
    const latest = new Map([...this.#told, ...answers.map((one) => [one.name, one] as const)]);
    for (const [name, one] of latest) {
      if (one.inventory.length > 0) this.#told.set(name, one);
      else this.#told.delete(name);
    }
    const others = [...latest.values()].map((one) => (
      { ...one, inventory: one.inventory.filter(({ name }) => names.has(name)) }
    ));
    const step = decideFirstStart({ own: { name: peers.own, inventory }, others, chosen, isFirst });
    this.#hasLed ||= step.kind === "lead";
    const tags = [
      ...step.kind === "lead" && step.isChosen ? [tagOf(this.#options.choice!)] : [],
      ...inventory.map(({ digest }) => digest),
    ];
    return { ...step, tags: tags.slice(0, MAX_TAGS) };
  }

  /**
   * Whether these originals need no operator: the cluster has begun with the same files, or with those of a chosen
   * host, or this host had them when it was added. That is recorded, so it outlasts the choice, and ends if
   * somebody changes the files.
   */
  async isSuperseded(
    path: LocalPath,
    files: readonly LocalFile[],
    { last, signal }: { last: Manifest | undefined; signal: AbortSignal },
  ): Promise<boolean> {
    const { choice, peers, wasAdded } = this.#options;
    const origin = last?.origins.get(path.name) ?? "";
    const tags = tagsOf(origin);
    if (path.record.backlog) return false;
    const [ofOrigin, ofFiles] = [shortHash(origin), shortHash(fingerprint(files))];
    const { superseded } = path.record;
    if (superseded === `${ofOrigin} ${ofFiles}`) return true;
    const isRuledOut = choice !== undefined && choice.paths.includes(path.name) &&
      tags.includes(tagOf(choice)) && peers.masterOn(choice.host) !== peers.own &&
      !superseded?.startsWith(ofOrigin);
    // Only the first files of an added host are known to be no data of the service.
    const isUntouched = superseded === undefined && path.record.origin === undefined;
    const needsNoDecision = isRuledOut || isUntouched && await wasAdded?.(signal) ||
      tags.length > 0 && tags.includes(await this.#digestOf(path, files, signal));
    if (!needsNoDecision) return false;
    path.remember({ superseded: `${ofOrigin} ${ofFiles}` });
    return true;
  }

  /** Resolves when the work in the background has ended; abort `stopping` first. */
  async ended(): Promise<void> {
    await this.#listing;
  }

  /** A path that stays empty is never saved, and must not make a cluster with saves depend on the chosen host. */
  #openChoice(
    last: Manifest | undefined,
    { isFirst }: { isFirst: boolean },
  ): { name: string; paths: string[] } | undefined {
    const { choice, peers, paths: configured } = this.#options;
    const name = choice && peers.masterOn(choice.host);
    if (choice === undefined || name === undefined) return undefined;
    const saved = choice.paths.filter((path) => last?.paths.has(path));
    const isDone = saved.some((path) =>
      !isFirst || tagsOf(last?.origins.get(path)).includes(tagOf(choice))
    );
    const paths = configured.map(({ name }) => name)
      .filter((path) => choice.paths.includes(path) && !saved.includes(path));
    return isDone || paths.length === 0 ? undefined : { name, paths };
  }

  async #list(): Promise<void> {
    const { paths, readLast, logger, stopping } = this.#options;
    const list = async (signal: AbortSignal): Promise<Inventory> => {
      const last = await readLast(signal);
      const local = new Map<LocalPath, LocalFile[]>();
      for (const path of paths) {
        if (!last?.paths.has(path.name)) local.set(path, await path.scan({ signal }));
      }
      return await this.#inventoryOf(local, signal);
    };
    const limit = { act: "Listing the files", timeoutMs: LISTING_LIMIT_MS, signal: stopping };
    const inventory = await abandonAfter(list, limit).catch((error) => {
      if (stopping.aborted) return [];
      logger.warn("cannot tell the first leader which files this host has", {
        error: asError(error),
      });
      return [];
    });
    this.#answer = { inventory, at: monotonicNow() };
  }

  async #inventoryOf(local: Local, signal: AbortSignal): Promise<Inventory> {
    const inventory: Inventory = [];
    for (const [path, files] of local) {
      const size = measure(files);
      if (size.count === 0) continue;
      const times = files.filter(({ stat }) => stat.isFile).map(({ stat }) => stat.modifiedMs ?? 0);
      const modifiedMs = Math.floor(times.reduce((one, other) => Math.max(one, other), 0));
      const digest = await this.#digestOf(path, files, signal);
      inventory.push({ name: path.name, digest, ...size, modifiedMs });
    }
    return inventory;
  }

  async #digestOf(
    path: LocalPath,
    files: readonly LocalFile[],
    signal: AbortSignal,
  ): Promise<string> {
    const { disk, readKey } = this.#options;
    const key = await readKey(signal);
    const hmac = () => createHmac("sha256", key).update(`files\0${path.name}\0`);
    const of = hmac().update(fingerprint(files)).digest("hex").slice(0, DIGEST_LENGTH);
    // Files that are too large for a save are not read, and count as different from all others.
    if (measure(files).bytes > MAX_BYTES) return of;
    const known = this.#digests.get(path);
    if (known?.of === of) return known.digest;
    const result = hmac();
    for (const { name, path, stat } of files) {
      if (stat.isSymlink) {
        result.update(`${name}\0link ${await disk.call("readLink", [path], { signal })}\0`);
      } else if (stat.isFile) {
        const content = await disk.call("read", [path], { signal });
        // Unlike the HMAC, this runs on another thread.
        const hash = await crypto.subtle.digest("SHA-256", content as Uint8Array<ArrayBuffer>);
        result.update(`${name}\0file `).update(new Uint8Array(hash));
        discard(content);
      }
    }
    const digest = result.digest("hex").slice(0, DIGEST_LENGTH);
    this.#digests.set(path, { of, digest });
    return digest;
  }
}

export function newWriter(tags: readonly string[] = []): string {
  return [crypto.randomUUID(), ...tags].join("+");
}

function tagsOf(writer = ""): string[] {
  return writer.split("+").slice(1);
}

function tagOf({ host, paths }: FilesChoice): string {
  return shortHash(JSON.stringify([host, paths]));
}
