import { dirname, join } from "node:path";
import { asObject, parseJson } from "../../base/json_document.ts";
import { asError, type Logger } from "../../base/log/logger.ts";
import { FileUpdates } from "../../os/file_updates.ts";
import { shortHash } from "./archive.ts";
import type { Disk } from "./disk.ts";

/** Calls continue when nobody waits for them any longer, so that a slow disk gets the record in the end. */
const UNLIMITED = { stallMs: Infinity };

/** How the files of a host relate to the saves. */
export interface Lineage {
  /** The ID of the save that its last leadership started with. */
  base?: string;
  /** The writer of its own saves. */
  writer?: string;
}

/** What a host remembers about a path, also across restarts. */
export interface PathRecord extends Lineage {
  /** See `PathIds`. May be absent in stored records. */
  owner?: string;
  /** Changes with an import, which must replace the files of all hosts. */
  stateId?: string;
  origin?: string;
  /** The host in the address of the master that has led with these files, and the epoch of that leadership. */
  host?: string;
  epoch?: string;
  mountPoint?: string;
  /** A hash of the fingerprint, if the command has stopped and the last save has failed. */
  atStop?: string;
  /** The ID of the last save at that time. */
  saveAtStop?: string;
  /** Present while there are unsaved changes whose loss an operator must learn of. */
  backlog?: "unsaved";
  /** Equals `epoch` while that leadership has changes that the last save lacks, and no mark in ZooKeeper protects. */
  unsavedEpoch?: string;
  /** The backup into which a restore has moved such changes, until an operator deletes it. */
  leftBehindIn?: string;
  /** Present if the files were restored during an outage, and have not been used by a stable service since. */
  restoredIn?: "outage";
  /** Hashes of an origin, and of the fingerprint of originals that need no operator; see first_files.ts. */
  superseded?: string;
  /** The latest save that the files contain; see ancestry.ts. It has a file of its own. */
  position?: string;
}

type Prefix = "path" | "position";

/** The two IDs of a path on this host. */
export interface PathIds {
  /** From the name of the host. Stored data may have only this one. */
  named: string;
  /** From the stored identity of the host, if it has one. */
  owner?: string;
}

export function pathIds(path: string, hostId: string | undefined): PathIds {
  return {
    named: shortHash(`${Deno.hostname()}:${path}`),
    owner: hostId && shortHash(`${hostId}:${path}`),
  };
}

/** The entries for `adopted` of a manifest. A stored manifest may have only the first. */
export function adoptionOf({ named, owner }: PathIds): string[] {
  return owner === undefined ? [named] : [named, `${named}:${owner}`];
}

/** The name counts only if one of the hosts has no identity. */
export function isAdopted({ named, owner }: PathIds, adopted: readonly string[] = []): boolean {
  if (owner === undefined) return adopted.includes(named);
  return adopted.some((entry) => entry.endsWith(`:${owner}`)) ||
    adopted.includes(named) && !adopted.some((entry) => entry.startsWith(`${named}:`));
}

/**
 * The file with the record of a path. It belongs to the identity of the host, but is named after its current name,
 * because a stored record may have no owner. Hosts can share the directory.
 *
 * A full or hung log disk must not prevent a failover, so changes stay in memory until they are written. A record that
 * was never read is empty, which makes the files of this host originals.
 */
export class RecordFile {
  readonly path: string;
  readonly #prefix: Prefix;
  readonly #owner: string | undefined;
  readonly #disk: Disk;
  readonly #logger: Logger;
  readonly #updates: FileUpdates;
  #stored: PathRecord | undefined;
  #unwritten: PathRecord | undefined;
  #isFailing = false;
  /** The last access was a successful write. */
  #hasJustWritten = false;

  constructor(
    directory: string,
    { prefix = "path", ids, disk, logger }: {
      prefix?: Prefix;
      ids: PathIds;
      disk: Disk;
      logger: Logger;
    },
  ) {
    this.#prefix = prefix;
    this.path = this.#fileOf(directory, ids.named);
    this.#owner = ids.owner;
    this.#disk = disk;
    this.#logger = logger;
    this.#updates = new FileUpdates(this.path);
    void this.sync();
  }

