import { TokenError } from "../access/token_header.ts";
import type { Collection } from "../../state/garbage_collector.ts";
import type { Entry } from "../../state/entry.ts";
import { StateError, type StateErrorKind } from "../../state/errors.ts";
import { asObject, type JsonObject } from "../../state/json.ts";
import { StorageError, type StorageErrorKind } from "../../state/storage/errors.ts";
import type { BlobInfo } from "../../state/storage/storage.ts";

/** The response of the state API. */
export interface Answer {
  status: number;
  /** Empty if the body is not a JSON object. */
  document: JsonObject;
}

const KINDS: Readonly<Record<StateErrorKind, true>> = {
  "invalid-name": true,
  "not-found": true,
  "version-mismatch": true,
  "not-leading": true,
  "unknown-outcome": true,
  "broken": true,
  "too-large": true,
  "wrong-storage": true,
  "storage": true,
  "unavailable": true,
};

const STORAGE_KINDS: Readonly<Record<StorageErrorKind, true>> = {
  "not-found": true,
  "exists": true,
  "full": true,
  "read-only": true,
  "denied": true,
  "misconfigured": true,
  "unavailable": true,
  "timeout": true,
  "failed": true,
};

/** Parses a response, which may also come from another program. */
export function parseAnswer(status: number, text: string): Answer {
  return { status, document: asObject(parseJson(text)) ?? {} };
}

/** Converts an error response to an error. */
export function responseError({ status, document }: Answer, url: string): StateError | TokenError {
  const { error, kind, version, reason } = document;
  const message = typeof error === "string" ? oneLine(error) : `${url} answered ${status}`;
  if (status === 401 || status === 403) return new TokenError(message);
  if (typeof kind === "string" && Object.hasOwn(KINDS, kind)) {
    const options = { version: asBigInt(version), cause: causeOf(kind, reason, message) };
    return new StateError(kind as StateErrorKind, message, options);
  }
  // A server error without a kind may have occurred after the write.
  return new StateError(status >= 500 ? "unknown-outcome" : "unavailable", message);
}

function causeOf(kind: string, reason: unknown, message: string): StorageError | undefined {
  const isKnown = kind === "storage" && typeof reason === "string" &&
    Object.hasOwn(STORAGE_KINDS, reason);
  return isKnown ? new StorageError(reason as StorageErrorKind, message) : undefined;
}

/** @throws {StateError} `unknown-outcome` if the response is not from masterd */
export function decodeEntry({ status, document }: Answer): Entry {
  const { name, length, sha256, writtenAt } = document;
  const version = asBigInt(document.version);
  const epoch = asBigInt(document.epoch);
  const isComplete = typeof name === "string" && typeof length === "number" &&
    typeof sha256 === "string" && typeof writtenAt === "string";
  if (!isComplete || version === undefined || epoch === undefined) throw invalidAnswer(status);
  return { name, version, length, sha256, epoch, writtenAt };
}

/** @throws {StateError} `unknown-outcome` if the response is not from masterd */
export function decodeCollection({ status, document }: Answer): Collection {
  const { removed, waiting, finishedDeletions } = document;
  if (isBlobList(removed) && isBlobList(waiting) && Array.isArray(finishedDeletions)) {
    return { removed, waiting, finishedDeletions: finishedDeletions.map(String) };
  }
  throw invalidAnswer(status);
}

function invalidAnswer(status: number): StateError {
  const message = `The response of the leader (status ${status}) is invalid`;
  return new StateError("unknown-outcome", message);
}

function isBlobList(value: unknown): value is BlobInfo[] {
  return Array.isArray(value) && value.every((item) => {
    const { name, length } = asObject(item) ?? {};
    return typeof name === "string" && typeof length === "number";
  });
}

function asBigInt(value: unknown): bigint | undefined {
  return typeof value === "string" && /^\d{1,19}$/.test(value) ? BigInt(value) : undefined;
}

// Another program may have sent the text, which is printed to a terminal.
function oneLine(text: string): string {
  return text.replace(/[\p{Cc}\p{Cf}\s]+/gu, " ").slice(0, 1000).trim();
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
