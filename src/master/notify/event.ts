import * as v from "valibot";
import { Flag, orAbsent, orNull, Printable } from "../../base/schema.ts";
import { shortText } from "../../base/text/printable.ts";
import { SERVICE_STATES } from "../../api/cluster_document.ts";
import { describeFenceEvent, type FenceEvent } from "../../supervisor/fencing/status.ts";
import { programSuffix } from "../../supervisor/program_words.ts";

const MAX_MESSAGE = 2000;
const MAX_SUMMARY = 200;
const Sentences = v.pipe(v.string(), v.transform((text) => shortText(text, MAX_MESSAGE)));

const Service = v.object({
  state: v.picklist(SERVICE_STATES),
  master: orNull(Printable),
  addresses: v.pipe(v.array(Printable), v.readonly()),
  since: orNull(Printable),
  sentence: Sentences,
});

const Fields = v.object({
  /** The same in all runs for one event. */
  id: v.pipe(v.string(), v.regex(/^[\w.-]{1,200}$/)),
  event: v.picklist(["leader", "no-leader", "verdict", "fence", "test"]),
  /** For display only. */
  at: Printable,
  clusterId: Printable,
  severity: v.picklist(["info", "ok", "warning", "critical"]),
  /** May be absent in stored events. */
  summary: orAbsent(Sentences),
  message: Sentences,
  /** Null for `test` and `fence`; may be absent in stored events. */
  service: orAbsent(v.nullable(Service)),
  /** The name of the most important finding. */
  finding: orNull(Printable),
  advice: orNull(Sentences),
  /** `host:port`. */
  leader: orNull(Printable),
  epoch: orNull(Printable),
  previousLeader: orNull(Printable),
  /** The master that has noticed the event. */
  reportedBy: Printable,
  /** Whether another run may have delivered this event, too. */
  mayBeDuplicate: Flag,
});

/** What the notify command is told. Events pass through ZooKeeper, so parsing makes each text one printable line. */
export type NotifyEvent = v.InferOutput<typeof NotifyEvent>;
export const NotifyEvent = v.pipe(
  Fields,
  v.transform((event) => ({ ...event, summary: shorten(event.summary ?? event.message) })),
);

/** Cuts between words if it can, and never within a character. */
function shorten(text: string, max = MAX_SUMMARY): string {
  if (text.length <= max) return text;
  return `${text.slice(0, max - 1).replace(/[,;:]? \S{0,30}$|[\uD800-\uDBFF]$/, "")}…`;
}

/** What all events of one master have in common. */
export interface EventSource extends Pick<NotifyEvent, "clusterId" | "reportedBy"> {
  program?: string;
}

/** Completes an event; fields that do not apply are null. */
export function createEvent(
  { program, ...facts }:
    & EventSource
    & Pick<NotifyEvent, "id" | "event" | "severity" | "message">
    & Partial<NotifyEvent>,
): NotifyEvent {
  const absent = { finding: null, advice: null, leader: null, epoch: null, previousLeader: null };
  const at = new Date().toISOString();
  const event = v.parse(NotifyEvent, {
    ...absent,
    at,
    service: null,
    mayBeDuplicate: false,
    ...facts,
  });
  const suffix = programSuffix(program);
  const named = (text: string, max: number): string => shorten(text, max - suffix.length) + suffix;
  return {
    ...event,
    summary: named(event.summary, MAX_SUMMARY),
    message: named(event.message, MAX_MESSAGE),
  };
}

export function testEvent(source: EventSource): NotifyEvent {
  const message = `This is a test of masterd.notify from ${source.reportedBy}`;
  const id = `${randomToken()}-test`;
  return createEvent({ ...source, id, event: "test", severity: "info", message });
}

/** Undefined for a failed `off`, which repeats, and is reported once by its finding; and for an `on` that works. */
export function fenceEvent(
  source: EventSource,
  event: FenceEvent,
): NotifyEvent | undefined {
  const fact = describeFenceEvent(event);
  if (fact === undefined || event.kind === "off-failed" || event.kind === "on") return undefined;
  return createEvent({
    ...source,
    id: `${randomToken()}-fence`,
    event: "fence",
    severity: event.kind === "settled" && event.proof === "operator" ? "info" : "warning",
    message: event.kind === "on-failed" ? `${fact}: ${event.problem}` : fact,
  });
}

/** The start of an ID. */
export function randomToken(): string {
  return crypto.randomUUID().slice(-12);
}

/** The event as environment variables; those that do not apply are empty. */
export function eventEnvironment(event: NotifyEvent): Record<string, string> {
  return {
    MASTERD_EVENT: event.event,
    MASTERD_EVENT_ID: event.id,
    MASTERD_EVENT_AT: event.at,
    MASTERD_CLUSTER_ID: event.clusterId,
    MASTERD_SEVERITY: event.severity,
    MASTERD_SUMMARY: event.summary,
    MASTERD_MESSAGE: event.message,
    MASTERD_SERVICE: event.service?.state ?? "",
    MASTERD_FINDING: event.finding ?? "",
    MASTERD_ADVICE: event.advice ?? "",
    MASTERD_LEADER: event.leader ?? "",
    MASTERD_EPOCH: event.epoch ?? "",
    MASTERD_PREVIOUS_LEADER: event.previousLeader ?? "",
    MASTERD_REPORTED_BY: event.reportedBy,
    MASTERD_MAY_BE_DUPLICATE: String(event.mayBeDuplicate),
  };
}
