import { runTogether, type Service } from "../../../base/async/run_together.ts";
import type { HighAvailabilityServices } from "../../../coordination/services.ts";
import { StartError } from "../../../base/start_error.ts";
import type { LeaderInformation } from "../../../election/leadership.ts";
import { noLeaderText } from "./leader_text.ts";
import type { ExecCommand } from "./exec_command.ts";

export interface WatchOptions {
  /** Yields the leader and each change. */
  leaderChanges: (signal: AbortSignal) => AsyncIterable<LeaderInformation | undefined>;
  services: HighAvailabilityServices;
  /** The timeout for the first leader. If it is undefined, the absence of a leader is shown, too. */
  waitMs: number | undefined;
  /** Shows a change; false if the output is closed. */
  show: (leader: LeaderInformation | undefined) => Promise<boolean>;
  execCommand: ExecCommand | undefined;
  /** Called once if it is still unknown after a few seconds whether there is a leader. */
  onNoLeader: (reason: string) => void;
}

const NO_LEADER_AFTER_MS = 3000;

/**
 * Shows each change of the leader and runs the command, until the signal aborts or the output is closed.
 * @throws {StartError} if there is no leader before the timeout
 */
export async function watch(options: WatchOptions, signal: AbortSignal): Promise<void> {
  const { execCommand } = options;
  const services: Service[] = [(signal) => follow(options, signal)];
  if (execCommand !== undefined) services.push((signal) => execCommand.run(signal));
  await runTogether(services, signal);
}

async function follow(options: WatchOptions, signal: AbortSignal): Promise<void> {
  const { leaderChanges, services, waitMs, show, execCommand, onNoLeader } = options;
  const timeout = Promise.withResolvers<never>();
  // It can reject while nothing waits for it.
  timeout.promise.catch(() => {});
  const timer = waitMs === undefined
    ? setTimeout(() => onNoLeader(noLeaderText(services)), NO_LEADER_AFTER_MS)
    : setTimeout(() => timeout.reject(new StartError(noLeaderText(services))), waitMs);
  let isWaiting = waitMs !== undefined;
  try {
    const iterator = leaderChanges(signal)[Symbol.asyncIterator]();
    while (true) {
      const next = await Promise.race([iterator.next(), timeout.promise]);
      if (next.done) return;
      if (isWaiting && next.value === undefined) continue;
      isWaiting = false;
      clearTimeout(timer);
      execCommand?.changed(next.value);
      if (!await show(next.value)) return;
    }
  } finally {
    clearTimeout(timer);
  }
}