  /** The record as of the last `sync()`, with all changes. */
  get record(): PathRecord {
    return { ...this.#stored, ...this.#unwritten };
  }

  /** Takes effect immediately, and is written in the background. */
  update(changes: PathRecord): void {
    this.#unwritten = { ...this.#unwritten, ...changes };
    void this.sync();
  }

  /** Like `sync()`, but only if there are changes to write. */
  async flush(): Promise<void> {
    if (this.#unwritten !== undefined) await this.sync();
  }

  /**
   * Writes the changes, and reads those of other masters on this host, which can share a path. Never fails, and
   * does not wait for a disk that is known to hang.
   */
  async sync(): Promise<void> {
    try {
      await this.#updates.run(() => this.#readAndWrite());
      this.#isFailing = false;
    } catch (error) {
      if (this.#isFailing) return;
      this.#isFailing = true;
      this.#logger.warn("cannot record which files this host has", { error: asError(error) });
    }
  }

  async #readAndWrite(): Promise<void> {
    // Each save replaces the whole position. Only a leader does that, and a takeover reads it first.
    const isKnown = this.#prefix === "position" && this.#hasJustWritten && this.#unwritten;
    this.#hasJustWritten = false;
    const found = isKnown ? { path: this.path, record: this.#stored! } : await this.#find();
    // Adopts a record without an owner, or follows a new name, before the name changes again.
    const isAdopted = found && (found.path !== this.path || !found.record.owner && this.#owner);
    if (this.#stored === undefined && isAdopted) this.#unwritten ??= {};
    this.#stored = found?.record ?? {};
    const changes = this.#unwritten;
    if (changes === undefined) return;
    const record = { ...this.record, owner: this.#owner ?? this.#stored?.owner };
    const directory = dirname(this.path);
    if (found?.path !== this.path) {
      // The former host with this name may return with another one.
      const other = (await this.#read(this.path))?.owner;
      if (other) {
        await this.#disk.call(
          "rename",
          [this.path, this.#fileOf(directory, shortHash(other))],
          UNLIMITED,
        );
      }
      if (found) await this.#disk.call("rename", [found.path, this.path], UNLIMITED);
    }
    await this.#replace(record);
    this.#stored = record;
    this.#hasJustWritten = true;
    if (this.#unwritten === changes) this.#unwritten = undefined;
  }

  async #replace(record: PathRecord): Promise<void> {
    const draft = `${this.path}.${crypto.randomUUID()}`;
    const content = new TextEncoder().encode(JSON.stringify(record));
    // A power loss must neither hide a loss of changes, nor bring back one that a save has averted.
    const isDurable = [record, this.#stored].some((one) => one?.unsavedEpoch ?? one?.leftBehindIn);
    await this.#disk.call("replace", [this.path, { content, draft, isDurable }], UNLIMITED);
  }

  async #find(): Promise<{ path: string; record: PathRecord } | undefined> {
    const record = await this.#read(this.path);
    const named = record && { path: this.path, record };
    if (this.#owner === undefined || record?.owner === this.#owner) return named;
    const directory = dirname(this.path);
    const names = await this.#disk.call("list", [directory], UNLIMITED).catch(() => []);
    for (
      const name of names.filter((name) => /^(\w+)-\w+\.json$/.exec(name)?.[1] === this.#prefix)
    ) {
      const path = join(directory, name);
      const record = await this.#read(path);
      if (record?.owner === this.#owner) return { path, record };
    }
    return record?.owner === undefined ? named : undefined;
  }

  async #read(path: string): Promise<PathRecord | undefined> {
    try {
      const content = await this.#disk.call("read", [path], UNLIMITED);
      const fields = Object.entries(asObject(parseJson(content)) ?? {});
      return Object.fromEntries(fields.filter(([, value]) => typeof value === "string"));
    } catch {
      return undefined;
    }
  }

  #fileOf(directory: string, id: string): string {
    return join(directory, `${this.#prefix}-${id}.json`);
  }
}
