const INITIAL_CAPACITY = 512;
/** A buffer that one long reply has enlarged beyond this is not kept. */
const MAX_KEPT_CAPACITY = 64 * 1024;

/** The `count` frames before offset `end` that wait for the same transaction. */
interface WaitingFrames {
  readonly requiredZxid: bigint;
  end: number;
  count: number;
  /** When their requests arrived, in milliseconds; for statistics. */
  readonly sinceMs: number;
}

/**
 * The frames to send on one connection, in order. Each is released when the newest transaction that
 * it may show is durable, so that no client ever sees a change that a crash could undo.
 */
export class SendQueue {
  #bytes = new Uint8Array(0);
  #spare = new Uint8Array(0);
  #end = 0;
  #released = 0;
  #waiting: WaitingFrames[] = [];
  #firstWaiting = 0;
  #waitingCount = 0;

  /** Number of frames that wait for their transaction. */
  get waitingCount(): number {
    return this.#waitingCount;
  }

  /** Number of bytes that may be sent now. */
  get releasedBytes(): number {
    return this.#released;
  }

  /** Number of all bytes in the queue. */
  get unsentBytes(): number {
    return this.#end;
  }

  /** Appends a frame. */
  push(
    frame: Uint8Array,
    { requiredZxid, durableZxid, sinceMs }: {
      requiredZxid: bigint;
      durableZxid: bigint;
      sinceMs: number;
    },
  ): void {
    this.#append(frame);
    if (this.#waitingCount === 0 && requiredZxid <= durableZxid) {
      this.#released = this.#end;
      return;
    }
    this.#waitingCount++;
    const last = this.#waiting.at(-1);
    // A frame that needs an older transaction than the frame before it is released together with that one.
    if (last !== undefined && requiredZxid <= last.requiredZxid && last.sinceMs === sinceMs) {
      last.end = this.#end;
      last.count++;
    } else {
      const isOlder = last !== undefined && last.requiredZxid > requiredZxid;
      this.#waiting.push({
        requiredZxid: isOlder ? last.requiredZxid : requiredZxid,
        end: this.#end,
        count: 1,
        sinceMs,
      });
    }
  }

  /** Releases the frames whose transactions are durable; `onReleased` receives their number. */
  release(durableZxid: bigint, onReleased: (count: number, sinceMs: number) => void): void {
    const waiting = this.#waiting;
    let index = this.#firstWaiting;
    for (; index < waiting.length && waiting[index]!.requiredZxid <= durableZxid; index++) {
      const { end, count, sinceMs } = waiting[index]!;
      this.#released = end;
      this.#waitingCount -= count;
      onReleased(count, sinceMs);
    }
    this.#firstWaiting = index;
    if (index === waiting.length) this.#removeReleased();
    else if (index > 1024) this.#removeReleased(index);
  }

  /** Returns the released bytes; to be given back to `recycle()` after they were sent. */
  take(): Uint8Array<ArrayBuffer> {
    const taken = this.#bytes.subarray(0, this.#released);
    const rest = this.#bytes.subarray(this.#released, this.#end);
    const shift = this.#released;
    this.#bytes = this.#spare;
    this.#spare = new Uint8Array(0);
    this.#end = this.#released = 0;
    if (rest.length > 0) this.#append(rest);
    for (let index = this.#firstWaiting; index < this.#waiting.length; index++) {
      this.#waiting[index]!.end -= shift;
    }
    return taken;
  }

  /** Takes back a buffer that `take()` has returned, to use it again. */
  recycle(taken: Uint8Array<ArrayBuffer>): void {
    const isKept = taken.buffer.byteLength <= MAX_KEPT_CAPACITY;
    if (isKept && this.#spare.length === 0) this.#spare = new Uint8Array(taken.buffer);
    // An idle connection keeps no more than the reply to a ping needs.
    if (this.#end === 0 && this.#spare.length > INITIAL_CAPACITY) {
      this.#spare = new Uint8Array(0);
    }
  }

  /** Discards all frames. */
  clear(): void {
    this.#bytes = this.#spare = new Uint8Array(0);
    this.#end = this.#released = this.#waitingCount = 0;
    this.#removeReleased();
  }

  #append(bytes: Uint8Array): void {
    const needed = this.#end + bytes.length;
    if (needed > this.#bytes.length) {
      const grown = new Uint8Array(Math.max(needed, this.#bytes.length * 2, INITIAL_CAPACITY));
      grown.set(this.#bytes.subarray(0, this.#end));
      this.#bytes = grown;
    }
    this.#bytes.set(bytes, this.#end);
    this.#end = needed;
  }

  #removeReleased(count = this.#waiting.length): void {
    if (count === this.#waiting.length) this.#waiting = [];
    else this.#waiting = this.#waiting.slice(count);
    this.#firstWaiting = 0;
  }
}
