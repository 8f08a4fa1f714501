import { type SessionEvent, ZooKeeper } from "zookeeper";
import { withLimit } from "../base/async/abortable.ts";
import type { ZooKeeperConfiguration } from "../config/configuration.ts";
import { clientOptions } from "../election/services/zookeeper_access.ts";
import { describeError } from "../base/log/logger.ts";
import { StateError } from "../state/errors.ts";

const CONNECT_TIMEOUT_MS = 10_000;

/**
 * Opens a session with ZooKeeper for one command.
 * @throws {StateError} `unavailable`
 */
export async function openZooKeeper(
  zookeeper: ZooKeeperConfiguration,
  { signal, timeoutMs = CONNECT_TIMEOUT_MS }: { signal: AbortSignal; timeoutMs?: number },
): Promise<ZooKeeper> {
  const { quorum } = zookeeper;
  let lastError = "";
  const onEvent = (event: SessionEvent) => {
    if (event.kind === "attempt-failed") lastError = `: ${describeError(event.error)}`;
  };
  const zk = new ZooKeeper(quorum, { ...clientOptions(zookeeper), onEvent });
  try {
    await withLimit((limited) => zk.connected({ signal: limited }), {
      act: "Connecting",
      timeoutMs: Math.min(timeoutMs, CONNECT_TIMEOUT_MS),
      signal,
    });
    return zk;
  } catch (cause) {
    if (zk.state.kind === "auth-failed") lastError = `: ${describeError(zk.state.cause)}`;
    await zk.close({ limitMs: 0 });
    signal.throwIfAborted();
    const message = `Cannot reach ZooKeeper at ${quorum}${lastError}`;
    throw new StateError("unavailable", message, { cause });
  }
}
