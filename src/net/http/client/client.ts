import { type AnswerHead, hasNoBody, type Pieces, readAnswerHead, readBody } from "./answer.ts";
import { type Connection, openConnection } from "./connection.ts";
import { ProgressWatch } from "./progress_watch.ts";
import { encodeHead, type HttpRequest, sendBody, SourceFailure } from "./request.ts";
import { ExchangeError } from "./errors.ts";
import { isTimeoutError } from "../../../base/async/abortable.ts";

export { ExchangeError };
export type { HttpRequest } from "./request.ts";

/** The answer of a server. Read its body to the end or discard it: that closes the connection. */
export interface HttpAnswer {
  status: number;
  headers: Headers;
  /** Can be read once, while it arrives. A truncated body fails. */
  body: AsyncIterable<Uint8Array>;
  /** The first bytes of the body as text; 64 KiB by default. */
  text(limit?: number): Promise<string>;
  /** Closes the connection without reading the rest of the body. */
  discard(): void;
}

export interface ExchangeOptions {
  /** Replaces each ExchangeError, including those that occur while the body is read. */
  mapError?: (error: ExchangeError) => Error;
}

/**
 * Sends a request over a new connection. Does not follow redirects or use a proxy. An answer with a status
 * of 300 or above stops the transfer of the request's body.
 *
 * Deno's own clients cannot be used. `fetch` uses any proxy that the environment names, through which no
 * other node can be reached, and loses the answer if the server closes the connection before it has
 * received the whole body. `node:http` then waits forever.
 *
 * Uses 64 KiB of memory, and the piece that is being transferred.
 * @throws {ExchangeError} `unavailable`: no connection, or it broke; `timeout`: no progress;
 *   `misconfigured`: a header that cannot be sent
 */
export async function exchange(
  request: HttpRequest,
  { mapError }: ExchangeOptions = {},
): Promise<HttpAnswer> {
  request.signal.throwIfAborted();
  using resources = new DisposableStack();
  const watch = resources.use(new ProgressWatch(request));
  const toError = errorConverter(request, watch, mapError);
  let wasSent = false;
  try {
    const head = encodeHead(request);
    const connection = await openConnection(request.url, watch, request);
    resources.defer(connection.close);
    wasSent = true;
    const answer = await sendAndReadHead({ ...request, head }, connection, watch);
    const { method } = request;
    return new StreamedAnswer(answer, { method, connection, watch, toError }, resources.move());
  } catch (error) {
    throw toError(error, { wasSent });
  }
}

type ErrorConverter = (error: unknown, options: { wasSent: boolean }) => unknown;

/** Sends the request and reads the head of the answer at the same time: the server may answer early. */
async function sendAndReadHead(
  request: HttpRequest & { head: Uint8Array },
  connection: Connection,
  watch: ProgressWatch,
): Promise<AnswerHead> {
  const stop = new AbortController();
  const continued = Promise.withResolvers<void>();
  const send = async () => {
    await connection.write(request.head);
    await sendBody(request, connection, {
      continued: continued.promise,
      stop: stop.signal,
      watch,
    });
  };
  const sending = send().then(() => undefined, (error: unknown) => {
    // Without the rest of the body the server does not answer. If the connection broke, the answer may have arrived.
    if (error instanceof SourceFailure) connection.close();
    return { error };
  });
  try {
    const head = await readAnswerHead(connection, { onContinue: continued.resolve });
    if (head.status >= 300) stop.abort();
    const broken = await sending;
    if (broken !== undefined && head.status < 300) throw broken.error;
    return head;
  } catch (error) {
    stop.abort();
    connection.close();
    throw (await sending)?.error ?? error;
  }
}

/** Adds the method and URL to errors. The reason of the caller's signal stays as it is. */
function errorConverter(
  { method, url }: HttpRequest,
  watch: ProgressWatch,
  mapError = (error: ExchangeError): Error => error,
): ErrorConverter {
  const act = `${method} ${url.origin}${url.pathname}`;
  return (error, { wasSent }) => {
    const { signal } = watch;
    if (signal.aborted && !(signal.reason instanceof ExchangeError)) return signal.reason;
    if (error instanceof SourceFailure) {
      return error.cause instanceof ExchangeError ? mapError(error.cause) : error.cause;
    }
    const cause = signal.aborted ? signal.reason : error;
    const isTimeout = isTimeoutError(cause);
    const kind = cause instanceof ExchangeError
      ? cause.kind
      : isTimeout
      ? "timeout"
      : "unavailable";
    const reason = cause instanceof Error ? cause.message : String(cause);
    return mapError(new ExchangeError(kind, `${act}: ${reason}`, { cause, wasSent }));
  };
}

class StreamedAnswer implements HttpAnswer {
  readonly status: number;
  readonly headers: Headers;
  readonly body: AsyncIterable<Uint8Array>;
  readonly #resources: DisposableStack;

  constructor(
    head: AnswerHead,
    { method, connection, watch, toError }: {
      method: string;
      connection: Connection;
      watch: ProgressWatch;
      toError: ErrorConverter;
    },
    resources: DisposableStack,
  ) {
    this.status = head.status;
    this.headers = head.headers;
    this.#resources = resources;
    const pieces = hasNoBody(method, head) ? nothing() : readBody(connection, head.headers);
    this.body = streamBody(pieces, { watch, toError, resources });
    if (hasNoBody(method, head)) this.discard();
    else watch.pause();
  }

  discard(): void {
    this.#resources.dispose();
  }

  async text(limit = 65_536): Promise<string> {
    const decoder = new TextDecoder();
    let text = "";
    let left = limit;
    for await (const piece of this.body) {
      text += decoder.decode(piece.subarray(0, left), { stream: true });
      left -= piece.length;
      if (left <= 0) break;
    }
    return text + decoder.decode();
  }
}

async function* nothing(): Pieces {}

/** Passes on the pieces. The timeout counts only while the reader waits for the next one. */
async function* streamBody(
  pieces: Pieces,
  { watch, toError, resources }: {
    watch: ProgressWatch;
    toError: ErrorConverter;
    resources: DisposableStack;
  },
): Pieces {
  using _ = resources;
  try {
    while (true) {
      watch.resume();
      const next = await pieces.next();
      watch.pause();
      if (next.done) return;
      yield next.value;
    }
  } catch (error) {
    throw toError(error, { wasSent: true });
  }
}
