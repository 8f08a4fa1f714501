/**
 * Compares what masterd did and said with what the client got. A pure function of the record.
 *
 * - There are never two commands, or two hosts with the address. Exempt is the case of guarantees.md
 *   in which the guard must remove the address and cannot run, until the kernel's lifetime ends.
 * - Acknowledged state is never lost, and only a fault loses the last changes of saved files.
 * - The service returns within 60 s after a quorum, or six failover times if that is longer. That is
 *   not required while ZooKeeper's leader has a slow link or a stalled disk.
 * - Exit code 0 means that the operation took effect, unless a fault struck at about that time.
 * - After a status without findings, a switchover works and serves the same version. Exempt is what
 *   status cannot know: a failing hook, a slow link, and a missing volume that a hook might mount.
 * - Status and the last notification agree with the client, once masters had time to notice a change.
 * - History shortens no outage by more than one check interval.
 *
 * While the earlier release runs, the faults that it is known not to survive are not drawn, and
 * history and notifications are not judged.
 */
import type { Effect, Entry, RunRecord } from "./record.ts";
import { FAULTS, OUTAGES } from "./situation.ts";
import { Timeline } from "./timeline.ts";

export interface Violation {
  rule: string;
  at: number;
  text: string;
}

type Breaches = Iterable<[at: number, text: string]>;

/** A master that has used up its burst reports one event in this time. */
const NOTIFY_INTERVAL_MS = 30_000;
/** A violation that is seen again within this time is the same one. */
const REPEAT_MS = 30_000;

const RULES: Record<string, (record: RunRecord, timeline: Timeline) => Breaches> = {
  "one copy": secondCopies,
  "state is kept": lostWrites,
  "files are kept": lostFiles,
  "in time": missedLimits,
  "exit code 0": missingEffects,
  "no findings": brokenPromises,
  "true status": falseStatuses,
  "true notification": falseNotifications,
  "no false alarm": falseAlarms,
  "true history": shortenedOutages,
};

export function judge(record: RunRecord): Violation[] {
  const timeline = new Timeline(record);
  const seenAt = new Map<string, number>();
  return Object.entries(RULES)
    .flatMap(([rule, find]) =>
      [...find(record, timeline)].map(([at, text]) => ({ rule, at, text }))
    )
    .filter(({ at, text }) => {
      const isNew = at - (seenAt.get(text) ?? -Infinity) > REPEAT_MS;
      seenAt.set(text, at);
      return isNew;
    });
}

function pairs<T>(items: readonly T[]): [T, T][] {
  return items.slice(1).map((item, index) => [items[index]!, item]);
}

/** From this failover time on, `init` lets the kernel remove the address in time. */
const KERNEL_REMOVAL_MS = 6000;
/** Otherwise the address can outlast the lease by this much. */
const BACKSTOP_MS = 3300;

function* secondCopies(record: RunRecord, timeline: Timeline): Breaches {
  for (const [before, { at, instance, isSecond }] of pairs(record.all("start"))) {
    if (isSecond) yield [at, `${instance} has started beside ${before.instance}`];
  }
  const { failoverMs } = timeline.limits;
  for (const { at, hosts } of record.all("holders")) {
    const before = at - failoverMs - BACKSTOP_MS;
    const hasJustStalled = (host: number): boolean =>
      timeline.had(["stall_binary"], [at, at], host) &&
      !timeline.had(["stall_binary"], [before, before], host);
    if (failoverMs < KERNEL_REMOVAL_MS && hosts.some(hasJustStalled)) continue;
    yield [at, `the hosts ${hosts.join(" and ")} have the address`];
  }
  for (const [before, { at, askedAt, host, epoch }] of pairs(record.all("answer"))) {
    if (askedAt >= before.at && BigInt(epoch) < BigInt(before.epoch)) {
      yield [at, `host${host} has answered with epoch ${epoch} after ${before.epoch}`];
    }
  }
}

function* lostWrites(record: RunRecord): Breaches {
  for (const [before, { at, count }] of pairs(record.all("write"))) {
    if (count <= before.count) yield [at, `the counter is ${count} after ${before.count}`];
  }
}

/** A fault may lose the changes since the last save. Files could be saved for as long as the state could be written. */
function* lostFiles(record: RunRecord, timeline: Timeline): Breaches {
  if (!timeline.setup.hasFiles) return;
  const { noticeMs } = timeline.limits;
  for (const [before, { at, askedAt, instance, count }] of pairs(record.all("answer"))) {
    // An answer over a slow link can arrive after those of the next leader.
    if (instance === before.instance || count > before.count || askedAt < before.askedAt) continue;
    const isPlanned = !timeline.had(FAULTS, [before.at - noticeMs, at]);
    const kept = isPlanned ? before : record.last("answer", timeline.savedUntil(before.at));
    if (kept !== undefined && count <= kept.count) {
      yield [at, `${instance} counts ${count}, although ${kept.count} had to be saved`];
    }
  }
}

function* missedLimits(record: RunRecord): Breaches {
  for (const { at, from, subject, isMet } of record.all("wait")) {
    if (!isMet) yield [at, `waited ${Math.round((at - from) / 1000)} s in vain for ${subject}`];
  }
}

