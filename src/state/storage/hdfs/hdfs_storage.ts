import type { Logger } from "../../../base/log/logger.ts";
import { currentUser, localUser } from "../../../os/user_name.ts";
import { Cleanups, isTemporaryName, newTemporaryName } from "../unfinished_blobs.ts";
import { ignoreNotFound, isStorageError, StorageError } from "../errors.ts";
import {
  type BlobInfo,
  type Bytes,
  checkDirectoryName,
  isNameSegment,
  parseBlobName,
  type RemovalOptions,
  type Storage,
} from "../storage.ts";
import type { StorageLocation, StorageOptions } from "../options.ts";
import { DataNodes } from "./data_nodes.ts";
import { readFile } from "./file_read.ts";
import { writeFile } from "./file_write.ts";
import { Identity, PasswordIdentity } from "./identity.ts";
import { KerberosIdentity } from "./kerberos.ts";
import { findNameNodes } from "./name_node_addresses.ts";
import { type Act, NameNodes, RefusedError } from "./name_nodes.ts";
import { WebHdfs } from "./webhdfs.ts";

/**
 * Opens a directory in HDFS without sending a request.
 * @throws {StorageError} `misconfigured`
 */
export async function openHdfsStorage(
  location: StorageLocation,
  options: StorageOptions & { logger: Logger },
): Promise<HdfsStorage> {
  const { hdfs } = options;
  const bases = (await findNameNodes(location, hdfs)).map((base) =>
    new URL(base.origin + (hdfs.gatewayPath ?? ""))
  );
  const identity = await openIdentity(bases, options);
  const webHdfs = new WebHdfs(
    new NameNodes(bases, { ...options, identity }),
    new DataNodes({ ...options, identity }),
  );
  return new HdfsStorage(webHdfs, { location, identity, cleanups: new Cleanups(options) });
}

async function openIdentity(
  bases: readonly URL[],
  options: StorageOptions & { logger: Logger },
): Promise<Identity> {
  const { user, passwordFile, kerberos: login } = options.hdfs;
  if (passwordFile !== undefined) return await PasswordIdentity.open(bases, { user, passwordFile });
  if (options.hdfs.delegationTokenFile !== undefined) return new Identity(options.hdfs);
  // A user from a directory service is not in /etc/passwd, and `masterd state` may not start `id`.
  const own = user ?? await localUser() ?? await currentUser().catch(() => Deno.env.get("USER"));
  if (login !== undefined) return new KerberosIdentity(bases, { ...options, login, user: own });
  return new Identity({ user: own });
}

/**
 * Stores blobs as files in HDFS, readable only by their owner. With Hadoop 3, a written blob is on
 * the disks of the data nodes; older versions do not support SYNC_BLOCK over WebHDFS. A writer that
 * dies leaves a temporary file.
 *
 * Memory use: 8 MiB and a few chunks per write, a few chunks per read, one page per listing.
 */
export class HdfsStorage implements Storage {
  readonly url: string;
  readonly #root: string;
  readonly #webHdfs: WebHdfs;
  readonly #identity: Identity;
  readonly #cleanups: Cleanups;
  /** Names of the temporary files of running writes. */
  readonly #unfinished = new Set<string>();

  constructor(
    webHdfs: WebHdfs,
    { location, identity, cleanups }: {
      location: StorageLocation;
      identity: Identity;
      cleanups: Cleanups;
    },
  ) {
    this.url = location.url;
    this.#root = location.path === "/" ? "" : location.path;
    this.#webHdfs = webHdfs;
    this.#identity = identity;
    this.#cleanups = cleanups;
  }

