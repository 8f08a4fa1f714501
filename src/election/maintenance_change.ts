import {
  type Acl,
  isZkError,
  joinPath,
  orGone,
  parentPath,
  retryOnConnectionLoss,
  type TransactionStep,
  type ZooKeeper,
} from "#zookeeper";
import { abandonAfter } from "../base/async/abortable.ts";
import { delay, poll } from "../base/async/delay.ts";
import { monotonicNow } from "../base/clock.ts";
import { type Candidate, readElection, REJOIN_LIMIT_MS } from "./candidates.ts";
import type { ElectionLayout } from "./layout.ts";
import {
  decodeMaintenance,
  encodeMaintenance,
  findMaintenance,
  type Maintenance,
} from "./maintenance.ts";
import { readPausedLeader } from "./pause.ts";
import { type MasterProcess, readProcess, readRegistrations } from "./registration.ts";
import { bestOf } from "./switchover/plan.ts";

export interface MaintenanceOptions {
  layout: ElectionLayout;
  acl: readonly Acl[];
  /** The limit of each step. If ZooKeeper exceeds it, a TimeoutError is thrown, and the outcome is unknown. */
  timeoutMs: number;
  /** The clock for waits on masters. */
  now?: () => number;
  signal: AbortSignal;
}

export interface EnterOptions extends MaintenanceOptions {
  /** Continues although no other master leads. */
  isForced: boolean;
  /** Returns the reason if it fails, or a refusal that `isForced` does not override. */
  switchOver: (to: string) => Promise<string | EnterOutcome & { kind: "refused" } | undefined>;
  /** Called if a master of this host is starting to lead, and cannot be replaced yet. */
  onWait?: (message: string) => void;
}

export interface MaintenanceState {
  entries: readonly Maintenance[];
  /** Of their node; undefined if it does not exist. */
  version: number | undefined;
  queue: readonly Candidate[];
  /** The first candidate, if it is published. */
  leader: Candidate | undefined;
  /** The names of the running masters. */
  masters: readonly string[];
}

export type EnterOutcome =
  | { kind: "refused"; problem: string; ignoresForce?: boolean }
  /** `ignored`: the entry exists, but its master is still in the queue. */
  | { kind: "entered" | "ignored"; state: MaintenanceState };

const INTERVAL_MS = 100;
const JOIN_LIMIT_MS = 5000;

/**
 * Moves leadership away, and only then writes the entry: the old leader must be able to return if the new one
 * fails to start. The write checks that another master still leads, so concurrent commands cannot remove all masters.
 */
