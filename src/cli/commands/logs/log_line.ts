import { printable } from "../../../base/text/printable.ts";
import { fields, parseJson } from "../../../base/json_document.ts";

/** A line in the log file of a daemon or its command. */
export interface LogLine {
  /** Milliseconds since 1970; undefined before the first line with a time. */
  readonly at: number | undefined;
  readonly host: string;
  readonly daemon: string;
  readonly text: string;
}

/** The start of a line in the formats of masterd, Flink and ZooKeeper: date, time, fraction, time zone. */
const TIME = /^\[?(\d{4}-\d\d-\d\d)[ T](\d\d:\d\d:\d\d)(?:[.,](\d{1,9}))?(Z|[+-]\d\d:\d\d)?/;

/** The time at the start of a line; without a time zone it is in that of this host. */
export function timeOf(text: string): number | undefined {
  const [, date, time, fraction = "0", zone = ""] = TIME.exec(text) ?? [];
  if (date === undefined) return undefined;
  const at = Date.parse(`${date}T${time}.${fraction}${zone}`);
  return Number.isNaN(at) ? undefined : at;
}

export function formatLogLine({ host, daemon, text }: LogLine): string {
  return `${printable(`${host} ${daemon}`)}: ${text.split("\t").map(printable).join("\t")}`;
}

export function logLineJson({ at, ...line }: LogLine): string {
  return JSON.stringify({ at: at === undefined ? null : new Date(at).toISOString(), ...line });
}

/** Parses a line that masterd printed as JSON on another host; undefined for anything else, such as a banner. */
export function parseLogLine(json: string, host: string): LogLine | undefined {
  const { at, daemon, text } = fields(parseJson(json));
  if (typeof daemon !== "string" || typeof text !== "string") return undefined;
  return { at: typeof at === "string" ? timeOf(at) : undefined, host, daemon, text };
}

/** Sorts lines by time. Lines with the same time keep their order. */
export function inOrder(lines: readonly LogLine[]): LogLine[] {
  return lines.toSorted((one, other) => (one.at ?? 0) - (other.at ?? 0));
}
