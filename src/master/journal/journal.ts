import type { JournalEvent, JournalKind } from "../../api/cluster_document.ts";
import type { JournalDocument, JournalFeed } from "../../api/events_feed.ts";
import { formatEvent } from "../../api/events_format.ts";
import { concatenate } from "../../base/bytes.ts";

interface Entry {
  number: number;
  event: JournalEvent;
  bytes: Uint8Array;
}

export type JournalDetails = Readonly<Record<string, string | number | boolean | null>>;

export interface JournalOptions {
  /** 1000 by default. */
  maxEntries?: number;
  boot?: string;
  now?: () => Date;
}

/** Limits texts that other programs wrote. */
const MAX_TEXT = 300;

/**
 * The latest events on this master since its start. When it is full, the most frequent kind of event loses its
 * oldest entry, so that the registrations of many workers do not displace the failover before them.
 */
export class Journal implements JournalFeed {
  readonly #boot: string;
  readonly #maxEntries: number;
  readonly #now: () => Date;
  readonly #counts = new Map<JournalKind, number>();
  readonly #listeners = new Set<() => void>();
  #entries: Entry[] = [];
  #last = 0;
  /** All entries encoded for streams; created when a stream needs them. */
  #text: { bytes: Uint8Array; starts: readonly number[] } | undefined;

  constructor(options: JournalOptions = {}) {
    this.#boot = options.boot ?? crypto.randomUUID().slice(0, 8);
    this.#maxEntries = options.maxEntries ?? 1000;
    this.#now = options.now ?? (() => new Date());
  }

  get last(): number {
    return this.#last;
  }

  note(kind: JournalKind, message: string, details: JournalDetails = {}): void {
    const number = this.#last += 1;
    const at = this.#now().toISOString();
    const event: JournalEvent = { at, kind, message: cut(message), ...bounded(details) };
    const bytes = formatEvent("journal", event, this.#id(number));
    this.#entries.push({ number, event, bytes });
    this.#counts.set(kind, (this.#counts.get(kind) ?? 0) + 1);
    if (this.#entries.length > this.#maxEntries) this.#dropOne();
    this.#text = undefined;
    for (const listener of [...this.#listeners]) listener();
  }

  onEntry(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  numberOf(id: string | undefined): number {
    const [, boot, digits] = /^([^.]+)\.(\d{1,15})$/.exec(id ?? "") ?? [];
    const number = Number(digits);
    return boot === this.#boot && number <= this.#last ? number : 0;
  }

  // All readers share one buffer, so that a thousand slow readers need the memory of one.
  after(number: number): Uint8Array {
    const index = this.#indexAfter(number);
    const { bytes, starts } = this.#text ??= joined(this.#entries);
    return bytes.subarray(starts[index]);
  }

  document(): JournalDocument {
    const events = this.#entries.map(({ number, event }) => ({ id: this.#id(number), ...event }));
    return { boot: this.#boot, events };
  }

  #id(number: number): string {
    return `${this.#boot}.${number}`;
  }

  #indexAfter(number: number): number {
    // Streams are nearly always at the end.
    const fromEnd = this.#entries.findLastIndex((entry) => entry.number <= number);
    return fromEnd + 1;
  }

  #dropOne(): void {
    const [most] = [...this.#counts].reduce((one, other) => other[1] > one[1] ? other : one);
    const index = this.#entries.findIndex(({ event }) => event.kind === most);
    this.#entries.splice(index, 1);
    this.#counts.set(most, this.#counts.get(most)! - 1);
  }
}

function joined(entries: readonly Entry[]): { bytes: Uint8Array; starts: readonly number[] } {
  const starts = [0];
  for (const { bytes } of entries) starts.push(starts.at(-1)! + bytes.length);
  return { bytes: concatenate(entries.map(({ bytes }) => bytes)), starts };
}

function bounded(details: JournalDetails): JournalDetails {
  return Object.fromEntries(
    Object.entries(details).map(([name, value]) =>
      [name, typeof value === "string" ? cut(value) : value] as const
    ),
  );
}

function cut(text: string): string {
  return text.length > MAX_TEXT ? `${text.slice(0, MAX_TEXT - 1)}…` : text;
}
