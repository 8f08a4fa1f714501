/** What a supervisor finds out about its application. Other processes read the files, because a dead NFS server would block this one. */
import { dirname, resolve } from "node:path";
import { abortable } from "../../base/async/abortable.ts";
import { delay } from "../../base/async/delay.ts";
import { fields, parseJson } from "../../base/json_document.ts";
import { runTool } from "../../os/run_tool.ts";
import {
  type Application,
  type ApplicationEnd,
  type Jars,
  resultDirectory,
} from "../application.ts";
import type { FlinkInstallation } from "../installation.ts";
import { localPath } from "../settings.ts";
import { listCommand, parseJars } from "./jars.ts";
import { lastStateOf } from "./last_state.ts";
import { parseTraces, tracesCommand } from "./traces.ts";

type Options = { flink: FlinkInstallation; signal: AbortSignal };

const TIMEOUT_MS = 10_000;
const JAR_TIMEOUT_MS = 600_000;
const JAR_INTERVAL_MS = 5000;
const OUTCOMES = new Map<unknown, ApplicationEnd["outcome"]>([
  ["SUCCEEDED", "finished"],
  ["CANCELED", "cancelled"],
  ["FAILED", "failed"],
]);

/** Completes the end of a job with what this host knows. */
export async function describeEnd(
  application: Application & { end: ApplicationEnd },
  options: Options,
): Promise<ApplicationEnd> {
  const { end } = application;
  const { flink, signal } = options;
  const outcome = end.outcome === "ended" && await storedOutcome(application, options) ||
    end.outcome;
  const lines = (await outputOf(tracesCommand(application, flink), signal)).split("\n");
  const ended = { ...application, end: { ...end, outcome } };
  const traces = parseTraces(lines, { application: ended, flink });
  const { exception, hasFinished } = traces;
  const state = lastStateOf(ended, traces);
  const restorePoint = state.kind === "found" ? state.point : undefined;
  if (end.isLost) {
    return { ...end, restorePoint: state.kind === "unknown" ? state.seen : restorePoint };
  }
  if (hasFinished && outcome !== "failed") {
    return { ...end, outcome: "finished", restorePoint };
  }
  // Flink 2.3 cancels the job of a main method that has failed.
  return { ...end, outcome: exception ? "failed" : outcome, exception, restorePoint };
}

/** Reports the jars of this host until the signal aborts. They are read again only if a file or directory has changed. */
export async function followJars(
  application: Application,
  { flink, onJars, signal }: Options & { onJars: (jars: Jars) => void },
): Promise<void> {
  const argv = listCommand(application.arguments ?? [], flink);
  const paths = new Set(["lib", "usrlib"]);
  const follow = (jars: Jars = {}) =>
    Object.keys(jars).forEach((path) => paths.add(path).add(dirname(path)));
  follow(application.program?.jars);
  // No step is abandoned: a file server that hangs must not collect threads and processes.
  for (let known = "";; await delay(JAR_INTERVAL_MS, { signal })) {
    let stamp = "";
    for (const path of paths) {
      const info = await abortable(
        Deno.stat(resolve(flink.homeDir, path)).catch(() => undefined),
        signal,
      );
      stamp += `${info?.ino} ${info?.size} ${info?.ctime?.getTime()}\n`;
    }
    if (stamp === known) continue;
    const result = await runTool(argv, { timeoutMs: JAR_TIMEOUT_MS, signal, waitsForEnd: true })
      .catch(() => undefined);
    if (!result?.success) continue;
    known = stamp;
    const jars = parseJars(result.stdout.split("\n"));
    follow(jars);
    onJars(jars);
  }
}

async function storedOutcome(
  application: Application,
  { flink, signal }: Options,
): Promise<ApplicationEnd["outcome"] | undefined> {
  const url = resultDirectory(application, flink);
  const directory = url && localPath(url, flink);
  if (!directory) return undefined;
  const output = await outputOf(["cat", `${directory}/job/${application.jobId}.json`], signal);
  return OUTCOMES.get(fields(fields(parseJson(output)).result)["application-status"]);
}

/** Empty if the command cannot run, or hangs. */
function outputOf(argv: readonly string[], signal: AbortSignal): Promise<string> {
  return runTool(argv, { timeoutMs: TIMEOUT_MS, signal }).then(({ stdout }) => stdout, () => "");
}
