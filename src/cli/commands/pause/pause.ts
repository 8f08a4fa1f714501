import type { ZooKeeper } from "#zookeeper";
import type { Configuration } from "../../../config/configuration.ts";
import { recordAction } from "../../../api/access/audit_records.ts";
import { nodeAcl } from "../../../coordination/zookeeper_access.ts";
import { currentUser } from "../../../os/user_name.ts";
import { named } from "../../../switchover/switchover_text.ts";
import { abandonAfter } from "../../../base/async/abortable.ts";
import { readLatchNodes } from "../../../election/candidates.ts";
import { resetRecord } from "../../../election/failsafe/record.ts";
import { type ElectionLayout, electionLayout } from "../../../election/layout.ts";
import type { Pause } from "../../../election/pause.ts";
import {
  pauseFailovers,
  type PauseOutcome,
  resumeFailovers,
} from "../../../election/pause_failovers.ts";
import { asStateError } from "../../../state/failure.ts";
import type { CommandContext } from "../../command_context.ts";
import { loadFor, requireZooKeeper } from "../../configuration_files.ts";
import { errorMessage } from "../../errors.ts";
import { printOutcome } from "../../exit_code.ts";
import { EXIT_FAILED, EXIT_OK, EXIT_TRY_AGAIN } from "../../../base/exit_codes.ts";
import { interruptible } from "../../interruption.ts";
import { printable } from "../../../base/text/printable.ts";
import { describePause } from "../../../diagnosis/text.ts";
import { openZooKeeper } from "../../../coordination/command_session.ts";
import { confirmEarlierTerms } from "../../../hosts/fencing/open_claims.ts";
import { askStatus } from "../../../switchover/target_check.ts";

const DEFAULT_TIMEOUT_MS = 30_000;
const ASK_LIMIT_MS = 5000;
const NO_FAILOVERS = "there are no failovers to pause";

/** Pauses failovers and prints the current leader. */
export async function pause(context: CommandContext): Promise<number> {
  const { options } = context;
  const timeoutMs = options.durationMs("timeout") ?? DEFAULT_TIMEOUT_MS;
  const configuration = requireZooKeeper(await loadFor(context), NO_FAILOVERS);
  const wanted: Pause = {
    since: new Date().toISOString(),
    by: `${await currentUser() ?? "unknown"}@${Deno.hostname()}`,
    reason: options.text("reason") ?? null,
  };
  return await inSession(configuration, context, async (zk, { layout, signal }) => {
    const acl = nodeAcl(configuration.zookeeper);
    const isForced = options.flag("force");
    await recordAction(zk, "pause", {
      zookeeper: configuration.zookeeper,
      detail: options.text("reason"),
      createsCluster: isForced,
      signal,
    });
    const askAwaited = (master: string, signal: AbortSignal) =>
      askAwaitedHolder(configuration, master, signal);
    const outcome = await asStateError(
      "pause failovers",
      () => pauseFailovers(zk, wanted, { layout, acl, isForced, timeoutMs, askAwaited, signal }),
    );
    const code = outcome.kind === "paused" ? EXIT_OK : EXIT_TRY_AGAIN;
    const isVacant = outcome.kind === "paused" && !outcome.leader && !outcome.held;
    const elected = isVacant ? await findElected(zk, { configuration, layout, signal }) : undefined;
    const message = pauseMessage(outcome, {
      timeoutMs,
      elected,
      hasFencing: Boolean(configuration.fencing),
    });
    return printOutcome({ code, message, json: outcomeJson(outcome, message) }, context);
  });
}

/** A pause does not stop a master that was elected before it, and is still starting or waiting for a lease. */
async function findElected(
  zk: ZooKeeper,
  { configuration, layout, signal }: {
    configuration: Configuration;
    layout: ElectionLayout;
    signal: AbortSignal;
  },
): Promise<string | undefined> {
  const find = async (signal: AbortSignal): Promise<string | undefined> => {
    const [first] = await readLatchNodes(zk, layout, { signal });
    const status = first && await askStatus(configuration, first.participant, { signal });
    return status?.isElected || status?.role === "leader" ? first!.participant : undefined;
  };
  // The pause is in force, whatever happens here.
  return await abandonAfter(find, { act: "The question", timeoutMs: ASK_LIMIT_MS, signal })
    .catch(() => undefined);
}

/** Undefined during the first question and the first attempt, which belong to a normal failover. */
async function askAwaitedHolder(
  configuration: Configuration,
  master: string,
  signal: AbortSignal,
): Promise<string | undefined> {
  const { fencing, awaitedClaim: wait } = await askStatus(configuration, master, { signal }) ?? {};
  if (wait?.for === "cleanup" || wait?.for === "disk") return wait.master;
  if (fencing === undefined || wait === undefined || wait.for === "lease") return undefined;
  const isBrief = wait.for === "agent" || wait.for === "answer" && wait.inMs === undefined;
  return isBrief && wait.problem === undefined ? undefined : wait.master;
}

