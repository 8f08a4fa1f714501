import { join } from "node:path";

/** The two daemons of a standalone Flink. Each has a script of this name. */
export type FlinkKind = "jobmanager" | "taskmanager";

/** The names of each daemon in messages, in file names, and in the process table. */
export const FLINK_DAEMONS = {
  jobmanager: {
    title: "JobManager",
    service: "standalonesession",
    mainClass: "org.apache.flink.runtime.entrypoint.StandaloneSessionClusterEntrypoint",
  },
  taskmanager: {
    title: "TaskManager",
    service: "taskexecutor",
    mainClass: "org.apache.flink.runtime.taskexecutor.TaskManagerRunner",
  },
} as const;

/** The start of FLINK_IDENT_STRING of supervised daemons, which is part of Flink's PID and log files. */
export const SUPERVISED_IDENT = "supervised";

/** The log files to show. Flink's own file of a supervised daemon only repeats the output that masterd has logged. */
export const FLINK_LOG_FILES = new RegExp(
  `^(?:masterd|flink(?!-${SUPERVISED_IDENT}-)(?=.*-(?:standalonesession|taskexecutor|zookeeper)-))-(.*)\\.log$`,
);

/** Whether a directory contains Flink's programs, and not only its configuration. */
export function isFlinkDistribution(directory: string): boolean {
  try {
    return Deno.statSync(join(directory, "bin/flink-console.sh")).isFile &&
      [...Deno.readDirSync(join(directory, "lib"))].some(({ name }) =>
        /^flink-dist.*\.jar$/.test(name)
      );
  } catch {
    return false;
  }
}
