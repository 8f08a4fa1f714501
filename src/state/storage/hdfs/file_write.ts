import { backoff } from "../../../base/async/backoff.ts";
import { delay } from "../../../base/async/delay.ts";
import { StorageError } from "../errors.ts";
import type { Bytes } from "../storage.ts";
import { DataAttempts } from "./data_nodes.ts";
import { type Act, OutcomeUnknown } from "./name_nodes.ts";
import type { WebHdfs } from "./webhdfs.ts";

const MAX_RENAMES = 5;
const DELAYS = { initialMs: 100, maxMs: 2000 };

interface FileWrite extends Act {
  path: string;
  /** Returns a new name in the same directory for each attempt. */
  temporaryPath: () => string;
  /** Called with the temporary file of a failed attempt, which must be deleted. */
  onLeftover: (path: string) => void;
}

/** What is known about a rename that was not confirmed. */
interface RenameFacts {
  answer: "renamed" | "refused" | "unknown";
  /** True if the answer of this or an earlier attempt was lost. */
  wasUnknown: boolean;
  /** Length of the target file, if it exists. */
  target: number | undefined;
  /** Length of the temporary file, if it exists. */
  source: number | undefined;
  /** Length of the content. */
  length: number;
}

/**
 * Writes a temporary file and renames it. HDFS renames atomically, and never replaces an existing
 * file. The first 8 MiB of the content are kept in memory; if it is longer, a failed attempt cannot
 * be repeated.
 * @throws {StorageError} `exists` if the file exists
 */
export async function writeFile(
  webHdfs: WebHdfs,
  content: Bytes,
  write: FileWrite,
): Promise<void> {
  using repeatable = new RepeatableContent(content);
  const attempts = new DataAttempts(write);
  while (true) {
    // This also finds the active name node. One on standby would redirect the whole content to a
    // data node, which then rejects it.
    if (await webHdfs.lengthOf(write.path, write) !== undefined) throw alreadyExists(write);
    const temporary = write.temporaryPath();
    try {
      await webHdfs.create(temporary, repeatable.read(), { ...write, failed: attempts.failed });
      return await moveIntoPlace(webHdfs, temporary, { ...write, length: repeatable.length });
    } catch (error) {
      write.onLeftover(temporary);
      if (repeatable.failure) throw repeatable.failure.error;
      if (!repeatable.isRepeatable) throw error;
      await attempts.waitAfter(error);
    }
  }
}

async function moveIntoPlace(
  webHdfs: WebHdfs,
  temporary: string,
  write: FileWrite & { length: number },
): Promise<void> {
  const { path, length } = write;
  const delays = backoff(DELAYS);
  let wasUnknown = false;
  for (let count = 1;; count++) {
    const answer = await renameOnce(webHdfs, temporary, write);
    if (answer === "renamed") return;
    wasUnknown ||= answer === "unknown";
    // Check the target first. If a late rename takes effect in between, both files look missing,
    // and the next attempt finds out. In the other order, both would seem to exist.
    const target = await webHdfs.lengthOf(path, write);
    const source = await webHdfs.lengthOf(temporary, write);
    const outcome = renameOutcome({ answer, wasUnknown, target, source, length });
    if (outcome === "done") return;
    if (outcome === "exists") throw alreadyExists(write);
    if (outcome === "refused" || count === MAX_RENAMES) throw notRenamed(write, outcome);
    await delay(delays.next().value, write);
  }
}

async function renameOnce(
  webHdfs: WebHdfs,
  temporary: string,
  write: FileWrite,
): Promise<RenameFacts["answer"]> {
  try {
    return await webHdfs.rename(temporary, write.path, write) ? "renamed" : "refused";
  } catch (error) {
    if (error instanceof OutcomeUnknown) return "unknown";
    throw error;
  }
}

/** Determines the outcome of a rename that was not confirmed. */
export function renameOutcome(facts: RenameFacts): "done" | "exists" | "refused" | "unknown" {
  const { answer, wasUnknown, target, source, length } = facts;
  if (target !== undefined && source !== undefined) return "exists";
  // Nobody else uses the temporary name, so only our own rename can have removed it.
  if (target !== undefined) return wasUnknown && target === length ? "done" : "exists";
  // If both are missing, a late rename took effect between the two checks.
  return wasUnknown && (answer === "unknown" || source === undefined) ? "unknown" : "refused";
}

function alreadyExists({ act }: Act): StorageError {
  return new StorageError("exists", `Cannot ${act}: it already exists`);
}

function notRenamed({ act }: Act, outcome: "refused" | "unknown"): StorageError {
  return outcome === "refused"
    ? new StorageError("failed", `Cannot ${act}: HDFS rejected renaming the temporary file`)
    : new StorageError("unavailable", `Cannot ${act}: it is unknown whether the file was renamed`);
}

/** Number of bytes that are kept in memory, so that a failed transfer can be repeated. */
const KEPT_BYTES = 8 * 1024 * 1024;

/** A content that can be read again from the start until more than `keptBytes` were read. */
export class RepeatableContent implements Disposable {
  readonly #source: AsyncIterator<Uint8Array>;
  readonly #keptBytes: number;
  #kept: Uint8Array[] = [];
  #pending: Promise<Uint8Array | undefined> | undefined;
  #length = 0;
  #failure: { error: unknown } | undefined;

  constructor(content: Bytes, options: { keptBytes: number } = { keptBytes: KEPT_BYTES }) {
    this.#source = content[Symbol.asyncIterator]();
    this.#keptBytes = options.keptBytes;
  }

  /** Number of bytes read from the source so far. */
  get length(): number {
    return this.#length;
  }

  /** True while the content can still be read from the start. */
  get isRepeatable(): boolean {
    return this.#failure === undefined && this.#length <= this.#keptBytes;
  }

  /** The error of the source, as opposed to an error of the storage. */
  get failure(): { error: unknown } | undefined {
    return this.#failure;
  }

  /** Reads the content from the start. A reader may stop at any time, even while it waits. */
  async *read(): AsyncGenerator<Uint8Array, void, void> {
    for (let index = 0;;) {
      while (index < this.#kept.length) yield this.#kept[index++]!;
      // If an earlier reader stopped while it waited for this chunk, both readers share it.
      this.#pending ??= this.#pull().finally(() => this.#pending = undefined);
      const piece = await this.#pending;
      if (piece === undefined) return;
      if (this.#length > this.#keptBytes) yield piece;
    }
  }

  [Symbol.dispose](): void {
    this.#kept = [];
    // Not awaited: a source that hangs must not delay the cancellation.
    Promise.resolve(this.#source.return?.()).catch(() => {});
  }

  async #pull(): Promise<Uint8Array | undefined> {
    const result = await this.#source.next().catch((error) => {
      this.#failure = { error };
      throw error;
    });
    if (result.done) return undefined;
    this.#length += result.value.length;
    if (this.#length > this.#keptBytes) this.#kept = [];
    else this.#kept.push(result.value);
    return result.value;
  }
}
