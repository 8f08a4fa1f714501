import { abandonAfter, isTimeoutError } from "../../../base/async/abortable.ts";
import { AnySignal } from "../../../base/async/any_signal.ts";
import { StateClient } from "../../../api/client/state_client.ts";
import type { LeaderDetails, LeaderInformation } from "../../../election/leadership.ts";
import { TokenError } from "../../../api/access/token_header.ts";
import { isStateError, StateError } from "../../../state/errors.ts";
import type { StateAccess } from "./zookeeper_access.ts";
import { findToken } from "./token.ts";

const LEADER_TIMEOUT_MS = 10_000;
/** The time without progress after which a call fails. The leader responds only after the storage has the data. */
const CALL_TIMEOUT_MS = 60_000;

type Leader = LeaderInformation & { details: LeaderDetails };

export type LeaderCall<T> = (client: StateClient, options: { signal: AbortSignal }) => Promise<T>;

export interface LeaderPollOptions {
  access: Pick<StateAccess, "configuration" | "leaders">;
  signal: AbortSignal;
  /** The timeout for finding a leader. */
  leaderTimeoutMs?: number;
}

/** Calls the current leader for a command. */
export class LeaderCalls {
  readonly #options: LeaderPollOptions;
  #leaderSessionId: string | undefined;

  constructor(options: LeaderPollOptions) {
    this.#options = options;
  }

  /** The ID of the leadership that was called last. */
  get leaderSessionId(): string | undefined {
    return this.#leaderSessionId;
  }

  /**
   * Calls the leader. If it has lost leadership, it rejects the request, and the next leader is called. The signal
   * of a call also aborts if there is a new leader, because a frozen leader would not respond.
   * @throws {StateError} | {TokenError}
   */
  async call<T>(act: LeaderCall<T>, { canRepeat = (): boolean => true } = {}): Promise<T> {
    try {
      return await this.#callOnce(act);
    } catch (error) {
      if (this.#leaderSessionId === undefined || !await this.#isLeaderReplaced(error)) throw error;
      if (canRepeat()) return await this.#callOnce(act);
      const hint = "the input cannot be read again: run the command again";
      const message = `${(error as Error).message}; ${hint}`;
      throw new StateError("not-leading", message, { cause: error });
    }
  }

  async #callOnce<T>(act: LeaderCall<T>): Promise<T> {
    const { leaderSessionId, details } = await this.#leader();
    this.#leaderSessionId = leaderSessionId;
    const { token, file } = await findToken(this.#options.access.configuration, details);
    const tls = this.#options.access.configuration.http.internalTls?.client;
    const client = new StateClient(details, {
      leaderSessionId,
      token,
      tls,
      timeoutMs: CALL_TIMEOUT_MS,
    });
    try {
      return await this.#whileLeading((signal) => act(client, { signal }));
    } catch (error) {
      if (!(error instanceof TokenError)) throw error;
      throw new TokenError(`The leader rejected the token in ${file}`, { cause: error });
    }
  }

  async #whileLeading<T>(step: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const [replaced, done] = [new AbortController(), new AbortController()];
    using either = new AnySignal([this.#options.signal, replaced.signal]);
    using watched = new AnySignal([this.#options.signal, done.signal]);
    // The search only ends a call to a former leader early. Without it, the call ends by its own timeout.
    const watching = this.#find(watched.signal).then((leader) => {
      const message = `There is a new leader at ${leader.address}`;
      replaced.abort(new StateError("not-leading", message));
    }).catch(() => {});
    try {
      return await step(either.signal);
    } finally {
      done.abort();
      await watching;
    }
  }

  /** Whether the call failed because the leader had lost leadership. */
  async #isLeaderReplaced(error: unknown): Promise<boolean> {
    if (isStateError(error, "not-leading")) return true;
    // The token of a leadership becomes invalid when the leadership ends.
    if (!(error instanceof TokenError)) return false;
    for await (const leader of this.#options.access.leaders(this.#options)) {
      return leader?.leaderSessionId !== this.#leaderSessionId;
    }
    return false;
  }

  /** Finds the leader, but not the one that was called last. */
  async #leader(): Promise<Leader> {
    const { signal, leaderTimeoutMs: timeoutMs = LEADER_TIMEOUT_MS } = this.#options;
    const find = (signal: AbortSignal) => this.#find(signal);
    try {
      return await abandonAfter(find, { act: "Finding the leader", timeoutMs, signal });
    } catch (error) {
      if (!isTimeoutError(error)) throw error;
      const which = this.#leaderSessionId === undefined ? "No leader" : "No other leader";
      throw new StateError("not-leading", `${which} is known: nothing was written`);
    }
  }

  async #find(signal: AbortSignal): Promise<Leader> {
    for await (const leader of this.#options.access.leaders({ signal })) {
      if (leader === undefined || leader.leaderSessionId === this.#leaderSessionId) continue;
      const { address, details } = leader;
      if (details !== undefined) return { ...leader, details };
      throw new StateError(
        "unavailable",
        `The leader at ${address} is not masterd: it has no state`,
      );
    }
    throw signal.reason;
  }
}
