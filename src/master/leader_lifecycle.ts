import { abandonAfter, aborted } from "../base/async/abortable.ts";
import { AnySignal } from "../base/async/any_signal.ts";
import { backoff } from "../base/async/backoff.ts";
import { delay } from "../base/async/delay.ts";
import { formatHostPort } from "../config/values/host_port.ts";
import type { LeaderAddress, Leadership, LeadershipEnd } from "../election/leadership.ts";
import type { ProgramFollower } from "../election/program/follower.ts";
import type { HighAvailabilityServices } from "../coordination/services.ts";
import { asError, describeError, type Logger } from "../base/log/logger.ts";
import type { LeaderCommand } from "./leader_command.ts";
import type { MasterObserver } from "./master_observer.ts";
import type { MasterRole } from "./role.ts";
import type { FencedLeadership, StateService } from "./state/state_service.ts";
import { waitUnless } from "../supervisor/cool_down.ts";
import type { VirtualIps } from "../supervisor/virtual_ip/virtual_ips.ts";
import type { WorkerRegistry } from "./worker_registry.ts";

/** What a master needs to take part in elections. */
export interface Candidate {
  services: Pick<
    HighAvailabilityServices,
    "campaign" | "connection" | "canAnotherLead" | "isOnlyMaster"
  >;
  /** The address of this master; published while it leads. */
  address: LeaderAddress;
  role: Pick<MasterRole, "change">;
  workers: Pick<WorkerRegistry, "open" | "close">;
  /** Absent where no state is kept. */
  state?: Pick<StateService, "open"> & Partial<Pick<StateService, "prepare">>;
  /** Absent where no command is configured. */
  command?: Pick<LeaderCommand, "untilClean" | "standBy" | "prepare" | "start" | "endCoolDown">;
  /** Absent without ZooKeeper. */
  program?: Pick<ProgramFollower, "untilCurrent" | "nextStart">;
  /** Absent where none are configured. */
  virtualIps?: Pick<VirtualIps, "hold">;
  observer?: Pick<MasterObserver, "elected" | "published" | "leadershipEnded">;
  /** Called with the reason why this master is out of the election, and with undefined when it is back. */
  onProblem?: (problem: string | undefined) => void;
  logger: Logger;
  /** How long publishing the address, and releasing leadership, may take. */
  stepTimeoutMs?: number;
  /** Pauses after failed attempts. */
  pauses?: { initialMs: number; maxMs: number };
}

/**
 * Takes part in elections, and leads after winning one, until the signal aborts. Delays between attempts occur
 * only without leadership, so that another master can lead meanwhile. Rejects with the signal's reason.
 */
export async function takePartInElections(
  candidate: Candidate,
  signal: AbortSignal,
): Promise<void> {
  const { logger, pauses = { initialMs: 500, maxMs: 30_000 } } = candidate;
  let pause = backoff(pauses);
  while (true) {
    try {
      const end = await leadOnce(candidate, signal);
      pause = backoff(pauses);
      if (end.kind === "gave-up") await coolDown(end, candidate, signal);
    } catch (error) {
      if (signal.aborted) throw signal.reason;
      const pauseMs = Math.round(pause.next().value);
      logger.warn("could not become leader", { error: error as Error, pauseMs });
      candidate.onProblem?.(describeError(error));
      await delay(pauseMs, { signal });
    }
  }
}

/** Waits until this master is elected, leads, and then releases leadership. */
async function leadOnce(candidate: Candidate, signal: AbortSignal): Promise<LeadershipEnd> {
  const { role, workers, observer, logger } = candidate;
  signal.throwIfAborted();
  const leadership = await standBy(candidate, signal);
  const { leaderSessionId, epoch, lost, handover } = leadership;
  using ended = new AnySignal([signal, lost, handover]);
  logger.info("leadership acquired", { leaderSessionId, epoch });
  try {
    observer?.elected?.(leadership);
    workers.open(leadership);
    const end = await lead(leadership, candidate, ended.signal);
    observer?.leadershipEnded?.(leadership, end);
    return end;
  } finally {
    workers.close();
    role.change({ kind: "leadership-ended" });
    await release(leadership, candidate);
  }
}

/** Waits for the election. A hot standby initializes itself meanwhile. */
async function standBy(
  { services, address, state, command, onProblem }: Candidate,
  signal: AbortSignal,
): Promise<Leadership> {
  await command?.untilClean(signal);
  await using _ = command?.standBy(address, signal);
  const participant = formatHostPort({ host: address.host, port: address.webuiPort });
  const onQueued = () => onProblem?.(undefined);
  // Only ZooKeeper has a queue.
  if (services.connection.value.kind === "none") onQueued();
  // These steps overlap with the write that confirms the leadership.
  const onTurn = (): void => {
    command?.prepare();
    state?.prepare?.();
  };
  return await services.campaign({ participant, onQueued, onTurn, signal });
}

