import { invalidText, invalidValue } from "../../base/config_error.ts";
import { parseOrSuggest } from "../correction.ts";
import { parsePort } from "./host_port.ts";

/** The ports to try, in this order. Port 0 means any free port. */
export interface PortRange {
  readonly text: string;
  ports(): Iterable<number>;
}

interface Span {
  readonly first: number;
  readonly last: number;
}

const EXAMPLE = "write for example 50010,50020-50025, or 0 for any port";

/** Parses ports and inclusive ranges separated by commas, in the syntax of Flink 1.19 and later. */
export function parsePortRange(text: string): PortRange {
  return parseOrSuggest(text, readPortRange, {
    form: "a list of ports and ranges separated by commas",
    correct: (text) => [correctedRange(text)],
  });
}

/** Parses a port to which other hosts connect. It cannot be 0, because they would not know it. */
export function parseFixedPort(text: string): number {
  return parseOrSuggest(text.trim(), (text) => parsePort(text, { min: 1 }), {
    form: "a port",
    correct: (text) => [correctedRange(text)],
  });
}

function readPortRange(text: string): PortRange {
  const trimmed = text.trim();
  if (trimmed === "") throw invalidValue(text, `the port range is empty; ${EXAMPLE}`);
  const items = trimmed.replace(/(,\s*)+$/, "").split(",");
  // Flink accepts a single comma as an empty range.
  const spans = items.length === 1 && items[0] === ""
    ? []
    : items.map((item) => readSpan(item.trim()));
  return {
    text: trimmed,
    *ports() {
      for (const { first, last } of spans) {
        for (let port = first; port <= last; port++) yield port;
      }
    },
  };
}

function readSpan(item: string): Span {
  const [, start, end] = /^(\+?\d+)(?:-(\+?\d+))?$/.exec(item) ?? [];
  if (start === undefined) {
    throw invalidText(item, `is neither a port nor a range; ${EXAMPLE}`);
  }
  const [first, last] = [Number(start), Number(end ?? start)];
  if (Math.max(first, last) > 65535) {
    throw invalidText(item, "is out of range; ports are 0 to 65535");
  }
  if (end !== undefined && last <= first) {
    throw invalidText(item, `ends before it starts; ${EXAMPLE}`);
  }
  return { first, last };
}

/** A port or a range, but not a number that is part of a name or an address. */
const SPAN = /(?<![\w.])(\d+)(?:\s*(?:[-–—:]|\.{2,}|to)\s*(\d+))?(?![\w.])/g;

function correctedRange(text: string): string {
  return [...text.matchAll(SPAN)].map(([, start, end]) => {
    const [first, last] = [Number(start), Number(end ?? start)].toSorted((a, b) => a - b);
    return first === last ? `${first}` : `${first}-${last}`;
  }).join(",");
}
