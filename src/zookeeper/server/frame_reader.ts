import { ProtocolError } from "../wire/jute_reader.ts";

const LENGTH_BYTES = 4;
const MIN_CAPACITY = 1024;
/** The buffer grows up to this size when a read fills it, and beyond only for a long frame. */
const MAX_READ_CAPACITY = 64 * 1024;

/**
 * Splits the stream of one client into frames (int32 length, payload). Unlike the client's
 * FrameSplitter, its buffer starts small and shrinks again, because a server has thousands of them.
 */
export class FrameReader {
  readonly #limitBytes: number;
  #bytes = new Uint8Array(MIN_CAPACITY);
  #view = new DataView(this.#bytes.buffer);
  #start = 0;
  #end = 0;
  #lastRead = 0;

  constructor(limitBytes: number) {
    this.#limitBytes = limitBytes;
  }

  /** The free part of the buffer, to receive into; never empty. */
  space(): Uint8Array<ArrayBuffer> {
    if (this.#start === this.#end) this.#resizeEmpty();
    else if (this.#end === this.#bytes.length) this.#makeRoom();
    return this.#bytes.subarray(this.#end);
  }

  received(count: number): void {
    this.#lastRead = count;
    this.#end += count;
  }

  /** Number of bytes that were received, but not handled. */
  get unhandledBytes(): number {
    return this.#end - this.#start;
  }

  /** The next four bytes; undefined until they were received. */
  peek(): Uint8Array | undefined {
    if (this.#end - this.#start < LENGTH_BYTES) return undefined;
    return this.#bytes.subarray(this.#start, this.#start + LENGTH_BYTES);
  }

  /**
   * The payload of the next frame; undefined until it was received completely. It is valid until
   * the next `space()`.
   * @throws {ProtocolError} if the length is negative or exceeds the limit.
   */
  next(): Uint8Array | undefined {
    const available = this.#end - this.#start;
    if (available < LENGTH_BYTES) return undefined;
    const length = this.#view.getInt32(this.#start);
    if (length < 0 || length > this.#limitBytes) {
      throw new ProtocolError(
        `Cannot read frame: it has ${length} bytes, the limit is ${this.#limitBytes}`,
      );
    }
    if (available < LENGTH_BYTES + length) return undefined;
    const at = this.#start + LENGTH_BYTES;
    this.#start = at + length;
    return this.#bytes.subarray(at, at + length);
  }

  /** Discards all received bytes. */
  skip(): void {
    this.#start = this.#end;
  }

  /**
   * The buffer is empty: enlarges it if the last read filled it, or shrinks it if little was read.
   */
  #resizeEmpty(): void {
    const capacity = this.#bytes.length;
    const wasFilled = this.#end === capacity;
    this.#start = this.#end = 0;
    if (wasFilled && capacity < MAX_READ_CAPACITY) this.#replace(capacity * 4);
    else if (this.#lastRead < capacity / 8 && capacity > MIN_CAPACITY) {
      this.#replace(Math.max(capacity / 4, MIN_CAPACITY));
    }
  }

  // Grows with the received bytes, not with the announced length: an announced megabyte costs
  // nothing.
  #makeRoom(): void {
    const kept = this.#bytes.subarray(this.#start, this.#end);
    if (kept.length > this.#bytes.length / 2) this.#replace(this.#bytes.length * 2);
    this.#bytes.set(kept);
    this.#end = kept.length;
    this.#start = 0;
  }

  #replace(capacity: number): void {
    this.#bytes = new Uint8Array(capacity);
    this.#view = new DataView(this.#bytes.buffer);
  }
}
