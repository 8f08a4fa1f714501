import { type LeaderAddress, leaderAddress } from "../../election/leadership.ts";
import type { TlsClientSettings } from "../../net/tls/connect.ts";
import { ProtocolError } from "../../net/http/client/answer.ts";
import { exchange, ExchangeError, type HttpRequest } from "../../net/http/client/client.ts";
import { credentialHeaders } from "../access/token_header.ts";

const MAX_ANSWER_BYTES = 1024 * 1024;
/** Callers set their own timeout with the signal. */
const NO_TIMEOUT_MS = 2 ** 31 - 1;

/** How a request reaches a master. */
export interface Transport extends Pick<HttpRequest, "tls" | "address"> {
  /** The Authorization header for a reverse proxy. */
  proxyLogin?: string;
}

/** The start of the URLs of a master's RPC port. */
export function rpcOrigin(
  { host, rpcPort }: Pick<LeaderAddress, "host" | "rpcPort">,
  tls?: TlsClientSettings,
): string {
  return leaderAddress({ scheme: tls && "https", host, webuiPort: rpcPort });
}

export interface CallOptions extends Transport {
  method: "GET" | "POST" | "PUT" | "PATCH" | "DELETE";
  /** Sent as JSON. */
  body?: unknown;
  /** Authenticates the caller. */
  token?: string;
  /** Maximum length of the answer; 1 MiB by default. */
  maxBytes?: number;
  signal: AbortSignal;
}

export interface Answer {
  status: number;
  /** The parsed JSON body; undefined if it is truncated or not JSON. */
  body: unknown;
}

/** Sends a JSON request to another node of the cluster. */
export async function call(url: string, options: CallOptions): Promise<Answer> {
  const { method, body, tls, address, maxBytes = MAX_ANSWER_BYTES, signal } = options;
  try {
    const answer = await exchange({
      method,
      url: new URL(url),
      headers: {
        "accept": "application/json",
        "content-type": "application/json",
        ...credentialHeaders(options),
      },
      tls,
      address,
      body: body === undefined ? undefined : new TextEncoder().encode(JSON.stringify(body)),
      timeoutMs: NO_TIMEOUT_MS,
      signal,
    });
    return { status: answer.status, body: await readJson(answer.body, maxBytes) };
  } catch (error) {
    // Callers name the request in their own messages.
    if (!(error instanceof ExchangeError)) throw error;
    throw error.wasSent ? withTlsHint(error.cause, tls) : error.cause;
  }
}

/** A master that refuses a client for its TLS settings just closes the connection. */
function withTlsHint(error: unknown, tls: Transport["tls"]): unknown {
  if (!(error instanceof Error)) return error;
  if (
    /without an answer|reset|broken pipe|EPIPE|connection closed|close_notify/i.test(error.message)
  ) {
    const hint = tls === undefined
      ? "whether it expects TLS (security.ssl.*)"
      : "its log for a refused client certificate";
    error.message = `${
      error.message.replace(/ \(os error.*/, "")
    }; if the master runs, check ${hint}`;
  }
  return error;
}

async function readJson(body: AsyncIterable<Uint8Array>, maxBytes: number): Promise<unknown> {
  const decoder = new TextDecoder();
  let text = "";
  let length = 0;
  try {
    for await (const piece of body) {
      length += piece.length;
      if (length > maxBytes) throw new Error(`The answer is longer than ${maxBytes} bytes`);
      text += decoder.decode(piece, { stream: true });
    }
    return JSON.parse(text + decoder.decode());
  } catch (error) {
    const isTruncated = error instanceof ExchangeError && error.cause instanceof ProtocolError;
    if (isTruncated || error instanceof SyntaxError) return undefined;
    throw error;
  }
}