/**
 * All steps of a leader, in order. Every step ends when the signal aborts. On return the command is stopped
 * first, then the other steps are undone; only after that may leadership be released.
 */
async function lead(
  leadership: Leadership,
  candidate: Candidate,
  signal: AbortSignal,
): Promise<LeadershipEnd> {
  const { services, address, role, observer } = candidate;
  await using state = isFenced(leadership) ? candidate.state?.open(leadership) : undefined;
  const recovery = await state?.recover({ address, signal });
  if (recovery !== undefined && recovery.kind !== "recovered") return recovery;

  await using ips = candidate.virtualIps?.hold(leadership, signal);
  if (ips !== undefined && !await ips.ready) return await ips.end;

  if (candidate.command && candidate.program) {
    await candidate.program.untilCurrent(leadership, signal);
    if (signal.aborted) return { kind: "ended" };
  }
  await using command = candidate.command?.start(leadership, {
    address,
    environment: recovery?.environment,
    sessionTimeoutMs: sessionTimeoutOf(services),
    canAnotherLead: services.canAnotherLead,
    isOnlyMaster: services.isOnlyMaster,
    signal,
  });
  if (command !== undefined && !await command.ready) return await command.end;

  const end = command?.end ?? aborted(signal).then((): LeadershipEnd => ({ kind: "ended" }));
  const ends = [end, ips?.end ?? end];
  if (recovery?.checked) {
    // Clients of a published leader find its state checked.
    const hasEnded = await Promise.race([recovery.checked, ...ends]) !== undefined;
    if (hasEnded || signal.aborted) return await Promise.race(ends);
  }

  await publish(leadership, candidate, signal);
  role.change({ kind: "published", leadership });
  observer?.published?.(leadership);
  return await Promise.race(ends);
}

/** Lets the other masters go first. Unless this one has refused to lead, that ends when none of them can. `program start` always ends it. */
async function coolDown(
  { reason, coolDownMs, retryMs }: LeadershipEnd & { kind: "gave-up" },
  { services, command, program, onProblem, logger }: Candidate,
  signal: AbortSignal,
): Promise<void> {
  logger.error("gave up leadership", { reason, coolDownMs });
  onProblem?.(`it gave up leadership: ${reason}`);
  const isNeeded = async (signal: AbortSignal) =>
    retryMs !== undefined && await services.canAnotherLead?.(signal) === false;
  using ended = new AnySignal(program ? [signal, program.nextStart] : [signal]);
  const waiting = { ms: coolDownMs, firstCheckMs: retryMs, signal: ended.signal };
  const isEarly = await waitUnless(isNeeded, waiting);
  signal.throwIfAborted();
  if (isEarly) logger.warn("ending the cool-down because no other master can lead");
  command?.endCoolDown();
  logger.info("the cool-down has ended: taking part in elections again");
}

async function publish(
  leadership: Leadership,
  { address, logger, stepTimeoutMs = 10_000 }: Candidate,
  signal: AbortSignal,
): Promise<void> {
  await abandonAfter((limited) => leadership.publish(address, { signal: limited }), {
    act: "Publishing the leader's address",
    timeoutMs: stepTimeoutMs,
    signal,
  });
  logger.info("leader address published", { ...address, epoch: leadership.epoch });
}

/** Never fails: if ZooKeeper is unreachable, leadership ends with its session. */
async function release(
  leadership: Leadership,
  { logger, stepTimeoutMs = 10_000 }: Candidate,
): Promise<void> {
  const { epoch, lost, handover } = leadership;
  // Logged before the release, which can take until its timeout.
  if (lost.aborted) logger.warn("leadership lost", { epoch, reason: asError(lost.reason) });
  else if (handover.aborted) {
    logger.info("releasing leadership on request", { epoch, reason: asError(handover.reason) });
  }
  try {
    await abandonAfter(() => leadership.release(), {
      act: "Releasing leadership",
      timeoutMs: stepTimeoutMs,
    });
    logger.info("leadership released", { epoch });
  } catch (error) {
    logger.warn("could not release leadership", { epoch, error: asError(error) });
  }
}

/** Servers may grant a shorter session than was configured, and with it a shorter lease. */
function sessionTimeoutOf({ connection }: Candidate["services"]): number | undefined {
  const { value } = connection;
  return value.kind === "connected" ? value.sessionTimeoutMs : undefined;
}

function isFenced(leadership: Leadership): leadership is FencedLeadership {
  return leadership.fence !== undefined;
}
