import { ignoreNotFound, isStorageError, StorageError } from "../errors.ts";
import type { HttpAnswer } from "../../../net/http/client/client.ts";
import { withRetries } from "../retry.ts";
import type { ObjectOptions, S3Client, S3Request } from "./s3_client.ts";
import { S3Error } from "./s3_error.ts";
import { StorageExchangeError } from "../http.ts";

const MARK_HEADER = "x-amz-meta-masterd-write";

/**
 * Creates an object with a single request, unless the key exists. The object has a random mark in
 * its metadata, which identifies it if the answer to the request was lost.
 */
export class NewObject {
  /** Description for error messages. */
  readonly act: string;
  readonly key: string;
  readonly #client: S3Client;
  readonly #signal: AbortSignal;
  readonly #mark = crypto.randomUUID();
  #mayExist = false;

  constructor(client: S3Client, { name, key, signal }: ObjectOptions) {
    this.act = `write ${name}`;
    this.key = key;
    this.#client = client;
    this.#signal = signal;
  }

  /** Headers that store the mark in the object's metadata. */
  get markHeaders(): Record<string, string> {
    return { [MARK_HEADER]: this.#mark };
  }

  /** True if a failed request may have created the object. */
  get mayExist(): boolean {
    return this.#mayExist;
  }

  /**
   * Sends the request that creates the object, and retries until its outcome is known. An error of
   * `checkAnswer` counts as a failure of the request.
   * @throws {StorageError} `exists` if another object has this key
   */
  async create(
    request: S3Request,
    checkAnswer: (answer: HttpAnswer) => void | Promise<void>,
  ): Promise<void> {
    await withRetries(async () => {
      try {
        await checkAnswer(await this.#sendIfNew(request));
      } catch (error) {
        if (this.#mayExist && isRefused(error) && await this.#isOurs(this.#signal)) return;
        this.#mayExist ||= hasUnknownOutcome(error);
        throw isStorageError(error, "exists") ? this.#alreadyExists(error) : error;
      }
    }, this.#client.retries({ signal: this.#signal }));
    this.#mayExist = false;
  }

  /** Deletes the object if it exists and has our mark. */
  async remove({ signal }: { signal: AbortSignal }): Promise<void> {
    if (!await this.#isOurs(signal)) return;
    await this.#client.send({ act: this.act, method: "DELETE", key: this.key }, { signal });
  }

  async #sendIfNew(request: S3Request): Promise<HttpAnswer> {
    const options = { signal: this.#signal };
    if (this.#client.supportsConditions) {
      const headers = { ...request.headers, "if-none-match": "*" };
      try {
        return await this.#client.sendOnce({ ...request, headers }, options);
      } catch (error) {
        if (!(error instanceof S3Error) || error.status !== 501) throw error;
        this.#client.disableConditions();
      }
    }
    // This check and the request are not atomic, but nobody else uses the same random blob name.
    if (await this.#readMark(this.#signal) !== undefined) throw this.#alreadyExists();
    return await this.#client.sendOnce(request, options);
  }

  async #isOurs(signal: AbortSignal): Promise<boolean> {
    return await this.#readMark(signal) === this.#mark;
  }

  /** Returns the object's mark: empty if it has none, undefined if there is no object. */
  async #readMark(signal: AbortSignal): Promise<string | undefined> {
    const request = { act: this.act, method: "HEAD", key: this.key };
    const headers = await this.#client.send(request, { signal }).catch(ignoreNotFound);
    return headers && (headers.get(MARK_HEADER) ?? "");
  }

  #alreadyExists(cause?: unknown): StorageError {
    return new StorageError("exists", `Cannot ${this.act}: it already exists`, { cause });
  }
}

// A retry fails with one of these errors if an earlier attempt created the object.
function isRefused(error: unknown): boolean {
  return isStorageError(error, "exists", "not-found") ||
    error instanceof S3Error && error.status === 409;
}

/** True if the request may have taken effect. */
function hasUnknownOutcome(error: unknown): boolean {
  if (!(error instanceof StorageError)) return true;
  if (error instanceof StorageExchangeError && !error.wasSent) return false;
  return isStorageError(error, "unavailable", "timeout");
}
