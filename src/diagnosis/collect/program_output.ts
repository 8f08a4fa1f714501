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

type Options = { configuration: Configuration; signal: AbortSignal };

const LIMIT_MS = 10_000;

/** Leaves out what cannot be fetched: the findings name the log files. */
export async function collectOutputs(
  snapshot: ClusterSnapshot,
  { configuration, signal }: Options,
): Promise<MasterReport[]> {
  const masters = answering(snapshot).filter((one) =>
    isFailing(one) || one.status.validationProblem
  );
  if (masters.length === 0) return [];
  const fetch = snapshot.mode === "zookeeper" && snapshot.election.kind === "seen"
    ? askMasters
    : readLocalLogs;
  const limit = { act: "Fetching the output", timeoutMs: LIMIT_MS, signal };
  const reports = await abandonAfter((signal) => fetch(masters, { configuration, signal }), limit)
    .catch(() => []);
  signal.throwIfAborted();
  return reports;
}

async function askMasters(
  masters: readonly AnsweringMaster[],
  { configuration, signal }: Options,
): Promise<MasterReport[]> {
  await using zk = await openZooKeeper(configuration.zookeeper, { signal });
  const options = inquiryOptions(configuration, signal);
  const { all } = await readMasters(zk, options);
  const reports = await Promise.all(masters.flatMap((master) => {
    const { node: { host, webuiPort: port }, validationProblem } = master.status;
    const registered = all.find(({ participant }) => participant === nameOf({ host, port }));
    if (registered === undefined) return [];
    const actions = [
      ...isFailing(master) ? ["program-output" as const] : [],
      ...validationProblem ? ["validation-output" as const] : [],
    ];
    return actions.map((action) => askForOutput(zk, registered, { ...options, action }));
  }));
  return reports.filter((report) => report !== undefined);
}

async function readLocalLogs(
  masters: readonly AnsweringMaster[],
  { configuration: { env: { logDir } }, signal }: Options,
): Promise<MasterReport[]> {
  const isLocal = localHostTest();
  const reports = await Promise.all(
    masters.filter((master) => isLocal(master.host) && isFailing(master)).map(async (
      { name, port },
    ) => ({
      participant: name,
      message: "last output of the program:",
      output: await readLastLines(commandLogFile(logDir, port!), signal),
    })),
  );
  return reports.filter(({ output }) => output.length > 0);
}

/** The log of a program that has recovered ends with its normal output. */
function isFailing({ status }: AnsweringMaster): boolean {
  const { kind, isReady, lastEnd, reason, checkError } = commandOf(status) ?? {};
  const hasRecovered = (isReady || kind === "standby") && reason === undefined;
  return !hasRecovered && (checkError ?? lastEnd) !== undefined;
}
