/**
 * Keeps a loop that fails for hours from filling the log.
 * @module
 */
import { monotonicNow } from "../clock.ts";
import type { Fields, Level, Logger } from "./logger.ts";

const INTERVAL_MS = 600_000;

/** While `isLimited` is true, writes each event once in ten minutes. Its next line says how many were omitted. */
export function limitRepetitions(logger: Logger, isLimited: () => boolean): Logger {
  const written = new Map<string, { at: number; omitted: number }>();
  const wrap = (target: Logger): Logger => {
    const at = (level: Level) => (event: string, fields?: Fields): void => {
      const last = written.get(event);
      if (!isLimited()) written.delete(event);
      else if (last && monotonicNow() - last.at < INTERVAL_MS) return void last.omitted++;
      else written.set(event, { at: monotonicNow(), omitted: 0 });
      target[level](event, last?.omitted ? { ...fields, omitted: last.omitted } : fields);
    };
    return {
      debug: (event, fields) => target.debug(event, fields),
      info: at("info"),
      warn: at("warn"),
      error: at("error"),
      named: (name) => wrap(target.named(name)),
    };
  };
  return wrap(logger);
}
