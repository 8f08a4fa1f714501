import { isFullName } from "../key_lookup.ts";

/** Keys of Flink that end with the name of another key. */
const LONGER_NAMES =
  /^(?:(?:historyserver|jobmanager)\.web|(?:akka\.watch|client|yarn)\.heartbeat|flink\.hadoop)\./;

/**
 * Whether `name`, indented below `parent`, is a separate key: `high-availability` below `env.java.opts` is one.
 * `web.port` below `historyserver` is not, because `historyserver.web.port` is a key of Flink.
 */
export function isMisplaced(parent: string, name: string): boolean {
  const joined = `${parent}.${name}`;
  return isFullName(name) && !isFullName(joined) && !LONGER_NAMES.test(joined);
}