export async function enterMaintenance(
  zk: ZooKeeper,
  entry: Maintenance,
  options: EnterOptions,
): Promise<EnterOutcome> {
  const { isForced, timeoutMs, now = monotonicNow, signal } = options;
  const isAffected = ({ participant }: Candidate) => findMaintenance([entry], participant);
  let deadline = now() + timeoutMs;
  let hasSwitched = false;
  let unpublished: { problem?: string } | undefined;
  let failed: { problem: string; from: string } | undefined;
  while (true) {
    const state = await waitForOthers(zk, { name: entry.name, count: 1 }, options);
    const entries = [...without(state.entries, entry.name), entry];
    const others = otherMasters(state, entry.name);
    const { leader, version, queue: [first] } = state;
    // A failed switchover is not final if the leader is gone: it may have died, and a failover replaces it.
    if (failed && state.queue.some(({ participant }) => participant === failed?.from)) {
      return { kind: "refused", problem: failed.problem };
    }
    if (leader && isAffected(leader) && others.length > 0 && !hasSwitched) {
      const problem = await options.switchOver(bestOf(others)!.participant);
      if (typeof problem === "object") return problem;
      if (problem !== undefined && !isForced) failed = { problem, from: leader.participant };
      hasSwitched = true;
      deadline = now() + timeoutMs;
      continue;
    }
    // The entry may be that of an earlier attempt whose reply was lost.
    if (isForced || findMaintenance(state.entries, entry.name)) {
      if (await write(zk, entries, { ...options, version })) break;
    } else if (others.length === 0) {
      return { kind: "refused", problem: "no other master could take over" };
    } else if (leader === undefined && await arePaused(zk, others, options)) {
      return { kind: "refused", problem: "no other master takes over before `masterd resume`" };
    } else if (!leader && first && isAffected(first) && !unpublished) {
      // Its start may hang. A refusal is not final, because it may not have been elected yet.
      const problem = await options.switchOver(bestOf(others)!.participant);
      if (typeof problem === "object") return problem;
      unpublished = { problem };
      if (problem === undefined) deadline = now() + timeoutMs;
      else options.onWait?.(`waiting for the start on ${first.participant}: ${problem}`);
    } else if (now() >= deadline) {
      const problem = unpublished?.problem ?? "no other master has become the leader";
      return { kind: "refused", problem };
    } else if (leader && others.includes(leader)) {
      failed = undefined;
      if (await write(zk, entries, { ...options, version, leader })) break;
    }
    await delay(INTERVAL_MS, { signal });
  }
  const state = await waitFor(zk, ({ queue }) => !queue.some(isAffected), options);
  if (state.queue.some(isAffected)) return { kind: "ignored", state };
  // The operator is told whether the leader has a standby, which may have stepped aside for the switchover.
  return {
    kind: "entered",
    state: await waitForOthers(zk, { name: entry.name, count: 2 }, options),
  };
}

/** The masters that remain in the queue when this host or master is in maintenance. */
export function otherMasters({ entries, queue }: MaintenanceState, name: string): Candidate[] {
  return queue.filter(({ isMaster, participant }) =>
    isMaster && !findMaintenance([...entries, { name }], participant)
  );
}

/** Reads the state. If it has fewer than `count` other masters, waits briefly for running ones to join the queue. */
export function waitForOthers(
  zk: ZooKeeper,
  { name, count }: { name: string; count: number },
  options: MaintenanceOptions,
): Promise<MaintenanceState> {
  const haveJoined = (state: MaintenanceState): boolean => {
    const running = state.masters.filter((one) =>
      !findMaintenance([...state.entries, { name }], one)
    );
    return otherMasters(state, name).length >= Math.min(count, running.length);
  };
  return waitFor(zk, haveJoined, { ...options, limitMs: REJOIN_LIMIT_MS });
}

/**
 * Removes the entries of a host and its masters, or that of one master, and waits briefly for them to join. `restored`
 * are entries of that host to put in their place. `onLate` returns for how much longer to wait if they have not joined.
 */
export async function leaveMaintenance(
  zk: ZooKeeper,
  name: string,
  options: MaintenanceOptions & { restored?: readonly Maintenance[]; onLate?: () => number },
): Promise<MaintenanceState> {
  const { restored = [] } = options;
  while (true) {
    const { entries, version } = await readMaintenanceState(zk, options);
    const rest = without(entries, name);
    if (rest.length === entries.length) break;
    if (await write(zk, [...rest, ...restored], { ...options, version })) break;
  }
  const haveJoined = ({ masters, queue }: MaintenanceState) =>
    masters.filter((master) =>
      findMaintenance([{ name }], master) && !findMaintenance(restored, master)
    )
      .every((master) => queue.some(({ participant }) => participant === master));
  const state = await waitFor(zk, haveJoined, { ...options, timeoutMs: JOIN_LIMIT_MS });
  if (haveJoined(state) || options.onLate === undefined) return state;
  return await waitFor(zk, haveJoined, { ...options, limitMs: options.onLate() });
}

