import { parseObject } from "../../base/json_document.ts";

/** The request for a planned switchover. */
export interface SwitchoverRequest {
  /** The UUID of this switchover. */
  id: string;
  /** The new leader and its latch node. */
  target: { participant: string; latchName: string };
  /** The current leader. */
  from: string;
  /**
   * How long other candidates stay out of the queue, each counted from when it first sees the
   * request.
   */
  timeoutMs: number;
  /** The operator accepts the loss of files that are not saved. */
  isForced?: boolean;
}

/** The version of the format; other versions are ignored. */
const FORMAT = 1;

/** The maximum time for which a request can keep candidates out of the queue. */
export const MAX_SWITCHOVER_MS = 600_000;

/** A target that has not confirmed the request by then is given up, however long the timeout is. */
export const CONFIRMATION_LIMIT_MS = 30_000;

/** Encodes a request as JSON. */
export function encodeRequest(request: SwitchoverRequest): Uint8Array {
  return new TextEncoder().encode(JSON.stringify({ format: FORMAT, ...request }));
}

/** Decodes a request; undefined if it is invalid. Too long a timeout is reduced to the maximum. */
export function decodeRequest(bytes: Uint8Array): SwitchoverRequest | undefined {
  const { format, id, target, from, timeoutMs, isForced } = parseObject(bytes);
  if (format !== FORMAT || !isText(id) || !isText(from)) return undefined;
  if (typeof target !== "object" || target === null) return undefined;
  const { participant, latchName } = target as Record<string, unknown>;
  if (!isText(participant) || !isText(latchName)) return undefined;
  if (typeof timeoutMs !== "number" || !(timeoutMs > 0)) return undefined;
  return {
    id,
    target: { participant, latchName },
    from,
    timeoutMs: Math.min(timeoutMs, MAX_SWITCHOVER_MS),
    ...(isForced === true && { isForced }),
  };
}

/** Encodes the confirmation of the target that it is ready for this switchover. */
export function encodeReady(id: string): Uint8Array {
  return new TextEncoder().encode(JSON.stringify({ format: FORMAT, id }));
}

/** Decodes a confirmation: the id of the switchover; undefined if it is invalid. */
export function decodeReady(bytes: Uint8Array): string | undefined {
  const { format, id } = parseObject(bytes);
  return format === FORMAT && isText(id) ? id : undefined;
}

function isText(value: unknown): value is string {
  return typeof value === "string" && value !== "";
}
