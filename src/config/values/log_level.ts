import type { Threshold } from "../../base/log/logger.ts";
import { parseChoice } from "./plain_values.ts";

/** Parses a Log4j level and returns the nearest of masterd's four levels. */
export function parseLogLevel(text: string): Threshold {
  return parseChoice<Threshold>(text, {
    all: "debug",
    trace: "debug",
    debug: "debug",
    info: "info",
    warn: "warn",
    error: "error",
    fatal: "error",
    off: "off",
  });
}
