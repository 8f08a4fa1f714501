import { withLimit } from "../async/abortable.ts";
import type { Logger } from "../log/logger.ts";
import { monotonicNow } from "../os/clock.ts";
import type { CommandEnd } from "./command_state.ts";
import { ProcessGroup } from "./process_group.ts";
import { killWorkload, type Workload } from "./workload.ts";

/** The functions with which the daemon starts and kills processes; tests replace them. */
export interface GuardSystem {
  spawn(argv: readonly string[], environment: Readonly<Record<string, string>>): GuardProcess;
  openGroup(pid: number): { kill(logger: Logger): Promise<void> };
  killWorkload(
    workload: Workload,
    options: { signal: AbortSignal },
  ): Promise<{ killed: number; left: number }>;
  now(): number;
  limits: GuardLimits;
}

export interface GuardLimits {
  /** Timeout until a guard is ready to run a command. */
  readyMs: number;
  /** Timeout of a guard's health check; after two consecutive timeouts, the guard is considered frozen. */
  answerMs: number;
  /** Interval between health checks of a guard. */
  checkIntervalMs: number;
  /** How late the guard may kill the command before the daemon does it. */
  killSlackMs: number;
  /** Timeout for killing the workload of a dead guard. */
  killWorkloadMs: number;
  /** Delays after guards that did not become ready. */
  pauses: { initialMs: number; maxMs: number };
}

/** Uses the real processes of this host. */
export const HOST: GuardSystem = {
  spawn: spawnGuard,
  openGroup: (pid) => new ProcessGroup(pid),
  killWorkload,
  now: () => monotonicNow(),
  limits: {
    readyMs: 10_000,
    answerMs: 5000,
    checkIntervalMs: 2000,
    killSlackMs: 250,
    killWorkloadMs: 10_000,
    pauses: { initialMs: 500, maxMs: 30_000 },
  },
};

/** Kills a workload whose guard cannot do it; never rejects. */
export async function killOrphanedWorkload(
  workload: Workload,
  { system, logger }: { system: GuardSystem; logger: Logger },
): Promise<Pick<CommandEnd, "leftovers" | "isGone">> {
  try {
    const { left } = await withLimit(
      (signal) => system.killWorkload(workload, { signal }),
      { act: "Killing the command", timeoutMs: system.limits.killWorkloadMs },
    );
    if (left > 0) logger.error("processes of the command survive SIGKILL", { left });
    return { leftovers: left, isGone: left === 0 };
  } catch (error) {
    logger.error("cannot search for processes of the command", { error: error as Error });
    return { leftovers: 0, isGone: false };
  }
}

/** The process of a guard, as the daemon uses it. */
export interface GuardProcess extends Pick<Deno.ChildProcess, "pid" | "stdin" | "status" | "kill"> {
  readonly stdout: ReadableStream<Uint8Array<ArrayBuffer>>;
}

/** Starts a guard that waits for orders. If this process dies, the guard kills its command and exits. */
function spawnGuard(
  argv: readonly string[],
  environment: Readonly<Record<string, string>>,
): GuardProcess {
  const [program, ...args] = argv;
  if (program === undefined) throw new TypeError("Cannot start a guard: no program is given");
  return new Deno.Command(program, {
    args,
    env: environment,
    // In its own session, so that it gets no signals for the daemon's process group or terminal.
    detached: true,
    stdin: "piped",
    stdout: "piped",
    stderr: "inherit",
  }).spawn();
}
