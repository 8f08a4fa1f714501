import { WebClient } from "../../../api/client/web_client.ts";
import { abandonAfter } from "../../../base/async/abortable.ts";
import { poll } from "../../../base/async/delay.ts";
import {
  EXIT_DENIED,
  EXIT_FAILED,
  EXIT_NOT_COMPLETED,
  EXIT_OK,
  EXIT_UNREACHABLE,
} from "../../../base/exit_codes.ts";
import { fields } from "../../../base/json_document.ts";
import { shortText } from "../../../base/text/printable.ts";
import type { Configuration } from "../../../config/configuration.ts";
import { localHostTest, resolveLocalNames } from "../../../config/local_host.ts";
import { identityDirectories } from "../../../config/sections/env.ts";
import { ClusterCollector } from "../../../diagnosis/collect/cluster_collector.ts";
import { requestStatus } from "../../../diagnosis/collect/master_status.ts";
import { NODE_LIMIT_MS } from "../../../diagnosis/collect/node_survey.ts";
import { modeOf } from "../../../diagnosis/ensemble/server_state.ts";
import {
  answering,
  type AnsweringMaster,
  type ClusterSnapshot,
} from "../../../diagnosis/snapshot.ts";
import { HAS_QUORUM } from "../../../election/failsafe/forced_takeover.ts";
import { proofPath, TAKEOVER_PATH } from "../../../master/takeover_calls.ts";
import { ignoreMissing } from "../../../os/files.ts";
import { currentUser } from "../../../os/user_name.ts";
import type { CommandContext } from "../../command_context.ts";
import { loadFor, requireZooKeeper } from "../../configuration_files.ts";
import { errorMessage } from "../../errors.ts";
import { printOutcome } from "../../exit_code.ts";
import { interruptible } from "../../interruption.ts";

const EXIT_CODES = {
  "done": EXIT_OK,
  "refused": EXIT_FAILED,
  "no-master": EXIT_UNREACHABLE,
  "not-completed": EXIT_NOT_COMPLETED,
  "denied": EXIT_DENIED,
};

interface Result {
  outcome: keyof typeof EXIT_CODES;
  message: string;
}

interface Attempt {
  configuration: Configuration;
  isForced: boolean;
  timeoutMs: number;
  signal: AbortSignal;
}

const DEFAULT_TIMEOUT_MS = 120_000;
const RISK = "Two copies run if another master is only cut off, or if one returns and gets no " +
  "answer from this one within a second. With a shared disk, that is a second mount";

/** Lets the master of this host lead without ZooKeeper, and waits until it serves. */
export async function takeover(context: CommandContext): Promise<number> {
  const timeoutMs = context.options.durationMs("timeout") ?? DEFAULT_TIMEOUT_MS;
  const isForced = context.options.flag("force");
  const configuration = requireZooKeeper(await loadFor(context), "there is no failsafe mode");
  return await interruptible(context, async (signal) => {
    const result = await takeOver({ configuration, isForced, timeoutMs, signal });
    const json = JSON.stringify(result);
    return printOutcome({ ...result, code: EXIT_CODES[result.outcome], json }, context);
  }, unknownOutcome);
}

async function takeOver(attempt: Attempt): Promise<Result> {
  const { configuration, isForced, timeoutMs, signal } = attempt;
  if (!isForced) {
    const message = `make sure that all other masters are stopped, and add --force. ${RISK}`;
    return { outcome: "refused", message };
  }
  await using cluster = await ClusterCollector.open(configuration, { signal });
  const snapshot = await cluster.collect({ limitMs: NODE_LIMIT_MS, signal });
  if (hasQuorum(snapshot)) return { outcome: "refused", message: HAS_QUORUM };
  const master = await findLocalMaster(snapshot);
  if (master === undefined) {
    const message = "no master of conf/masters answers on this host; start it first";
    return { outcome: "no-master", message };
  }
  try {
    const limit = { act: "The takeover", timeoutMs, signal };
    return await abandonAfter((signal) => request(master, { ...attempt, signal }), limit);
  } catch (error) {
    signal.throwIfAborted();
    return { outcome: "not-completed", message: unknownOutcome(error) };
  }
}

/** The master knows only whether it is connected itself. */
function hasQuorum({ election, servers = [] }: ClusterSnapshot): boolean {
  return election.kind === "seen" ||
    servers.map(modeOf).some((mode) => mode !== undefined && mode !== "read-only");
}

async function findLocalMaster(snapshot: ClusterSnapshot): Promise<AnsweringMaster | undefined> {
  const masters = answering(snapshot);
  const isLocal = localHostTest();
  const resolved = await resolveLocalNames(masters.map(({ host }) => host));
  return masters.find(({ host }) => isLocal(host) || resolved.has(host));
}

async function request(master: AnsweringMaster, attempt: Attempt): Promise<Result> {
  const { configuration, timeoutMs, signal } = attempt;
  const web = await WebClient.withToken(configuration);
  const body = { secret: crypto.randomUUID(), by: await currentUser() ?? `uid ${Deno.uid()}` };
  await using _ = await writeProofs(configuration, body.secret);
  const answer = await web.post(master, TAKEOVER_PATH, { body, maxBytes: 4096, signal });
  if (answer.status !== 200) {
    const reason = answer.status === 404
      ? "its version lacks this command"
      : shortText(String(fields(answer.body).error ?? `HTTP ${answer.status}`), 500);
    if (answer.status >= 500) throw new Error(reason);
    const outcome = answer.status === 403 ? "denied" : "refused";
    return { outcome, message: `${master.name} does not take over: ${reason}` };
  }
  // A master that is busy with the start may answer late.
  const read = () =>
    requestStatus(master, { web, signal }).then(({ status }) => status, () => undefined);
  const status = await poll(read, (status) => status?.role === "leader", {
    timeoutMs,
    intervalMs: 200,
    signal,
  });
  if (status?.role !== "leader") throw new Error("The service is not up yet");
  const message =
    `${master.name} leads without ZooKeeper and without a new epoch, until ZooKeeper is ` +
    `back or this master stops.\n${RISK}: repair the network before you start other hosts.`;
  return { outcome: "done", message };
}

/** One of them is enough, and the master reports it if there is none. */
async function writeProofs({ env }: Configuration, secret: string): Promise<AsyncDisposable> {
  const proofs = new AsyncDisposableStack();
  await Promise.allSettled(
    identityDirectories(env).map(async (directory) => {
      const path = proofPath(directory, secret);
      await Deno.writeTextFile(path, "", { createNew: true, mode: 0o600 });
      proofs.defer(() => Deno.remove(path).catch(ignoreMissing));
    }),
  );
  return proofs;
}

function unknownOutcome(error: unknown): string {
  return `${errorMessage(error)}; the master may still take over: check with \`masterd status\``;
}
