import {
  exchange,
  type HttpAnswer,
  type HttpRequest,
} from "../../../src/net/http/client/client.ts";
import type { Visit } from "../raw_server.ts";

export const HEAD_END = "\r\n\r\n";
/** A limit that no test reaches. */
export const FOREVER = 1e9;
export const { signal } = new AbortController();

/** Sends a request, by default a GET with a timeout of ten seconds without progress. */
export function ask(url: URL, request: Partial<HttpRequest> = {}): Promise<HttpAnswer> {
  return exchange({ method: "GET", url, timeoutMs: 10_000, signal, ...request });
}

/** Returns this many chunks of letters. */
export async function* letters(count: number, size: number): AsyncGenerator<Uint8Array> {
  for (let i = 0; i < count; i++) {
    await Promise.resolve();
    yield new Uint8Array(size).fill(97 + (i % 26));
  }
}

/** A handler that answers every request with the same text. */
export function answering(answer: string): (visit: Visit) => Promise<void> {
  return async (visit) => {
    await visit.readUntil(HEAD_END);
    await visit.say(answer);
  };
}
