import type { Logger } from "../../../base/log/logger.ts";
import { Cleanups } from "../unfinished_blobs.ts";
import { ignoreNotFound } from "../errors.ts";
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
import { addressingOf } from "./addressing.ts";
import { credentialSource } from "./credentials.ts";
import { listObjects, listUploads } from "./listing.ts";
import { readObject } from "./object_reader.ts";
import { writeObject } from "./object_writer.ts";
import { S3Client } from "./s3_client.ts";

/**
 * Opens a directory of a bucket without sending a request.
 * @throws {StorageError} `misconfigured`: missing credentials or invalid address
 */
export function openS3Storage(
  location: StorageLocation,
  options: StorageOptions & { logger: Logger },
): S3Storage {
  const { s3, tls, timeoutMs, logger } = options;
  const client = new S3Client({
    addressing: addressingOf(location, s3),
    credentials: credentialSource(s3, logger),
    encryption: s3.encryption,
    tls,
    timeoutMs,
    logger,
  });
  return new S3Storage(client, { location, cleanups: new Cleanups({ timeoutMs, logger }) });
}

/**
 * Stores blobs as objects `<path>/<name>` of a bucket. Uses conditional writes to never replace an
 * object; if the server does not support them, checks before the write whether the object exists. A
 * writer that dies may leave parts of an upload, which `removeUnfinished` deletes.
 *
 * Memory use: 8 MiB and a chunk per write, 64 KiB and a chunk per read, one page per listing.
 */
export class S3Storage implements Storage {
  readonly url: string;
  readonly #prefix: string;
  readonly #client: S3Client;
  readonly #cleanups: Cleanups;
  /** Names of the blobs that are being written. */
  readonly #writing = new Set<string>();

  constructor(
    client: S3Client,
    { location, cleanups }: { location: StorageLocation; cleanups: Cleanups },
  ) {
    this.url = location.url;
    this.#prefix = location.path === "/" ? "" : `${location.path.slice(1)}/`;
    this.#client = client;
    this.#cleanups = cleanups;
  }

  /** @throws {StorageError} `misconfigured` if the file with the credentials cannot be used */
  async checkCredentials(): Promise<void> {
    await this.#client.credentials();
  }

  async write(name: string, content: Bytes, { signal }: { signal: AbortSignal }): Promise<void> {
    const key = this.#keyOf(name);
    this.#writing.add(name);
    try {
      await writeObject(this.#client, content, {
        name,
        key,
        signal,
        onLeftover: (remove) => this.#cleanups.start(name, remove),
      });
    } finally {
      this.#writing.delete(name);
    }
  }

  async *read(
    name: string,
    { signal }: { signal: AbortSignal },
  ): AsyncGenerator<Uint8Array, void, void> {
    yield* readObject(this.#client, { name, key: this.#keyOf(name), signal });
  }

  async *list(
    directory: string,
    { signal }: { signal: AbortSignal },
  ): AsyncGenerator<BlobInfo, void, void> {
    for await (const object of listObjects(this.#client, this.#listing(directory, signal))) {
      if (isNameSegment(object.name)) yield object;
    }
  }

  async delete(name: string, { signal }: { signal: AbortSignal }): Promise<void> {
    const request = { act: `delete ${name}`, method: "DELETE", key: this.#keyOf(name) };
    await this.#client.send(request, { signal }).catch(ignoreNotFound);
  }

  /** Aborts unfinished multipart uploads, and returns the names of their blobs. */
  async removeUnfinished(
    directory: string,
    { proveLeadership, signal }: RemovalOptions,
  ): Promise<string[]> {
    const left: { name: string; uploadId: string }[] = [];
    const listing = this.#listing(directory, signal);
    for await (const { name: segment, uploadId } of listUploads(this.#client, listing)) {
      const name = `${directory}/${segment}`;
      if (!this.#writing.has(name) && isNameSegment(segment)) left.push({ name, uploadId });
    }
    if (left.length > 0) await proveLeadership?.();
    for (const { name, uploadId } of left) {
      const act = `delete the parts of ${name}`;
      const request = { act, method: "DELETE", key: this.#keyOf(name), query: { uploadId } };
      await this.#client.send(request, { signal }).catch(ignoreNotFound);
    }
    return left.map(({ name }) => name);
  }

  /** Waits until the leftovers of failed writes are deleted, at most ten seconds. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#cleanups.idle();
  }

  #keyOf(name: string): string {
    parseBlobName(name);
    return `${this.#prefix}${name}`;
  }

  #listing(directory: string, signal: AbortSignal) {
    checkDirectoryName(directory);
    return { act: `list ${directory}`, prefix: `${this.#prefix}${directory}/`, signal };
  }
}
