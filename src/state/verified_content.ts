import { createHash } from "node:crypto";
import { ignoreNotFound } from "./storage/errors.ts";
import type { Bytes } from "./storage/storage.ts";
import { untilAborted } from "../base/async/abortable.ts";
import { StateError } from "./errors.ts";

/** The length and checksum of a content. */
export interface Measure {
  /** In bytes. */
  length: number;
  /** 64 hexadecimal digits. */
  sha256: string;
}

/**
 * Passes on a content and verifies its length and checksum. The last chunk is held back until both
 * are verified, so that a reader never receives the full length of a damaged content.
 * @throws {StateError} `broken` instead of yielding the last chunk
 */
export async function* verified(
  content: Bytes,
  { name, expected }: { name: string; expected: Measure },
): AsyncGenerator<Uint8Array, void, void> {
  const hash = createHash("sha256");
  let length = 0;
  let held: Uint8Array | undefined;
  for await (const piece of content) {
    // An empty last chunk would release the previous one before it is verified.
    if (piece.length === 0) continue;
    hash.update(piece);
    length += piece.length;
    if (length > expected.length) break;
    if (held !== undefined) yield held;
    held = piece;
  }
  const damage = damageOf({ length, sha256: hash.digest("hex") }, expected);
  if (damage !== undefined) throw new DamagedContentError(name, damage);
  if (held !== undefined) yield held;
}

/** The difference between a content and its expected length or checksum. */
export interface Damage {
  kind: "wrong-length" | "wrong-checksum";
  /** A clause for error messages. */
  detail: string;
}

/** The content of a blob differs from what was written. */
export class DamagedContentError extends StateError {
  readonly damage: Damage;

  constructor(name: string, damage: Damage) {
    super("broken", `${name} is broken: ${damage.detail}`);
    this.damage = damage;
  }
}

function damageOf(found: Measure, expected: Measure): Damage | undefined {
  const length = (detail: string): Damage => ({ kind: "wrong-length", detail });
  if (found.length > expected.length) {
    return length(`its blob is longer than ${expected.length} bytes`);
  }
  if (found.length < expected.length) {
    return length(`its blob has ${found.length} of ${expected.length} bytes`);
  }
  if (found.sha256 === expected.sha256) return undefined;
  return { kind: "wrong-checksum", detail: "its blob has the wrong checksum" };
}

/**
 * Passes on a content, and calls `onEnd` with its length and checksum. Throws as soon as the signal
 * aborts, even if the source hangs.
 * @throws {StateError} `too-large`
 */
export async function* measured(
  content: Bytes,
  { maxBytes, onEnd, signal }: {
    maxBytes: number;
    onEnd: (measure: Measure) => void;
    signal: AbortSignal;
  },
): AsyncGenerator<Uint8Array, void, void> {
  const hash = createHash("sha256");
  let length = 0;
  for await (const piece of untilAborted(content, signal)) {
    length += piece.length;
    if (length > maxBytes) {
      throw new StateError("too-large", `The content is longer than ${maxBytes} bytes`);
    }
    hash.update(piece);
    yield piece;
  }
  onEnd({ length, sha256: hash.digest("hex") });
}

/** Reads a content to its end, and discards it. */
export async function drain(
  content: Bytes,
  onPiece: (length: number) => void = () => {},
): Promise<void> {
  for await (const piece of content) onPiece(piece.length);
}

/** Reads the first chunk and returns the whole content, or undefined if the blob does not exist. */
export async function startReading(content: Bytes): Promise<Bytes | undefined> {
  const pieces = content[Symbol.asyncIterator]();
  const first = await pieces.next().catch(ignoreNotFound);
  return first && startingWith(first, pieces);
}

async function* startingWith(
  first: IteratorResult<Uint8Array>,
  pieces: AsyncIterator<Uint8Array>,
): AsyncGenerator<Uint8Array, void, void> {
  try {
    for (let next = first; !next.done; next = await pieces.next()) yield next.value;
  } finally {
    await pieces.return?.();
  }
}
