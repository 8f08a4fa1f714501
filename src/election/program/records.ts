/**
 * How operators control the program. One persistent node says that it is stopped. Everything else is a request: an
 * ephemeral node that names the sessions that must act, so that no successor repeats it. Each master replies in a
 * persistent node of its own.
 * @module
 */
import * as v from "valibot";
import { isZkError, statIfAllowed, type Watcher, type ZooKeeper } from "#zookeeper";
import { encodeJson, parseObject } from "../../base/json_document.ts";
import { Count, Flag, orAbsent, Printable, tryParse, validItems } from "../../base/schema.ts";
import { shortText } from "../../base/text/printable.ts";
import type { ElectionLayout } from "../layout.ts";
import { decodePause, type Pause } from "../pause.ts";
import { pollUnreadable, type Round } from "../watch_loop.ts";

const FORMAT = 1;
/** Of requests at a time, and therefore of replies. */
export const MAX_REQUESTS = 50;
const MAX_MESSAGE = 2000;
export const MAX_OUTPUT_LINES = 20;

export const PROGRAM_ACTIONS = ["reload", "restart", "stop", "start"] as const;
export type ProgramAction = typeof PROGRAM_ACTIONS[number];

/** Who has stopped the program, when and why; stored like a pause. */
export interface ProgramStop extends Pause {
  /** Only this unit and those after it are stopped. */
  unit?: string;
}

export type ProgramRequest = v.InferOutput<typeof ProgramRequest>;
const ProgramRequest = v.object({
  /** A master does not reply to an action that it does not know. */
  action: v.picklist([
    ...PROGRAM_ACTIONS,
    "validate",
    "program-output",
    "validation-output",
    "read-save",
    "hidden-texts",
  ]),
  /** Decimal digits. */
  sessions: v.array(v.string()),
  isForced: Flag,
  skipsValidation: orAbsent(v.boolean()),
  /** For `hidden-texts`. The reply has a line of output for each. */
  references: orAbsent(validItems(Printable, MAX_OUTPUT_LINES)),
});

const Line = v.pipe(v.string(), v.transform((text) => shortText(text, MAX_MESSAGE)));

/** What one master has done. */
export type ProgramReply = v.InferOutput<typeof ProgramReply>;
const ProgramReply = v.object({
  outcome: v.picklist(["done", "refused", "failed"]),
  /** Empty if there was nothing to do. */
  message: Line,
  /** The last lines of the program or of its validation. */
  output: orAbsent(validItems(Line, MAX_OUTPUT_LINES)),
  /** Whether it is about the leader's program. */
  isLeader: Flag,
});

/** The node of a master. */
export type ProgramReplies = v.InferOutput<typeof ProgramReplies>;
const ProgramReplies = v.object({
  hasCommand: Flag,
  /** The timeout of masterd.jobmanager.validate; absent if the master has none. */
  validationMs: orAbsent(v.pipe(Count, v.maxValue(2 ** 29))),
  /** The units from which it can stop the program; empty for a command. */
  units: orAbsent(v.array(Line)),
  /** The session that was asked tells a master from a former host with its address. */
  replies: validItems(
    v.object({ id: v.string(), session: v.string(), ...ProgramReply.entries }),
    MAX_REQUESTS,
  ),
});

/** What a master has said, and below it the output that it quotes. */
export function replyText(
  { participant, message, output = [] }: {
    participant: string;
    message: string;
    output?: readonly string[];
  },
): string {
  return [`${participant}: ${message}`, ...output.map((line) => `  | ${line}`)].join("\n");
}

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
  { layout: { program: { stop: path } }, watch, wakeAt, signal }: {
    layout: ElectionLayout;
    watch?: Watcher;
    wakeAt?: Round["wakeAt"];
    signal: AbortSignal;
  },
): Promise<ProgramStop | undefined> {
  try {
    if (await statIfAllowed(zk, path, { watch, signal }) === undefined) return undefined;
    const node = await zk.getData(path, { signal });
    const { since, by, reason } = decodePause(node);
    const { format, unit } = parseObject(node.data);
    return {
      since: shortText(since),
      by: shortText(by),
      reason: reason && shortText(reason, 300),
      ...format === FORMAT && typeof unit === "string" && { unit: shortText(unit) },
    };
  } catch (error) {
    if (isZkError(error, "NoNode")) return undefined;
    if (!isZkError(error, "NoAuth")) throw error;
    pollUnreadable({ wakeAt });
    return { since: "unknown", by: "unknown", reason: null };
  }
}
