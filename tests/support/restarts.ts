import { AnySignal } from "../../src/base/async/any_signal.ts";
import type { GiveUpReason, RunEnd } from "../../src/supervisor/command_state.ts";
import { runWithRestarts } from "../../src/supervisor/restart_loop.ts";

export interface Restarted {
  kind: "stopped" | "failing";
  reason?: GiveUpReason;
  lastEnd: RunEnd | undefined;
}

/** Like a leader with a better standby, stops the restarts when they report that the command fails. */
export async function runUntilFailing(
  ...[supervisor, context, options]: Parameters<typeof runWithRestarts>
): Promise<Restarted> {
  const failed = new AbortController();
  using ended = new AnySignal([options.signal, failed.signal]);
  const lastEnd = await runWithRestarts(supervisor, context, {
    ...options,
    onState(state) {
      options.onState(state);
      if (state.kind === "waiting" && state.reason) failed.abort(state.reason);
    },
    signal: ended.signal,
  });
  const { aborted, reason } = failed.signal;
  return aborted ? { kind: "failing", reason, lastEnd } : { kind: "stopped", lastEnd };
}