/** Ends a pause of failovers. */
export async function resume(context: CommandContext): Promise<number> {
  const configuration = requireZooKeeper(await loadFor(context), NO_FAILOVERS);
  return await inSession(configuration, context, async (zk, { layout, signal }) => {
    await recordAction(zk, "resume", { zookeeper: configuration.zookeeper, signal });
    const ended = await asStateError(
      "resume failovers",
      () => resumeFailovers(zk, { layout, signal }),
    );
    const message = ended === undefined
      ? "failovers are not paused"
      : `failovers are enabled again; they were paused ${describePause(ended)}`;
    const outcome = ended === undefined ? "not-paused" : "resumed";
    const json = JSON.stringify({ outcome, message });
    return printOutcome({ code: EXIT_OK, message, json }, context);
  });
}

/** Ends the restrictions that failsafe mode puts on failovers. */
export async function resetFailsafe(context: CommandContext): Promise<number> {
  const configuration = requireZooKeeper(await loadFor(context), "there is no failsafe mode");
  return await inSession(configuration, context, async (zk, { layout, signal }) => {
    await recordAction(zk, "reset-failsafe", { zookeeper: configuration.zookeeper, signal });
    const isForced = context.options.flag("force");
    if (isForced) {
      // Before the reset, after which a new term can begin.
      await asStateError(
        "confirm the claims",
        () => confirmEarlierTerms(zk, { configuration, layout, signal }),
      );
    }
    const outcome = await asStateError(
      "reset failsafe mode",
      () => resetRecord(zk, { layout, isForced, signal }),
    );
    if (outcome.kind === "refused") {
      context.printError(
        `masterd: ${
          printable(outcome.leader)
        } may still be running, and a running leader needs no reset. ` +
          "If you are sure that it is stopped, add --force, which risks the loss of its unsaved files, " +
          "and a second copy and mount if it still runs",
      );
      return EXIT_FAILED;
    }
    context.print("failsafe mode has forgotten all masters and candidates that do not run");
    return EXIT_OK;
  });
}

async function inSession(
  { zookeeper }: Configuration,
  context: CommandContext,
  act: (
    zk: ZooKeeper,
    options: { layout: ElectionLayout; signal: AbortSignal },
  ) => Promise<number>,
): Promise<number> {
  return await interruptible(context, async (signal) => {
    await using zk = await openZooKeeper(zookeeper, { signal });
    return await act(zk, { layout: electionLayout(zookeeper.namespace), signal });
  }, (error) => `${errorMessage(error)}; check the result with \`masterd status\``);
}

function pauseMessage(
  outcome: PauseOutcome,
  { timeoutMs, ...others }: { timeoutMs: number } & Parameters<typeof whoLeads>[1],
): string {
  switch (outcome.kind) {
    case "no-leader":
      return `not paused: there was no leader for ${timeoutMs / 1000} s; ` +
        "with --force there is no leader until `masterd resume`";
    case "switchover":
      return `not paused: a switchover was in progress for ${timeoutMs / 1000} s`;
    case "timeout":
      return `ZooKeeper did not answer within ${timeoutMs / 1000} s; ` +
        "check with `masterd status` whether failovers are paused";
    case "paused": {
      const { pause, isNew } = outcome;
      const fact = isNew ? "failovers are paused" : "failovers were already paused";
      return `${fact} ${describePause(pause)}; ${whoLeads(outcome, others)}`;
    }
  }
}

function whoLeads(
  { leader, held }: Extract<PauseOutcome, { kind: "paused" }>,
  { elected, hasFencing }: { elected: string | undefined; hasFencing: boolean },
): string {
  if (leader !== undefined) return `${printable(named(leader))} remains the leader`;
  if (held !== undefined) {
    const state = hasFencing ? "starts no fencing until `masterd resume`" : "is already elected";
    return `${printable(held.elected)} ${state}, and leads as soon as ` +
      `${printable(held.awaited)} confirms its cleanup, or is known to be off`;
  }
  if (elected === undefined) {
    return "there is no leader, and there will be none until `masterd resume`";
  }
  return `${printable(elected)} is already elected, and can still start the service. ` +
    "To prevent that, run `masterd program stop`. If it fails, there may be no leader until `masterd resume`";
}

function outcomeJson(outcome: PauseOutcome, message: string): string {
  if (outcome.kind !== "paused") return JSON.stringify({ outcome: outcome.kind, message });
  const { isNew, leader, pause: { since, by, reason } } = outcome;
  const name = leader === undefined ? null : printable(named(leader));
  return JSON.stringify({
    outcome: isNew ? "paused" : "already-paused",
    message,
    paused: { since, by, reason },
    leader: name,
  });
}
