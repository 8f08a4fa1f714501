import type { SessionEvent, SessionState, ZooKeeper } from "../../src/zookeeper/mod.ts";
import { abortable } from "../../src/base/async/abortable.ts";
import { testTimeout } from "./test_timeout.ts";

/** The kinds of all states of a session, including the first one. */
export function traceStates(zk: ZooKeeper): SessionState["kind"][] {
  const kinds: SessionState["kind"][] = [zk.state.kind];
  zk.onStateChange((state) => kinds.push(state.kind));
  return kinds;
}

/** Waits for a session state of this kind. */
export async function reached<K extends SessionState["kind"]>(
  zk: ZooKeeper,
  kind: K,
): Promise<SessionState & { kind: K }> {
  const signal = testTimeout();
  while (zk.state.kind !== kind) {
    const changed = Promise.withResolvers<void>();
    const unsubscribe = zk.onStateChange(() => changed.resolve());
    await abortable(changed.promise, signal).finally(unsubscribe);
  }
  return zk.state as SessionState & { kind: K };
}

/** Returns the messages of failed connection attempts. */
export function failedAttempts(events: readonly SessionEvent[]): string[] {
  return events.flatMap((event) => event.kind === "attempt-failed" ? [event.error.message] : []);
}
