import {
  getDataIfExists,
  isZkError,
  type NodeData,
  statIfAllowed,
  type Watcher,
  type ZooKeeper,
} from "#zookeeper";
import { encodeJson, parseObject } from "../base/json_document.ts";
import { pollUnreadable, type Round } from "./watch_loop.ts";

/** Failovers are paused: the current leader continues, but if it fails, no standby takes over. */
export interface Pause {
  /** When the pause started; for display only. */
  since: string;
  /** Who started it, `user@host`. */
  by: string;
  reason: string | null;
}

/** The version of the format. */
const FORMAT = 1;
/** Limits texts that anyone with write access can store. */
const MAX_TEXT = 300;

/** Encodes a pause as JSON; the writer recognizes its own node by `id`. */
export function encodePause(pause: Pause & { id: string; leader?: string }): Uint8Array {
  return encodeJson({ format: FORMAT, ...pause });
}

/**
 * Decodes a pause. The node pauses failovers regardless of its content; missing values are replaced
 * by default values and the creation time of the node.
 */
export function decodePause({ data, stat }: NodeData): Pause & { id: string | undefined } {
  const { format, id, since, by, reason } = parseObject(data);
  const isOwn = format === FORMAT;
  return {
    id: isOwn ? textOf(id) : undefined,
    since: isOwn && textOf(since) || new Date(Number(stat.ctime)).toISOString(),
    by: isOwn && textOf(by) || "unknown",
    reason: isOwn && textOf(reason) || null,
  };
}

/** The current pause, if there is one; sets a watch on its start and end. */
export async function readPause(
  zk: ZooKeeper,
  path: string,
  options: { watch: Watcher; signal: AbortSignal },
): Promise<Pause & { id: string | undefined } | undefined> {
  const node = await getDataIfExists(zk, path, options);
  return node && decodePause(node);
}

/**
 * Undefined if failovers are not paused. Otherwise `leader` is the master that led at the start of
 * the pause and may lead again; nobody may if the node names none or is unreadable.
 */
export async function readPausedLeader(
  zk: ZooKeeper,
  path: string,
  options: { watch?: Watcher; wakeAt?: Round["wakeAt"]; signal: AbortSignal },
): Promise<{ leader?: string } | undefined> {
  if (await statIfAllowed(zk, path, options) === undefined) return undefined;
  try {
    const { format, leader } = parseObject((await zk.getData(path, options)).data);
    return format === FORMAT ? { leader: textOf(leader) } : {};
  } catch (error) {
    if (isZkError(error, "NoNode")) return undefined;
    if (!isZkError(error, "NoAuth")) throw error;
    pollUnreadable(options);
    return {};
  }
}

function textOf(value: unknown): string | undefined {
  return typeof value === "string" && value !== "" ? value.slice(0, MAX_TEXT) : undefined;
}