  async write(name: string, content: Bytes, options: { signal: AbortSignal }): Promise<void> {
    const path = this.#pathOf(name);
    const directory = path.slice(0, path.lastIndexOf("/"));
    const names = new Set<string>();
    try {
      await writeFile(this.#webHdfs, content, {
        ...this.#act("write", name, options),
        path,
        temporaryPath: () => `${directory}/${this.#unfinishedName(names)}`,
        onLeftover: (temporary) => this.#cleanUp(name, temporary),
      });
    } finally {
      for (const unfinished of names) this.#unfinished.delete(unfinished);
    }
  }

  async *read(
    name: string,
    options: { signal: AbortSignal },
  ): AsyncGenerator<Uint8Array, void, void> {
    yield* readFile(this.#webHdfs, this.#pathOf(name), this.#act("read", name, options));
  }

  async *list(
    directory: string,
    options: { signal: AbortSignal },
  ): AsyncGenerator<BlobInfo, void, void> {
    for await (const file of this.#entries(directory, options)) {
      if (isNameSegment(file.name)) yield file;
    }
  }

  async delete(name: string, options: { signal: AbortSignal }): Promise<void> {
    parseBlobName(name);
    await this.#remove(name, options);
  }

  async removeUnfinished(directory: string, options: RemovalOptions): Promise<string[]> {
    const left: string[] = [];
    for await (const { name } of this.#entries(directory, options)) {
      if (isTemporaryName(name) && !this.#unfinished.has(name)) left.push(name);
    }
    if (left.length > 0) await options.proveLeadership?.();
    for (const name of left) await this.#remove(`${directory}/${name}`, options);
    return left;
  }

  /** Waits until the leftovers of failed writes are deleted, at most ten seconds. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#cleanups.idle();
    await this.#identity[Symbol.asyncDispose]();
  }

  /** Lists all files of a directory, including temporary ones. A missing directory is empty. */
  async *#entries(
    directory: string,
    options: { signal: AbortSignal },
  ): AsyncGenerator<BlobInfo, void, void> {
    checkDirectoryName(directory);
    try {
      yield* this.#pages(`${this.#root}/${directory}`, this.#act("list", directory, options));
    } catch (error) {
      if (!isStorageError(error, "not-found")) throw error;
    }
  }

  async *#pages(directory: string, act: Act): AsyncGenerator<BlobInfo, void, void> {
    let after: string | undefined;
    do {
      const page = await this.#webHdfs.listPage(directory, { ...act, after }).catch((error) => {
        if (isUnknownOperation(error)) return undefined;
        throw error;
      });
      if (page === undefined) return yield* await this.#webHdfs.listAll(directory, act);
      // Prevents an endless loop if a server returns the same page again.
      if (after !== undefined && page.continueAfter === after) throw withoutProgress(act, after);
      yield* page.files;
      after = page.continueAfter;
    } while (after !== undefined);
  }

  async #remove(name: string, options: { signal: AbortSignal }): Promise<void> {
    const act = this.#act("delete", name, options);
    await this.#webHdfs.delete(`${this.#root}/${name}`, act).catch(ignoreNotFound);
  }

  /** Each attempt needs a new name: late requests of an earlier one may still change its file. */
  #unfinishedName(names: Set<string>): string {
    const name = newTemporaryName();
    names.add(name);
    this.#unfinished.add(name);
    return name;
  }

  #pathOf(name: string): string {
    parseBlobName(name);
    return `${this.#root}/${name}`;
  }

  #act(verb: string, name: string, { signal }: { signal: AbortSignal }): Act {
    return { act: `${verb} ${this.url.replace(/\/$/, "")}/${name}`, signal };
  }

  #cleanUp(name: string, path: string): void {
    const act = `delete the temporary file ${path}`;
    this.#cleanups.start(name, ({ signal }) => this.#webHdfs.delete(path, { act, signal }));
  }
}

function withoutProgress({ act }: Act, after: string): StorageError {
  return new StorageError("failed", `Cannot ${act}: the server repeats the listing after ${after}`);
}

/** True if the server does not support paged listings, like Hadoop before 2.8. */
function isUnknownOperation(error: unknown): boolean {
  return error instanceof RefusedError && error.exception === "IllegalArgumentException";
}
