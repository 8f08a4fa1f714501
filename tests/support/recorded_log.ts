import { LatestValue } from "../../src/base/async/latest_value.ts";
import { createLogger, type Logger } from "../../src/base/log/logger.ts";

export interface RecordedLog {
  logger: Logger;
  /** Resolves with the first matching line, including earlier ones. */
  line: (pattern: RegExp) => Promise<string>;
  lines: string[];
}

/** A logger that records its lines and lets tests wait for them. */
export function recordedLog(): RecordedLog {
  const lines: string[] = [];
  const count = new LatestValue(0);
  const logger = createLogger("test", {
    level: "debug",
    write: (line) => count.set(lines.push(line)),
  });
  const signal = new AbortController().signal;
  return {
    logger,
    lines,
    async line(pattern) {
      await count.until(() => lines.some((line) => pattern.test(line)), { signal });
      return lines.find((line) => pattern.test(line))!;
    },
  };
}
