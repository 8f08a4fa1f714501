/** What a supervisor finds out about its application. Other processes read the files, because a dead NFS server would block this one. */
import { dirname, resolve } from "node:path";
import { abandonAfter, abortable } from "../../base/async/abortable.ts";
import { delay } from "../../base/async/delay.ts";
import { TimeLimit } from "../../base/async/time_limit.ts";
import { fields, parseObject } from "../../base/json_document.ts";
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
  const lines = linesOf(await outputOf(tracesCommand(application, flink), signal));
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
  const [program, ...args] = listCommand(application.arguments ?? [], flink);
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
    const list = async () => {
      using limit = new TimeLimit({ ms: JAR_TIMEOUT_MS, signal });
      return await new Deno.Command(program!, { args, signal: limit.signal }).output();
    };
    const result = await abortable(list().catch(() => undefined), signal);
    if (!result?.success) continue;
    known = stamp;
    const jars = parseJars(linesOf(result.stdout));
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
  return OUTCOMES.get(fields(parseObject(output).result)["application-status"]);
}

/** Empty if the command cannot run, or hangs. */
function outputOf([program, ...args]: readonly string[], signal: AbortSignal): Promise<Uint8Array> {
  return abandonAfter(
    async (signal) => (await new Deno.Command(program!, { args, signal }).output()).stdout,
    { act: "Reading", timeoutMs: TIMEOUT_MS, signal },
  ).catch(() => new Uint8Array());
}

function linesOf(output: Uint8Array): string[] {
  return new TextDecoder().decode(output).split("\n");
}
