import * as v from "valibot";
import {
  type Acl,
  isZkError,
  joinPath,
  orGone,
  parentPath,
  type Watcher,
  type ZooKeeper,
} from "#zookeeper";
import { readChildren } from "./candidates.ts";
import { watchUntil } from "./watch_loop.ts";
import { sha256 } from "../base/checksum.ts";
import { encodeJson, parseObject } from "../base/json_document.ts";
import { tryParse } from "../base/schema.ts";

const BOOT_DIGITS = 12;

/** The length of a lease that a timer can wait for. */
export const LeaseMs = v.pipe(v.number(), v.gtValue(0), v.ltValue(2 ** 31));

/** The registration of a master. */
export interface Registration {
  /** The master, `host:port`. */
  participant: string;
  version: string;
  /** The process of the master. */
  process?: {
    pid: number;
    startedAt: string;
    bootId?: string;
    startId?: string;
  };
  /** Identifies the process in failsafe mode; a candidate without it gives no promises. */
  memberId?: string;
  /** No lease lasts longer than this after the write; a candidate without it must not be evicted. */
  leaseMs?: number;
  /** The master was asked to stop while it led; see stopping_leader.ts. */
  isStopping?: true;
}

/** A master with a session. */
export interface RegisteredMaster extends Pick<Registration, "participant" | "memberId"> {
  version?: string;
  owner: bigint;
  path: string;
}

/** Reads all registrations. Only their list is watched, because each heartbeat writes one. */
export async function readRegistrations(
  zk: ZooKeeper,
  parent: string,
  { watch, signal }: { watch?: Watcher; signal: AbortSignal },
): Promise<RegisteredMaster[]> {
  const paths = (await readChildren(zk, parent, { watch, signal }))
    .map((name) => joinPath(parent, name));
  const nodes = await Promise.all(paths.map((path) => orGone(zk.getData(path, { signal }))));
  return nodes.flatMap((node, index) => {
    if (node === undefined) return [];
    const { participant, memberId, version } = parseObject(node.data);
    if (typeof participant !== "string") return [];
    const member = {
      ...(typeof version === "string" && { version }),
      ...(typeof memberId === "string" && { memberId }),
    };
    return [{ participant, ...member, owner: node.stat.ephemeralOwner, path: paths[index]! }];
  });
}

/** The process of a registered master. Both identifiers serve only for comparisons. */
export interface MasterProcess {
  participant: string;
  process: string;
  /** Of its host. It may be shown, unlike the ID that it is derived from. */
  boot: string | undefined;
}

/** Reads the registration of a master again. Undefined if its session has ended. */
export async function readProcess(
  zk: ZooKeeper,
  { participant, path }: RegisteredMaster,
  signal: AbortSignal,
): Promise<MasterProcess | undefined> {
  const node = await orGone(zk.getData(path, { signal }));
  if (node === undefined) return undefined;
  const { pid, startedAt, bootId, startId } = parseObject(node.data);
  const boot = typeof bootId === "string"
    ? sha256(JSON.stringify([bootId, startId])).slice(0, BOOT_DIGITS)
    : undefined;
  return { participant, process: JSON.stringify([participant, pid, startedAt]), boot };
}

/** Waits for the next heartbeat of a master. Returns false if its session ends first. */
export async function untilHeartbeat(
  zk: ZooKeeper,
  participant: string,
  { parent, signal }: { parent: string; signal: AbortSignal },
): Promise<boolean> {
  // After a restart, the master's former session may still be registered, too.
  const paths = (await readRegistrations(zk, parent, { signal }))
    .filter((one) => one.participant === participant).map(({ path }) => path);
  let first: (number | undefined)[] | undefined;
  return await watchUntil(zk, async (round) => {
    const stats = await Promise.all(paths.map((path) => zk.exists(path, round)));
    const before = first ??= stats.map((stat) => stat?.version);
    if (stats.some((stat, index) => stat && stat.version !== before[index])) return true;
    return stats.some(Boolean) ? undefined : false;
  }, { signal });
}

/** Encodes a registration as JSON. */
export function encodeRegistration(
  { participant, version, process, memberId, leaseMs, isStopping }: Registration,
): Uint8Array {
  return encodeJson({ participant, version, ...process, memberId, leaseMs, isStopping });
}

/** The length of the lease in a registration, if it has a valid one. */
export function decodeLeaseMs(data: Uint8Array): number | undefined {
  return tryParse(LeaseMs, parseObject(data).leaseMs);
}

/** Whether a registration is that of a leader that stops. */
export function announcesStop(data: Uint8Array): boolean {
  return parseObject(data).isStopping === true;
}

/**
 * Creates the ephemeral registration node and its missing parents. The name is unique to this
 * session, so an existing node was created by an earlier attempt whose reply was lost.
 */
export async function register(
  zk: ZooKeeper,
  node: { path: string; data: Uint8Array; acl: readonly Acl[] },
  signal: AbortSignal,
): Promise<void> {
  const { path, data, acl } = node;
  await zk.createPath(parentPath(path), { acl, signal });
  await zk.create(path, data, { mode: "ephemeral", acl, signal }).catch((error) => {
    if (!isZkError(error, "NodeExists")) throw error;
  });
}
