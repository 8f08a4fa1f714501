import { type SessionEvent, ZooKeeper } from "#zookeeper";
import { abandonAfter } from "../base/async/abortable.ts";
import { AnySignal } from "../base/async/any_signal.ts";
import type { Configuration, ZooKeeperConfiguration } from "../config/configuration.ts";
import { electionLayout } from "../election/layout.ts";
import { holdFailback } from "../election/move_record.ts";
import type { InquiryOptions } from "../election/program/inquiries.ts";
import { clientOptions, nodeAcl } from "./zookeeper_access.ts";
import { describeError } from "../base/log/logger.ts";
import { StateError } from "../state/errors.ts";

export const CONNECT_TIMEOUT_MS = 10_000;

/**
 * Opens a session with ZooKeeper for one command. With `attempts`, it gives up after that many failed connections.
 * @throws {StateError} `unavailable`
 */
export async function openZooKeeper(
  zookeeper: ZooKeeperConfiguration,
  { signal, timeoutMs = CONNECT_TIMEOUT_MS, attempts = Infinity }: {
    signal: AbortSignal;
    timeoutMs?: number;
    attempts?: number;
  },
): Promise<ZooKeeper> {
  const { quorum } = zookeeper;
  let lastError = "";
  const exhausted = new AbortController();
  using either = new AnySignal([signal, exhausted.signal]);
  const onEvent = (event: SessionEvent) => {
    if (event.kind !== "attempt-failed") return;
    lastError = `: ${describeError(event.error)}`;
    if (--attempts === 0) exhausted.abort(event.error);
  };
  const zk = new ZooKeeper(quorum, { ...clientOptions(zookeeper), onEvent });
  try {
    await abandonAfter((limited) => zk.connected({ signal: limited }), {
      act: "Connecting",
      timeoutMs: Math.min(timeoutMs, CONNECT_TIMEOUT_MS),
      signal: either.signal,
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

/** Prevents failbacks until the result is disposed of. */
export async function suspendFailback(
  { highAvailability: { mode, failbackDelayMs }, zookeeper }: Configuration,
  signal: AbortSignal,
): Promise<AsyncDisposable | undefined> {
  if (mode.kind !== "zookeeper" || failbackDelayMs === undefined) return undefined;
  await using stack = new AsyncDisposableStack();
  const zk = stack.use(await openZooKeeper(zookeeper, { signal }));
  const place = { layout: electionLayout(zookeeper.namespace), acl: nodeAcl(zookeeper) };
  const limit = { act: "Suspending failback", timeoutMs: CONNECT_TIMEOUT_MS, signal };
  await abandonAfter((signal) => holdFailback(zk, { ...place, signal }), limit);
  return stack.move();
}

export function inquiryOptions({ zookeeper }: Configuration, signal: AbortSignal): InquiryOptions {
  return { layout: electionLayout(zookeeper.namespace), acl: nodeAcl(zookeeper), signal };
}
