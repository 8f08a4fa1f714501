import type { RandomSource } from "../../support/random_source.ts";

/** A change of a file's content. */
export type Edit =
  | { readonly kind: "write"; readonly at: number; readonly bytes: Uint8Array }
  | { readonly kind: "resize"; readonly length: number };

const SECTOR_BYTES = 512;

/**
 * A file after a power failure: flushed data is complete, and any part of later changes may be
 * missing.
 */
export class UnflushedFile {
  #durable: Uint8Array;
  #content: Uint8Array;
  #unflushed: readonly Edit[] = [];

  /** `content` is the data in the system's cache, if it differs from the durable data. */
  constructor(durable: Uint8Array = new Uint8Array(0), content: Uint8Array = durable) {
    this.#durable = this.#content = durable;
    if (content === durable) return;
    this.edit({ kind: "resize", length: content.length });
    this.edit({ kind: "write", at: 0, bytes: content });
  }

  get content(): Uint8Array {
    return this.#content;
  }

  edit(edit: Edit): void {
    this.#content = edited(this.#content, edit);
    this.#unflushed = [...this.#unflushed, edit];
  }

  /** Starts a flush; the returned function ends it, and makes all earlier changes durable. */
  flush(): () => void {
    const content = this.#content;
    const count = this.#unflushed.length;
    return () => {
      this.#durable = content;
      this.#unflushed = this.#unflushed.slice(count);
    };
  }

  /**
   * Returns a possible content after a power failure: each sector is old or new, in any
   * combination.
   */
  afterPowerLoss(random: RandomSource): Uint8Array {
    const isOrderly = random.below(2) === 0;
    const kept = random.below(this.#unflushed.length + 1);
    const edits = isOrderly
      ? this.#unflushed.slice(0, kept)
      : this.#unflushed.flatMap(sectors).filter(() => random.below(2) === 0);
    return edits.reduce(edited, this.#durable);
  }
}

function edited(content: Uint8Array, edit: Edit): Uint8Array {
  const end = edit.kind === "resize" ? edit.length : edit.at + edit.bytes.length;
  const length = edit.kind === "resize" ? end : Math.max(content.length, end);
  const after = new Uint8Array(length);
  after.set(content.subarray(0, length));
  if (edit.kind === "write") after.set(edit.bytes, edit.at);
  return after;
}

function sectors(edit: Edit): Edit[] {
  if (edit.kind === "resize") return [edit];
  const parts: Edit[] = [];
  const { at: from, bytes } = edit;
  for (let at = from; at < from + bytes.length;) {
    const end = Math.min(at - at % SECTOR_BYTES + SECTOR_BYTES, from + bytes.length);
    parts.push({ kind: "write", at, bytes: bytes.subarray(at - from, end - from) });
    at = end;
  }
  return parts;
}
