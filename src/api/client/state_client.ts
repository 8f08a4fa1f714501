import { encodeJson } from "../../base/json_document.ts";
import type { LeaderAddress } from "../../election/leadership.ts";
import { rpcOrigin } from "./call.ts";
import type { TlsClientSettings } from "../../net/tls/connect.ts";
import type { Collection } from "../../state/garbage_collector.ts";
import type { Entry, Expectation } from "../../state/entry.ts";
import { StateError } from "../../state/errors.ts";
import { exchange, ExchangeError, type HttpRequest } from "../../net/http/client/client.ts";
import type { Bytes } from "../../state/storage/storage.ts";
import {
  type Answer,
  decodeCollection,
  decodeEntry,
  parseAnswer,
  responseError,
} from "./state_answer.ts";
import { Upload } from "../../state/upload.ts";

export interface StateClientOptions {
  leaderSessionId: string;
  token: string;
  tls?: TlsClientSettings;
  /** Maximum time without any data sent or received. */
  timeoutMs: number;
}

/** Content up to this length is sent without waiting for `100 Continue`, which would take longer. */
const SMALL_BYTES = 64 * 1024;
// Enough for the names of many deleted blobs, about 100 bytes each.
const MAX_ANSWER_BYTES = 64 * 1024 * 1024;

/**
 * Changes the state during one leadership; a leader with another leadership refuses the calls. Every method
 * throws a StateError or a TokenError. The kind is `unknown-outcome` unless it is certain that nothing was
 * changed. Content is streamed, not kept in memory.
 */
export class StateClient {
  readonly #base: string;
  readonly #options: StateClientOptions;

  constructor(leader: Pick<LeaderAddress, "host" | "rpcPort">, options: StateClientOptions) {
    const id = encodeURIComponent(options.leaderSessionId);
    this.#base = `${rpcOrigin(leader, options.tls)}/rpc/v1/leaderships/${id}/state`;
    this.#options = options;
  }

  /** Writes an entry; `length` is the length of the content, if known. */
  async put(
    name: string,
    content: Bytes,
    options: { length?: number; expect?: Expectation; signal: AbortSignal },
  ): Promise<{ entry: Entry; isNew: boolean }> {
    const { length, expect, signal } = options;
    const upload = new Upload(content);
    const headers = {
      ...conditionHeaders(expect),
      // The leader can refuse the request before the content is sent.
      ...(length === undefined || length > SMALL_BYTES ? { expect: "100-continue" } : {}),
      ...(length === undefined ? {} : { "content-length": String(length) }),
    };
    const request = { method: "PUT", headers, body: upload.pieces(), signal };
    const answer = await this.#change(`/${name}`, request, upload);
    return { entry: decodeEntry(answer), isNew: answer.status === 201 };
  }

  /** Deletes an entry with all its versions. */
  async delete(
    name: string,
    { expect, signal }: { expect?: Expectation; signal: AbortSignal },
  ): Promise<void> {
    await this.#change(`/${name}`, { method: "DELETE", headers: conditionHeaders(expect), signal });
  }

  /** Deletes blobs without a pointer; the default of `graceMs` is the leader's configured grace period. */
  async collect(
    options: { graceMs?: number; isDryRun: boolean; signal: AbortSignal },
  ): Promise<Collection> {
    const { graceMs, isDryRun: dryRun, signal } = options;
    const body = encodeJson({ collect: { graceMs, dryRun } });
    const headers = { "content-type": "application/json" };
    return decodeCollection(await this.#change("", { method: "POST", headers, body, signal }));
  }

  async #change(
    path: string,
    request: Pick<HttpRequest, "method" | "headers" | "body" | "signal">,
    upload?: Upload,
  ): Promise<Answer> {
    const { status, text } = await this.#send(path, request, upload);
    const answer = parseAnswer(status, text);
    if (status >= 200 && status < 300) return answer;
    throw responseError(answer, this.#base);
  }

  async #send(
    path: string,
    request: Pick<HttpRequest, "method" | "headers" | "body" | "signal">,
    upload: Upload | undefined,
  ): Promise<{ status: number; text: string }> {
    const { token, tls, timeoutMs } = this.#options;
    const headers = { ...request.headers, authorization: `Bearer ${token}` };
    const url = new URL(`${this.#base}${path}`);
    try {
      const answer = await exchange({ ...request, url, headers, tls, timeoutMs });
      return { status: answer.status, text: await answer.text(MAX_ANSWER_BYTES) };
    } catch (error) {
      if (upload?.failure !== undefined) throw upload.failure.error;
      const wasSent = !(error instanceof ExchangeError) || error.wasSent;
      if (wasSent && (upload?.isComplete ?? true)) {
        const message = `The response of the leader was lost: ${(error as Error).message}`;
        throw new StateError("unknown-outcome", message, { cause: error });
      }
      request.signal.throwIfAborted();
      const message = `${(error as Error).message}: nothing was written`;
      throw new StateError("unavailable", message, { cause: error });
    }
  }
}

function conditionHeaders(expect: Expectation | undefined): Record<string, string> {
  switch (expect) {
    case undefined:
      return {};
    case "absent":
      return { "if-none-match": "*" };
    case "present":
      return { "if-match": "*" };
    default:
      return { "if-match": `"${expect.version}"` };
  }
}