function* missingEffects(record: RunRecord, timeline: Timeline): Breaches {
  for (const operation of record.all("operation")) {
    const { at, from, code, command, effect, defects } = operation;
    if (code !== 0 || timeline.wasStruck([from - timeline.limits.noticeMs, at])) continue;
    for (const defect of [...defects, effect && missingEffect(effect, operation, timeline)]) {
      if (defect !== undefined) yield [at, `${command}: ${defect}`];
    }
  }
}

function missingEffect(
  effect: Effect,
  operation: Entry<"operation">,
  timeline: Timeline,
): string | undefined {
  const { before, after } = timeline.answersAround(operation);
  if (after === undefined) {
    const span = [operation.to, operation.at] as const;
    const staysStopped = timeline.had(["program_stop"], span) &&
      !operation.command.includes("program start");
    const isExcused = effect.isStopped || staysStopped || timeline.had(FAULTS, span, effect.host);
    return isExcused ? undefined : "the client gets no answer";
  }
  if (
    effect.isStopped || after.host === effect.formerHost ||
    after.host !== (effect.host ?? after.host)
  ) {
    return `host${after.host} answers`;
  }
  if (!after.version.endsWith(effect.version ?? "")) {
    return `the client gets version ${after.version}`;
  }
  if (effect.isRestarted && after.instance === before?.instance) return "the same process answers";
  return undefined;
}

function* brokenPromises(record: RunRecord, timeline: Timeline): Breaches {
  for (const operation of record.all("operation")) {
    const { at, code, command, output, effect } = operation;
    if (!effect?.isPromised) continue;
    const { before, after } = timeline.answersAround(operation);
    if (code !== 0) yield [at, `${command} exits with ${code}: ${output.trim()}`];
    else if (after === undefined) yield [at, `${command} ends the service`];
    else if (after.version !== before?.version) {
      yield [at, `${command} serves version ${after.version} instead of ${before?.version}`];
    }
  }
}

function* falseStatuses(record: RunRecord, timeline: Timeline): Breaches {
  const { noticeMs, effectMs } = timeline.limits;
  for (const { at, host, leader, severity, sentence, service } of record.all("status")) {
    const span = [at - noticeMs, at + effectMs] as const;
    const server = timeline.steadyServer(span);
    const saysUp = service === "up" || severity === "ok";
    if (server === "none" && saysUp) {
      yield [
        at,
        `the client gets nothing, but host${host} says: ${service ?? severity}, ${sentence}`,
      ];
    } else if (
      typeof server === "number" &&
      (service === "down" || (saysUp && (leader ?? server) !== server))
    ) {
      yield [at, `host${server} serves, but host${host} says: ${service ?? severity}, ${sentence}`];
    }
  }
}

/** Checks the last notification at the time of each status. One that the receiver has refused counts as sent. */
function* falseNotifications(record: RunRecord, timeline: Timeline): Breaches {
  const { noticeMs, effectMs } = timeline.limits;
  for (const { at } of record.all("status")) {
    const last = record.last("notification", at);
    if (last === undefined || !last.isAccepted || at - last.at < noticeMs) continue;
    const span = [at - noticeMs - NOTIFY_INTERVAL_MS, at + effectMs] as const;
    if (timeline.hadEarlierRelease([last.at, at])) continue;
    const server = timeline.steadyServer(span);
    const canReport = timeline.setup.masters.some((host) =>
      !timeline.had([...OUTAGES, "remove_host"], span, host)
    );
    const isFalse = server === "none"
      ? ["ok", "info"].includes(last.severity)
      : server !== undefined && (last.event === "no-leader" || (last.leader ?? server) !== server);
    if (canReport && isFalse) {
      yield [
        at,
        `${
          server === "none" ? "no host" : `host${server}`
        } serves, but the last one is: ${last.message}`,
      ];
    }
  }
}

/** An event may be delivered late, but the service must have been down before. */
function* falseAlarms(record: RunRecord, timeline: Timeline): Breaches {
  for (const { at, host, service, message } of record.all("notification")) {
    const span = [at - NOTIFY_INTERVAL_MS, at + timeline.limits.effectMs] as const;
    if (service !== "down" || timeline.had(OUTAGES, span, host)) continue;
    const server = timeline.steadyServer(span);
    if (typeof server === "number") {
      yield [at, `host${server} serves, but host${host} reports: ${message}`];
    }
  }
}

function* shortenedOutages(record: RunRecord, timeline: Timeline): Breaches {
  const leaderships = record.all("leadership").toSorted((a, b) => a.publishedAt - b.publishedAt);
  for (const [before, { publishedAt, gapMs, cause }] of pairs(leaderships)) {
    const outage = timeline.outageBetween(before, publishedAt);
    if (gapMs === null || outage === undefined) continue;
    if (timeline.had(["program_stop", "slow_link"], outage) || timeline.hadEarlierRelease(outage)) {
      continue;
    }
    const outageMs = outage[1] - outage[0];
    if (gapMs < outageMs - timeline.limits.checkMs) {
      yield [publishedAt, `an outage of ${outageMs} ms is listed as ${gapMs} ms, ${cause}`];
    }
  }
}
