import type { Collection } from "../state/garbage_collector.ts";
import type { Entry, EntryVersion, Expectation } from "../state/entry.ts";
import { StateError } from "../state/errors.ts";
import type { EntryList } from "../state/state_reader.ts";

/** The context of a request to the state API. */
export interface StateCall {
  /** The leadership for which the request is meant; `current` means any. */
  leaderSessionId: string;
  /** Aborts when the client disconnects. */
  signal: AbortSignal;
}

type Content = AsyncIterable<Uint8Array>;

/** The functions that answer the state API; they throw a StateError if they fail. */
export interface StateCalls {
  list(call: StateCall): Promise<EntryList>;
  /** Describes an entry without reading its content. */
  describe(name: string, call: StateCall & { version?: bigint }): Promise<Entry>;
  /** If the content is corrupt, it throws instead of yielding its last piece. */
  get(
    name: string,
    call: StateCall & { version?: bigint },
  ): Promise<{ entry: Entry; content: Content }>;
  history(name: string, call: StateCall): Promise<EntryVersion[]>;
  /** Yields the entry now and after each change; undefined if it does not exist. */
  follow(name: string, call: StateCall): AsyncIterable<Entry | undefined>;
  put(
    name: string,
    content: Content,
    call: StateCall & { expect?: Expectation },
  ): Promise<{ entry: Entry; isNew: boolean }>;
  delete(name: string, call: StateCall & { expect?: Expectation }): Promise<void>;
  /** The default of `graceMs` is the configured grace period. */
  collect(call: StateCall & { graceMs?: number; isDryRun: boolean }): Promise<Collection>;
}

/** The address of the leader, for a client that called another master. */
export interface LeaderPlace {
  address: string;
  /** Null if the leader is not masterd. */
  rpcUrl: string | null;
  leaderSessionId: string;
}

/** The called master does not hold the requested leadership. */
export class NotLeadingError extends StateError {
  /** Null if no leader is known. */
  readonly leader: LeaderPlace | null;

  constructor(message: string, options: { leader: LeaderPlace | null; cause?: unknown }) {
    super("not-leading", message, options);
    this.leader = options.leader;
  }
}