/** The running masters of a host, or that at `host:port`. */
export function readProcessesOn(
  zk: ZooKeeper,
  name: string,
  { layout, timeoutMs, signal }: MaintenanceOptions,
): Promise<MasterProcess[]> {
  const read = async (signal: AbortSignal): Promise<MasterProcess[]> => {
    const masters = (await readRegistrations(zk, layout.masters, { signal }))
      .filter(({ participant }) => findMaintenance([{ name }], participant));
    const processes = await Promise.all(masters.map((master) => readProcess(zk, master, signal)));
    return processes.filter((process) => process !== undefined);
  };
  const limit = { act: "Reading the masters", timeoutMs, signal };
  return abandonAfter((signal) => retryOnConnectionLoss(() => read(signal), { signal }), limit);
}

export function readMaintenanceState(
  zk: ZooKeeper,
  { layout, timeoutMs, signal }: MaintenanceOptions,
): Promise<MaintenanceState> {
  const read = async (signal: AbortSignal) => {
    await zk.sync(layout.maintenance, { signal });
    const [node, election, registrations] = await Promise.all([
      orGone(zk.getData(layout.maintenance, { signal })),
      readElection(zk, layout, { signal }),
      readRegistrations(zk, layout.masters, { signal }),
    ]);
    return {
      entries: decodeMaintenance(node?.data),
      version: node?.stat.version,
      ...election,
      masters: registrations.map(({ participant }) => participant),
    };
  };
  const limit = { act: "Reading the election", timeoutMs, signal };
  return abandonAfter((signal) => retryOnConnectionLoss(() => read(signal), { signal }), limit);
}

/** Whether a pause keeps all these candidates from leading. */
async function arePaused(
  zk: ZooKeeper,
  candidates: readonly Candidate[],
  { layout, timeoutMs, signal }: MaintenanceOptions,
): Promise<boolean> {
  const read = (signal: AbortSignal) =>
    retryOnConnectionLoss(() => readPausedLeader(zk, layout.pause, { signal }), { signal });
  const pause = await abandonAfter(read, { act: "Reading the pause", timeoutMs, signal });
  return pause !== undefined && !candidates.some(({ participant }) => participant === pause.leader);
}

/** The state that meets the condition, or the last one before `limitMs`, which is the timeout by default. */
async function waitFor(
  zk: ZooKeeper,
  condition: (state: MaintenanceState) => boolean,
  options: MaintenanceOptions & { limitMs?: number },
): Promise<MaintenanceState> {
  return await poll(() => readMaintenanceState(zk, options), condition, {
    ...options,
    timeoutMs: options.limitMs ?? options.timeoutMs,
    intervalMs: INTERVAL_MS,
  });
}

function without(entries: readonly Maintenance[], name: string): Maintenance[] {
  return entries.filter((entry) => !findMaintenance([{ name }], entry.name));
}

/** Returns false if the state has to be read again: it has changed, or the outcome is unknown. */
async function write(
  zk: ZooKeeper,
  entries: readonly Maintenance[],
  { layout, acl, version, leader, timeoutMs, signal }:
    & MaintenanceOptions
    & { version: number | undefined; leader?: Candidate },
): Promise<boolean> {
  const { maintenance: path, switchover: { request } } = layout;
  const data = encodeMaintenance(entries);
  // Creating and deleting the request checks that no switchover is about to replace the leader.
  const checks: TransactionStep[] = leader === undefined ? [] : [
    { kind: "check", path: joinPath(layout.latch, leader.name) },
    { kind: "create", path: request, acl },
    { kind: "delete", path: request },
  ];
  const step: TransactionStep = version === undefined
    ? { kind: "create", path, data, acl }
    : { kind: "setData", path, data, version };
  try {
    await abandonAfter(async (signal) => {
      await zk.createPath(parentPath(request), { acl, signal });
      await zk.multi([...checks, step], { signal });
    }, { act: "Writing to ZooKeeper", timeoutMs, signal });
    return true;
  } catch (error) {
    if (isZkError(error, "ConnectionLoss", "NoNode", "NodeExists", "BadVersion")) return false;
    throw error;
  }
}
