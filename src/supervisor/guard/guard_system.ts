import { abandonAfter } from "../../base/async/abortable.ts";
import { monotonicNow } from "../../base/clock.ts";
import type { UnitSystem } from "../units/system.ts";
import type { runAfterStop } from "../workload/hooks.ts";
import { type KillResult, killWorkload, type Workload } from "../workload/workload.ts";

/** The functions with which the daemon starts and kills processes; tests replace them. */
export interface GuardSystem {
  spawn(argv: readonly string[]): GuardProcess;
  killWorkload(
    workload: Workload,
    options: { signal: AbortSignal; group?: number },
  ): Promise<KillResult>;
  /** Replaces the units' cleanup and the hook. */
  afterStop?: typeof runAfterStop;
  unitSystem?: UnitSystem;
  now(): number;
  limits: GuardLimits;
}

export interface GuardLimits {
  /** The first timeout until a guard is ready to run a command. */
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

/** Kills the processes of a workload whose guard cannot do it. */
export function killWithLimit(
  workload: Workload,
  system: GuardSystem,
  { group }: { group?: number } = {},
): Promise<KillResult> {
  return abandonAfter(
    (signal) => system.killWorkload(workload, { signal, group }),
    { act: "Killing the command", timeoutMs: system.limits.killWorkloadMs },
  );
}

/** The process of a guard, as the daemon uses it. */
export interface GuardProcess extends Pick<Deno.ChildProcess, "pid" | "stdin" | "status" | "kill"> {
  readonly stdout: ReadableStream<Uint8Array<ArrayBuffer>>;
}

/** Starts a guard that waits for orders. If this process dies, the guard kills its command and exits. */
function spawnGuard(argv: readonly string[]): GuardProcess {
  const [program, ...args] = argv;
  if (program === undefined) throw new TypeError("Cannot start a guard: no program is given");
  // deno-lint-ignore masterd/run-tool -- a guard has no time limit
  return new Deno.Command(program, {
    args,
    // In its own session, so that it gets no signals for the daemon's process group or terminal.
    detached: true,
    stdin: "piped",
    stdout: "piped",
    stderr: "inherit",
  }).spawn();
}
