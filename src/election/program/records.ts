/**
 * How operators control the program. One persistent node says that it is stopped. Everything else is a request: an
 * ephemeral node that names the sessions that must act, so that no successor repeats it. Each master replies in a
 * persistent node of its own, which also shows that its version knows all this.
 * @module
 */
import * as v from "valibot";
import { isZkError, type Watcher, type ZooKeeper } from "zookeeper";
import { encodeJson, parseObject } from "../../base/json_document.ts";
import { Flag, tryParse, validItems } from "../../base/schema.ts";
import { shortText } from "../../base/text/printable.ts";
import type { ElectionLayout } from "../layout.ts";
import { decodePause, type Pause } from "../pause.ts";

const FORMAT = 1;
/** Of requests at a time, and therefore of replies. */
export const MAX_REQUESTS = 50;
const MAX_MESSAGE = 600;

export const PROGRAM_ACTIONS = ["reload", "restart", "stop", "start"] as const;
export type ProgramAction = typeof PROGRAM_ACTIONS[number];

/** Who has stopped the program, when and why; stored like a pause. */
export type ProgramStop = Pause;

export type ProgramRequest = v.InferOutput<typeof ProgramRequest>;
const ProgramRequest = v.object({
  action: v.picklist(PROGRAM_ACTIONS),
  /** Decimal digits. */
  sessions: v.array(v.string()),
  isForced: Flag,
});

/** What one master has done. */
export type ProgramReply = v.InferOutput<typeof ProgramReply>;
const ProgramReply = v.object({
  outcome: v.picklist(["done", "refused", "failed"]),
  /** Empty if there was nothing to do. */
  message: v.pipe(v.string(), v.transform((text) => shortText(text, MAX_MESSAGE))),
  /** Whether it is about the leader's program. */
  isLeader: Flag,
});

/** The node of a master. */
export type ProgramReplies = v.InferOutput<typeof ProgramReplies>;
const ProgramReplies = v.object({
  hasCommand: Flag,
  /** The session that was asked tells a master from a former host with its address. */
  replies: validItems(
    v.object({ id: v.string(), session: v.string(), ...ProgramReply.entries }),
    MAX_REQUESTS,
  ),
});

export function encodeRecord(record: ProgramRequest | ProgramReplies): Uint8Array {
  return encodeJson({ format: FORMAT, ...record });
}

export function decodeRequest(data: Uint8Array): ProgramRequest | undefined {
  const document = parseObject(data);
  return document.format === FORMAT ? tryParse(ProgramRequest, document) : undefined;
}

export function decodeReplies(data: Uint8Array): ProgramReplies | undefined {
  const document = parseObject(data);
  return document.format === FORMAT ? tryParse(ProgramReplies, document) : undefined;
}

/** Undefined if the program is not stopped. The node stops it regardless of its content and its ACL. */
export async function readProgramStop(
  zk: ZooKeeper,
  { layout: { program: { stop: path } }, watch, signal }: {
    layout: ElectionLayout;
    watch?: Watcher;
    signal: AbortSignal;
  },
): Promise<ProgramStop | undefined> {
  try {
    if (await zk.exists(path, { watch, signal }) === undefined) return undefined;
    const { since, by, reason } = decodePause(await zk.getData(path, { signal }));
    return { since: shortText(since), by: shortText(by), reason: reason && shortText(reason, 300) };
  } catch (error) {
    if (isZkError(error, "NoNode")) return undefined;
    if (isZkError(error, "NoAuth")) return { since: "unknown", by: "unknown", reason: null };
    throw error;
  }
}
