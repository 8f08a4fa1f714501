import * as v from "valibot";
import { fields } from "../../../base/json_document.ts";
import { printable } from "../../../base/text/printable.ts";
import { tryParse } from "../../../base/schema.ts";

const Texts = v.object({ id: v.string(), at: v.string(), kind: v.string(), message: v.string() });

/** An event of a journal. Its texts are untrusted and can contain control characters. */
export interface ReadEvent extends v.InferOutput<typeof Texts> {
  details: Readonly<Record<string, unknown>>;
}

/** Parses an event of any version of masterd; undefined if it is invalid. */
export function parseEvent(document: unknown, id: unknown): ReadEvent | undefined {
  const { id: _, at, kind, message, ...rest } = fields(document);
  const texts = tryParse(Texts, { id, at, kind, message });
  const details = Object.entries(rest).filter(([, value]) =>
    value === null || typeof value !== "object"
  );
  return texts && { ...texts, details: Object.fromEntries(details) };
}

/** Parses the response of `/api/v1/journal`; undefined if it is invalid. */
export function parseJournal(document: unknown): ReadEvent[] | undefined {
  const { events } = fields(document);
  if (!Array.isArray(events)) return undefined;
  return events.flatMap((event) => parseEvent(event, fields(event).id) ?? []);
}

/**
 * `2025-01-02T03:04:05.678Z  role        leads  epoch=7`; details that the message contains as whole words are
 * omitted.
 */
export function eventLine({ at, kind, message, details }: ReadEvent): string {
  const more = Object.entries(details)
    .filter(([, value]) => value !== null && !` ${message} `.includes(` ${value} `))
    .map(([name, value]) => `  ${name}=${value}`);
  return printable(`${at}  ${kind.padEnd(10)}  ${message}${more.join("")}`);
}

export function eventJson({ id, at, kind, message, details }: ReadEvent): string {
  return JSON.stringify({ id, at, kind, message, ...details });
}
