/**
 * Collects what a job has left on the hosts. When it has ended, Flink has deleted its nodes, and its REST API is gone.
 * Local storage is listed; about any other, only the logs of the JobManagers tell. last_state.ts draws the conclusions.
 * @module
 */
import { withoutComments } from "../../supervisor/launch/shell.ts";
import type { Application, RestorePoint } from "../application.ts";
import type { FlinkInstallation } from "../installation.ts";
import { rootCause } from "../run_output.ts";
import { localPath, RETENTION, storage } from "../settings.ts";
import { withArguments } from "./arguments.ts";
import script from "./traces.sh" with { type: "text" };

export interface Traces {
  /** Its savepoints and checkpoints in local storage. */
  stored: readonly RestorePoint[];
  /** The last checkpoint that each log shows as completed or restored. */
  logged: readonly Pick<RestorePoint, "number" | "timeMs">[];
  /** The checkpoint or origin that it had when it ended, if that log exists; 0 if it had neither. */
  finalNumber?: number;
  originNumber?: number;
  /** Its last savepoint. */
  savepointNumber?: number;
  /** The savepoint with which it was stopped. Unlike other savepoints, that commits output. */
  stopNumber?: number;
  /** Whether the main method has failed on a leader that had no job. */
  hasFailedWithoutJob?: boolean;
  /** The URL of the directory with its checkpoints. */
  directory?: string;
  /** Whether that directory is local, so that `stored` is complete. */
  isListed?: boolean;
  /** Whether the settings let its last checkpoint outlive it. */
  isRetained?: boolean;
  /** Also after a stop with a savepoint. Flink deletes the checkpoints of such a job. */
  hasFinished?: boolean;
  exception?: string;
}

const SAVEPOINT_KEYS = [
  "execution.checkpointing.savepoint-dir",
  "state.savepoints.dir",
  "savepoints.state.backend.fs.dir",
];

/** The URLs below which the job has its checkpoints and savepoints. */
export function stateDirectories(
  { program, progress, jobId }: Application,
  installation: FlinkInstallation,
): { checkpoints?: string; savepoints: string } {
  const flink = withArguments(installation, program?.arguments);
  const urlOf = (name: RegExp) =>
    storage(flink).find(({ key }) => name.test(key))?.url.replace(/\/$/, "");
  const configured = urlOf(/checkpoint/);
  return {
    // The job's code can choose another directory, and the configuration can have changed since the start.
    checkpoints: /^(.+)\/chk-\d+$/.exec(progress?.checkpoint?.path ?? "")?.[1] ??
      (configured && `${configured}/${jobId}`),
    savepoints: SAVEPOINT_KEYS.map((key) => flink.values.get(key)).find(Boolean) ??
      `${urlOf(/storageDir/)}/masterd-savepoints`,
  };
}

/** The command whose output `parseTraces()` reads. */
export function tracesCommand(application: Application, flink: FlinkInstallation): string[] {
  const { checkpoints, savepoints } = stateDirectories(application, flink);
  const directories = [checkpoints, savepoints].map((url) => url && localPath(url, flink) || "");
  const args = [application.jobId, application.id, flink.configuration.env.logDir, ...directories];
  return ["bash", "-pc", withoutComments(script), "masterd-traces", ...args];
}

/** The lines may be those of several hosts. */
export function parseTraces(
  lines: readonly string[],
  { application, flink }: { application: Application; flink: FlinkInstallation },
): Traces {
  const facts = (...kinds: string[]) =>
    lines.flatMap((line) => {
      const [, kind = "", number, time, path] = /^(\w+) (\d+)(?: (\d+))?(?: (.+))?$/.exec(line) ??
        [];
      return kinds.includes(kind)
        ? [{ number: Number(number), timeMs: Number(time) || undefined, path }]
        : [];
    }).sort((one, other) => other.number - one.number);
  const { checkpoints: directory } = stateDirectories(application, flink);
  return {
    stored: facts("stored").map(({ path = "", ...point }) => (
      { ...point, path: `file:${path}` }
    )),
    logged: facts("checkpoint"),
    finalNumber: facts("final")[0]?.number,
    originNumber: facts("origin")[0]?.number,
    savepointNumber: facts("savepoint", "stop")[0]?.number,
    stopNumber: facts("stop")[0]?.number,
    hasFailedWithoutJob: lines.includes("failed-without-job"),
    directory,
    isListed: directory !== undefined && localPath(directory, flink) !== undefined,
    isRetained: retainsCheckpoint(application, flink),
    hasFinished: application.end?.outcome === "finished" || lines.includes("finished"),
    exception: rootCause(lines.flatMap((line) => /^trace (.*)/.exec(line)?.[1] ?? []).join("\n")),
  };
}

function retainsCheckpoint({ program, end }: Application, flink: FlinkInstallation): boolean {
  const value = withArguments(flink, program?.arguments).values.get(RETENTION.key)?.toUpperCase();
  if (value === RETENTION.onFailure) return end?.outcome === "failed";
  return (value ?? RETENTION.always) === RETENTION.always;
}
