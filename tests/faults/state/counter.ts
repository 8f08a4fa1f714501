import { delay } from "../../../src/base/async/delay.ts";
import { describeError } from "../../../src/base/log/logger.ts";
import { exchange } from "../../../src/net/http/client/client.ts";
import type { LeaderEndpoint, LeaderSearch } from "./leader_search.ts";
import { readWriteAnswer } from "./state_call.ts";

const RESPONSE_TIMEOUT_MS = 1000;
const PAUSE_MS = 10;

export interface CounterOptions {
  leaders: LeaderSearch;
  token: string;
  rest: AbortSignal;
  signal: AbortSignal;
}

/** An entry that several clients increment with conditional writes: no increment may be lost. */
export class Counter {
  readonly name: string;
  readonly violations: string[] = [];
  readonly #acknowledged = new Map<number, bigint>();
  #unknownCount = 0;

  constructor(name: string) {
    this.name = name;
  }

  /** Increments the entry until `rest` aborts. */
  async run({ leaders, token, rest, signal }: CounterOptions): Promise<void> {
    while (!rest.aborted && !signal.aborted) {
      const leader = await leaders.newest({ signal: rest }).catch(() => undefined);
      if (leader === undefined) return;
      const isDone = await this.#raise(leader, token, signal);
      if (!isDone) await delay(PAUSE_MS, { signal: rest }).catch(() => {});
    }
  }

  /** Checks the value of the entry after all clients have stopped; 0 if there is none. */
  observed(value: number): void {
    const newest = Math.max(0, ...this.#acknowledged.keys());
    const count = this.#acknowledged.size;
    const most = count + this.#unknownCount;
    this.require(value >= newest, `it holds ${value}, and ${newest} was acknowledged`);
    this.require(value >= count, `it holds ${value} after ${count} steps`);
    this.require(value <= most, `it holds ${value} after ${most} steps at most`);
  }

  require(holds: boolean, violation: string): void {
    if (!holds) this.violations.push(`${this.name}: ${violation}`);
  }

  async #raise(leader: LeaderEndpoint, token: string, signal: AbortSignal): Promise<boolean> {
    const found = await this.#read(leader, token, signal).catch(() => undefined);
    if (found === undefined) return false;
    const value = found.value + 1;
    // Counted in advance, because a write without a response may still take effect.
    this.#unknownCount += 1;
    try {
      const answer = await this.#request("PUT", leader, { token, signal, value, tag: found.tag });
      const result = readWriteAnswer(answer.status, answer.text);
      if (result.kind !== "unknown") this.#unknownCount -= 1;
      if (result.kind !== "written") return false;
      this.require(
        !this.#acknowledged.has(value),
        `two clients were told that they set it to ${value}`,
      );
      this.#acknowledged.set(value, result.acknowledgement.version);
      return true;
    } catch (error) {
      // An unreachable leader is expected; an invalid answer is an error.
      const isAnswer = describeError(error).startsWith("The leader answered");
      this.require(!isAnswer, describeError(error));
      return false;
    }
  }

  async #read(
    leader: LeaderEndpoint,
    token: string,
    signal: AbortSignal,
  ): Promise<{ value: number; tag: string | null } | undefined> {
    const { status, text, tag } = await this.#request("GET", leader, { token, signal });
    if (status === 404) return { value: 0, tag: null };
    return status === 200 ? { value: Number(text), tag } : undefined;
  }

  async #request(
    method: "GET" | "PUT",
    { url }: LeaderEndpoint,
    { token, signal, value, tag }: {
      token: string;
      signal: AbortSignal;
      value?: number;
      tag?: string | null;
    },
  ): Promise<{ status: number; text: string; tag: string | null }> {
    const condition: Record<string, string> = tag === null
      ? { "if-none-match": "*" }
      : tag === undefined
      ? {}
      : { "if-match": tag };
    const answer = await exchange({
      method,
      url: new URL(`${url}/${this.name}`),
      headers: { authorization: `Bearer ${token}`, ...condition },
      body: value === undefined ? undefined : new TextEncoder().encode(String(value)),
      timeoutMs: RESPONSE_TIMEOUT_MS,
      signal,
    });
    return { status: answer.status, text: await answer.text(), tag: answer.headers.get("etag") };
  }
}
