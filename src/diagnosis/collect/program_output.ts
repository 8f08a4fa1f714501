/**
 * Fetches the last lines of failing programs and validations for the operator's terminal. They are not part of a
 * snapshot, because masters publish those on their status ports and in notifications.
 * @module
 */
import { abandonAfter } from "../../base/async/abortable.ts";
import type { Configuration } from "../../config/configuration.ts";
import { localHostTest } from "../../config/local_host.ts";
import { inquiryOptions, openZooKeeper } from "../../coordination/command_session.ts";
import { askForOutput, type MasterReport } from "../../election/program/inquiries.ts";
import { readMasters } from "../../election/program/requests.ts";
import { commandLogFile, readLastLines } from "../../supervisor/command_log.ts";
import { commandOf } from "../rules/command.ts";
import { answering, type AnsweringMaster, type ClusterSnapshot, nameOf } from "../snapshot.ts";
import { failureText } from "../text.ts";

type Options = { configuration: Configuration; signal: AbortSignal };

/** One output of one master. */
interface Wanted {
  master: AnsweringMaster;
  source: "program" | "validation";
}

/** The lines, or why they are missing. */
type Fetched = MasterReport | string;

const LIMIT_MS = 10_000;

/** Returns a note for each output that cannot be fetched. Rejects only with the signal's reason. */
export async function collectOutputs(
  snapshot: ClusterSnapshot,
  { configuration, signal }: Options,
): Promise<{ outputs: MasterReport[]; notes: string[] }> {
  const wanted = answering(snapshot).flatMap((master): Wanted[] => [
    ...isFailing(master) ? [{ master, source: "program" as const }] : [],
    ...master.status.validationProblem ? [{ master, source: "validation" as const }] : [],
  ]);
  if (wanted.length === 0) return { outputs: [], notes: [] };
  const fetch = snapshot.mode === "zookeeper" && snapshot.election.kind === "seen"
    ? askMasters
    : readLocalLogs;
  const limit = { act: "Fetching the output", timeoutMs: LIMIT_MS, signal };
  const results = await abandonAfter((signal) => fetch(wanted, { configuration, signal }), limit)
    .catch((error): Fetched[] => wanted.map(() => failureText(error)));
  signal.throwIfAborted();
  return {
    outputs: results.filter((result) => typeof result !== "string")
      .filter(({ output }) => output?.length),
    notes: wanted.flatMap(({ master, source }, index) => {
      const result = results[index];
      return typeof result === "string"
        ? `the output of the ${source} on ${master.name} was not fetched (${result}); see the logs there`
        : [];
    }),
  };
}

async function askMasters(
  wanted: readonly Wanted[],
  { configuration, signal }: Options,
): Promise<Fetched[]> {
  await using zk = await openZooKeeper(configuration.zookeeper, { signal });
  const options = inquiryOptions(configuration, signal);
  const { all } = await readMasters(zk, options);
  return await Promise.all(wanted.map(async ({ master, source }) => {
    const { host, webuiPort: port } = master.status.node;
    const registered = all.find(({ participant }) => participant === nameOf({ host, port }));
    if (registered === undefined) return "that master is not registered in ZooKeeper";
    const action = `${source}-output` as const;
    return await askForOutput(zk, registered, { ...options, action }) ?? "no answer in time";
  }));
}

async function readLocalLogs(
  wanted: readonly Wanted[],
  { configuration: { env: { logDir } }, signal }: Options,
): Promise<Fetched[]> {
  const isLocal = localHostTest();
  return await Promise.all(wanted.map(async ({ master: { name, host, port }, source }) => {
    if (source !== "program" || !isLocal(host)) return "that needs ZooKeeper";
    const output = await readLastLines(commandLogFile(logDir, port), signal);
    if (output.length === 0) return "its log is empty, or cannot be read";
    return { participant: name, message: "last output of the program:", output };
  }));
}

/** The log of a program that has recovered ends with its normal output. */
function isFailing({ status }: AnsweringMaster): boolean {
  const { kind, isReady, lastEnd, reason, checkError } = commandOf(status) ?? {};
  const hasRecovered = (isReady || kind === "standby") && reason === undefined;
  return !hasRecovered && (checkError ?? lastEnd) !== undefined;
}
