import { exchange, type HttpAnswer, type HttpRequest } from "../../net/http/client/client.ts";
import { TlsError } from "../../net/tls/errors.ts";
import { StorageError, type StorageErrorKind } from "./errors.ts";

/** A request without an answer, or with an incomplete one. */
export class StorageExchangeError extends StorageError {
  /** False if no byte of the request can have reached the server. */
  readonly wasSent: boolean;

  constructor(
    kind: StorageErrorKind,
    message: string,
    { cause, wasSent }: { cause?: unknown; wasSent: boolean },
  ) {
    super(kind, message, { cause });
    this.wasSent = wasSent;
  }
}

/** Sends a request to the server of a storage. */
export function storageExchange(request: HttpRequest): Promise<HttpAnswer> {
  return exchange(request, {
    mapError: (error) => new StorageExchangeError(error.kind, error.message, error),
  });
}

/** The message of a failed request, with the storage's keys in advice about certificates. */
export function describeExchange({ message, cause }: Error): string {
  if (!(cause instanceof TlsError)) return message;
  return message.replace(/\b(?:the|a) ((?:ca|cert)-file)\b/g, "masterd.storage.tls.$1");
}
