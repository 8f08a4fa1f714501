/**
 * What is known about a job that has ended. Flink has deleted its nodes by then, and its REST API is gone. Local storage
 * is listed; about any other, only the logs of the JobManagers tell.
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
  /** Its newest savepoint or retained checkpoint. */
  newest?: RestorePoint;
  /** The number of the last one that it has completed, even if that is gone. 0 if there was none; absent if unknown. */
  lastNumber?: number;
  /** The number that follows that of its origin. */
  firstNumber?: number;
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
  { program }: Application,
  installation: FlinkInstallation,
): { checkpoints?: string; savepoints: string } {
  const flink = withArguments(installation, program?.arguments);
  const urlOf = (name: RegExp) =>
    storage(flink).find(({ key }) => name.test(key))?.url.replace(/\/$/, "");
  return {
    checkpoints: urlOf(/checkpoint/),
    savepoints: SAVEPOINT_KEYS.map((key) => flink.values.get(key)).find(Boolean) ??
      `${urlOf(/storageDir/)}/masterd-savepoints`,
  };
}

/** The command whose output `parseTraces()` reads. */
export function tracesCommand(application: Application, flink: FlinkInstallation): string[] {
  const directories = Object.values(stateDirectories(application, flink))
    .flatMap((url) => url && localPath(url, flink) || []);
  const args = [application.jobId, flink.configuration.env.logDir, ...directories];
  return ["bash", "-c", withoutComments(script), "masterd-traces", ...args];
}

/** The lines may be those of several hosts. */
export function parseTraces(
  lines: readonly string[],
  { application, flink }: { application: Application; flink: FlinkInstallation },
): Traces {
  const facts = lines.flatMap((line) => {
    const [, kind, number, path] = /^(stored|checkpoint|savepoint) (\d+)(?: (.+))?$/.exec(line) ??
      [];
    return kind ? [{ kind, number: Number(number), path }] : [];
  }).sort((one, other) => other.number - one.number);
  const { checkpoints } = stateDirectories(application, flink);
  const isRemote = checkpoints !== undefined && localPath(checkpoints, flink) === undefined;
  const hasFinished = application.end?.outcome === "finished" || lines.includes("finished");
  const trustsLog = isRemote && !hasFinished && retainsCheckpoint(application, flink);
  const newest = facts.find(({ kind }) => kind === "stored" || kind === "checkpoint" && trustsLog);
  return {
    newest: newest && {
      number: newest.number,
      path: newest.path
        ? `file:${newest.path}`
        : `${checkpoints}/${application.jobId}/chk-${newest.number}`,
    },
    hasFinished,
    firstNumber: Number(/^first (\d+)$/m.exec(lines.join("\n"))?.[1]) || undefined,
    lastNumber: facts[0]?.number ?? (lines.includes("logged") ? 0 : undefined),
    exception: rootCause(lines.flatMap((line) => /^trace (.*)/.exec(line)?.[1] ?? []).join("\n")),
  };
}

function retainsCheckpoint({ program, end }: Application, flink: FlinkInstallation): boolean {
  const value = withArguments(flink, program?.arguments).values.get(RETENTION.key)?.toUpperCase();
  if (value === RETENTION.onFailure) return end?.outcome === "failed";
  return (value ?? RETENTION.always) === RETENTION.always;
}
