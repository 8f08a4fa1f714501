import * as v from "valibot";
import { TokenError } from "../access/token_header.ts";
import type { Collection } from "../../state/garbage_collector.ts";
import type { Entry } from "../../state/entry.ts";
import { STATE_ERROR_KINDS, StateError } from "../../state/errors.ts";
import { STORAGE_ERROR_KINDS, StorageError } from "../../state/storage/errors.ts";
import { asObject, type JsonObject, parseJson } from "../../base/json_document.ts";
import { Counter, orAbsent, tryParse } from "../../base/schema.ts";

/** The response of the state API. */
export interface Answer {
  status: number;
  /** Empty if the body is not a JSON object. */
  document: JsonObject;
}

const Failure = v.object({
  error: orAbsent(v.string()),
  kind: orAbsent(v.picklist(STATE_ERROR_KINDS)),
  version: orAbsent(Counter),
  reason: orAbsent(v.picklist(STORAGE_ERROR_KINDS)),
});
const WrittenEntry = v.object({
  name: v.string(),
  version: Counter,
  length: v.number(),
  sha256: v.string(),
  epoch: Counter,
  writtenAt: v.string(),
});
const Blobs = v.array(v.looseObject({ name: v.string(), length: v.number() }));
const Collected = v.object({
  removed: Blobs,
  waiting: Blobs,
  finishedDeletions: v.array(v.pipe(v.unknown(), v.transform(String))),
});

/** Parses a response, which may also come from another program. */
export function parseAnswer(status: number, text: string): Answer {
  return { status, document: asObject(parseJson(text)) ?? {} };
}

/** Converts an error response to an error. */
export function responseError({ status, document }: Answer, url: string): StateError | TokenError {
  const { error, kind, version, reason } = v.parse(Failure, document);
  const message = error !== undefined ? oneLine(error) : `${url} answered ${status}`;
  if (status === 401 || status === 403) return new TokenError(message);
  const cause = kind === "storage" && reason ? new StorageError(reason, message) : undefined;
  if (kind !== undefined) return new StateError(kind, message, { version, cause });
  // A server error without a kind may have occurred after the write.
  return new StateError(status >= 500 ? "unknown-outcome" : "unavailable", message);
}

/** @throws {StateError} `unknown-outcome` if the response is not from masterd */
export function decodeEntry(answer: Answer): Entry {
  return decode(WrittenEntry, answer);
}

/** @throws {StateError} `unknown-outcome` if the response is not from masterd */
export function decodeCollection(answer: Answer): Collection {
  return decode(Collected, answer);
}

function decode<T>(schema: v.GenericSchema<unknown, T>, { status, document }: Answer): T {
  const value = tryParse(schema, document);
  if (value !== undefined) return value;
  const message = `The response of the leader (status ${status}) is invalid`;
  throw new StateError("unknown-outcome", message);
}

// Another program may have sent the text, which is printed to a terminal.
function oneLine(text: string): string {
  return text.replace(/[\p{Cc}\p{Cf}\s]+/gu, " ").slice(0, 1000).trim();
}
