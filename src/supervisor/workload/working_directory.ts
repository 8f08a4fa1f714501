/**
 * Lets scripts run while the daemon's working directory hangs. On a dead file server, even entering it blocks, and so
 * does each shell that starts there.
 * @module
 */
import { abandonAfter } from "../../base/async/abortable.ts";

/** It needs no disk. Unlike in `/`, a relative path neither finds another file here, nor creates one. */
export const SUBSTITUTE_DIRECTORY = "/proc/self/task";
const RESPONSE_LIMIT_MS = 500;

/** There is only one at a time, because each blocks a thread. */
let request: { reply: Promise<unknown>; isOverdue: boolean } | undefined;

/** Whether `detectStall()` has found a stall that still lasts. */
export function isStalled(): boolean {
  return request?.isOverdue ?? false;
}

/** Tests whether the working directory hangs. Rejects only with the signal's reason. */
export async function detectStall(signal: AbortSignal): Promise<boolean> {
  signal.throwIfAborted();
  if (isStalled()) return true;
  const forget = (): undefined => request = undefined;
  const current = request ??= { reply: Deno.stat(".").then(forget, forget), isOverdue: false };
  try {
    await abandonAfter(() => current.reply, { act: "stat", timeoutMs: RESPONSE_LIMIT_MS, signal });
  } catch {
    signal.throwIfAborted();
    current.isOverdue = true;
  }
  return isStalled();
}
