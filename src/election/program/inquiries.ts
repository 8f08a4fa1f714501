/**
 * What other operations ask of masters around a change: to validate the program's files, to read the last save, to show
 * output, and to end their cool-downs. Output travels through ZooKeeper, because whoever may write there controls the
 * cluster anyway, whereas the status port may be open to all.
 * @module
 */
import { type Acl, joinPath, orGone, retryOnConnectionLoss, type ZooKeeper } from "#zookeeper";
import { abandonAfter, isTimeoutError } from "../../base/async/abortable.ts";
import type { ElectionLayout } from "../layout.ts";
import type { RegisteredMaster } from "../registration.ts";
import {
  decodeReplies,
  MAX_OUTPUT_LINES,
  type ProgramReplies,
  type ProgramReply,
  type ProgramRequest,
} from "./records.ts";
import { ask } from "./requests.ts";

/** Close the session afterwards, which withdraws the requests that got no reply. */
export interface InquiryOptions {
  layout: ElectionLayout;
  acl: readonly Acl[];
  signal: AbortSignal;
}

/** A sentence about a master, and the lines of output that it announces. */
export interface MasterReport extends Pick<ProgramReply, "message" | "output"> {
  participant: string;
}

const REPLY_LIMIT_MS = 5000;

/** Returns the failures. A master without masterd.jobmanager.validate is not asked. */
export async function validateOn(
  zk: ZooKeeper,
  masters: readonly RegisteredMaster[],
  options: InquiryOptions,
): Promise<MasterReport[]> {
  const reports = await Promise.all(masters.map(async (master) => {
    const { validationMs } = await readAbilities(zk, master, options) ?? {};
    if (validationMs === undefined) return [];
    // The master first completes a run that is in progress.
    const timeoutMs = 2 * validationMs + REPLY_LIMIT_MS;
    const reply = await askOne(zk, master, { ...options, action: "validate", timeoutMs });
    if (reply?.outcome === "done") return [];
    const message = reply?.message ?? "did not report the result of masterd.jobmanager.validate";
    return [{ participant: master.participant, message, output: reply?.output }];
  }));
  return reports.flat();
}

/** Returns why the master cannot read the last save of the files now. */
export async function readSaveOn(
  zk: ZooKeeper,
  master: RegisteredMaster,
  options: InquiryOptions & { timeoutMs: number },
): Promise<string | undefined> {
  const reply = await askOne(zk, master, { ...options, action: "read-save" });
  if (reply === undefined) return "it did not confirm in time that it can read the saved files";
  return reply.outcome === "done" ? undefined : `it cannot read the saved files: ${reply.message}`;
}

/** The last lines of the program or of its failed validation; undefined if the master does not reply. */
export async function askForOutput(
  zk: ZooKeeper,
  master: RegisteredMaster,
  options: InquiryOptions & { action: "program-output" | "validation-output" },
): Promise<MasterReport | undefined> {
  const reply = await askOne(zk, master, options);
  if (reply === undefined) return undefined;
  const source = options.action === "program-output" ? "the program" : "the validation";
  const { output = [] } = reply;
  return { participant: master.participant, message: `last output of ${source}:`, output };
}

/** Yields the private texts for references in the status of a master. One that it has forgotten stands for itself. */
export async function* askForHiddenTexts(
  zk: ZooKeeper,
  master: RegisteredMaster,
  options: InquiryOptions & { references: readonly string[] },
): AsyncGenerator<{ reference: string; text: string }, void, void> {
  for (const rest = [...options.references]; rest.length > 0;) {
    const references = rest.splice(0, MAX_OUTPUT_LINES);
    const reply = await askOne(zk, master, { ...options, action: "hidden-texts", references });
    if (reply?.output?.length !== references.length) return;
    yield* reply.output.map((text, index) => ({ reference: references[index]!, text }));
  }
}

/** Also ends the delay before a leader's next restart. A program that an operator has stopped stays stopped. */
export async function endCoolDowns(
  zk: ZooKeeper,
  masters: readonly RegisteredMaster[],
  options: InquiryOptions,
): Promise<void> {
  await Promise.all(masters.map((master) => askOne(zk, master, { ...options, action: "start" })));
}

/** What a master has announced; undefined if it has not. */
export async function readAbilities(
  zk: ZooKeeper,
  { participant }: RegisteredMaster,
  { layout, signal }: InquiryOptions,
): Promise<ProgramReplies | undefined> {
  const path = joinPath(layout.program.masters, participant);
  const node = await retryOnConnectionLoss(() => orGone(zk.getData(path, { signal })), { signal });
  return node && decodeReplies(node.data);
}

async function askOne(
  zk: ZooKeeper,
  master: RegisteredMaster,
  { action, timeoutMs = REPLY_LIMIT_MS, references, layout, acl, signal }:
    & InquiryOptions
    & { action: ProgramRequest["action"]; timeoutMs?: number; references?: string[] },
): Promise<ProgramReply | undefined> {
  const options = { layout, acl, references, isForced: false, onWait: () => {} };
  try {
    const [answer] = await abandonAfter(
      (signal) => ask(zk, { action, masters: [master] }, { ...options, signal }),
      { act: `Asking ${master.participant}`, timeoutMs, signal },
    );
    return answer!.reply;
  } catch (error) {
    if (signal.aborted || !isTimeoutError(error)) throw error;
  }
}
