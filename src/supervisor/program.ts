/** The interface behind which a leader runs a command (command_program.ts) or systemd units (units/unit_group.ts). */

import type { RunContext } from "./command_options.ts";
import type { RunEnd } from "./command_state.ts";
import type { ServiceEvidence } from "./health/service_evidence.ts";
import type { RestartLoopOptions } from "./restart_loop.ts";
import type { UnitReport } from "./units/unit_status.ts";

export interface Program {
  /** What it adds to the status of its master. */
  readonly report: UnitReport;
  /** Shows outages during which the program does not end. */
  readonly evidence: readonly ServiceEvidence[];
  /** Whether the guarded process is the program itself, so that its PID and memory mean something to operators. */
  readonly isProcess: boolean;
  /** Runs and restarts it until the signal aborts, and then stops it. Returns the end of its last run. */
  run(context: RunContext, options: RestartLoopOptions): Promise<RunEnd | undefined>;
  /** Called instead of `run()` while an operator has stopped it. Returns when nothing of it has to run any more. */
  rest(context: RunContext, options: RestOptions): Promise<void>;
  /** Stops what `run()` or `rest()` has left running for the other. */
  finish?(options: Pick<RestartLoopOptions, "onState">): Promise<void>;
  /** Returns when what runs outside of `run()` has followed a stop by an operator. */
  untilStopped(signal: AbortSignal): Promise<void>;
  /** Prepares it on a standby, until the result is disposed of. The signal is that of the master. */
  standBy?(
    environment: RunContext["environment"],
    signal: AbortSignal,
  ): AsyncDisposable | undefined;
  /** Lets it read its configuration again. */
  reload(options: ReloadOptions): Promise<ReloadResult>;
  /** Called when a start is imminent, to make it faster. */
  prepare?(): void;
  /** Why this host could not start it. Called regularly; rejects if that is unknown. */
  findObstacle?(signal: AbortSignal): Promise<Obstacle | undefined>;
  /** Finds its disks and stop actions, unless they are known. Rejects only with the signal's reason. */
  learnResources?(signal: AbortSignal): Promise<void>;
  /** Whether the obstacle of a failed cleanup is gone, and the next leader waits for the rest. */
  isCleanupAwaited?(): boolean;
  /** Called when the cool-down of its master ends. */
  forgetFailure?(): void;
}

export interface Obstacle {
  reason: string;
  advice: string;
  /** This host has another file system in the place of a listed one, and must not even take the address. */
  isWrongDisk?: boolean;
}

export interface RestOptions extends RestartLoopOptions {
  /** Called when the program is as the operator wants it. */
  onRested: () => void;
}

export interface ReloadOptions {
  /** Of the guarded process. */
  pid: number;
  isForced: boolean;
  signal: AbortSignal;
}

export interface ReloadResult {
  outcome: "done" | "refused" | "failed";
  message: string;
}
