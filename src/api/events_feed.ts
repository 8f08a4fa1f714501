import type { JournalEvent } from "./cluster_document.ts";

/** The answer of `/api/v1/journal`: all stored events, oldest first. */
export interface JournalDocument {
  /** Changes with each start of the master. */
  boot: string;
  events: readonly ({ id: string } & JournalEvent)[];
}

/** The journal as event streams read it: entries are numbered, and each is encoded only once. */
export interface JournalFeed {
  /** Number of the newest entry; 0 before the first. */
  readonly last: number;
  /** The number of the entry with this ID; 0, which is before all entries, for an ID of another journal. */
  numberOf(id: string | undefined): number;
  /** All stored entries after this number, encoded as text/event-stream. */
  after(number: number): Uint8Array;
  /** Calls the listener for each new entry; returns a function that removes it. */
  onEntry(listener: () => void): () => void;
  document(): JournalDocument;
}

/** A state of which only the newest version is sent. */
export interface StatePayload {
  version: number;
  /** Undefined while there is no current state. */
  bytes: Uint8Array | undefined;
}

/** The data that all streams send. */
export interface EventFeed {
  readonly journal: JournalFeed;
  readonly states: readonly StatePayload[];
}
