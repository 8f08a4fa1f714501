/**
 * Compares what masterd did and said with what the client got. A pure function of the record.
 *
 * Each exemption is a line with ">", which quotes docs/guarantees.md. A test looks the quotations up.
 *
 * - There are never two commands, or two hosts with the address.
 * - There are never two hosts with parts of the group of units, and one that serves has all of them.
 * - There are never two hosts with the mount of the hooks. An exempt one is reported, and ends when its hook works again.
 *   > A cleanup fails or is late, and its host is silent.
 * - Fencing switches off neither a standby nor a host that can confirm its cleanup. With it, no second mount is exempt.
 * - A stalled disk does not stop the service; a stop during an operation is not attributed to the disk. Only the setups
 *   with an address run as root, and can lock memory.
 *   > For the disk that holds masterd, this needs [locked memory]
 * - Acknowledged state and saved files are never lost.
 *   > A fault can lose the changes of [saved files](files.md) since the last save.
 * - A loss of more than the last seconds is reported when its host is back.
 *   > unless you have accepted it with `--force`
 *   > It cannot report it if the host or its log directory is lost, or if that directory stalls until the host loses power.
 * - The service returns within 60 s after a quorum, or six failover times if that is longer. faults.ts has shorter
 *   limits for repeated faults. ZooKeeper's leader must have neither a slow link nor a stalled disk.
 *   > ZooKeeper acknowledges each write within
 *   > a move because of its host check or of some of its addresses can be [delayed]
 *   > The bound does not apply while a leader stays to protect a mount
 *   > no master leads until you run `masterd reset-failsafe`
 * - Exit code 0 means that the operation took effect. In a healthy cluster it succeeds, and a failure leaves the service up.
 *   > A fault during an operation can undo its effect
 * - After a status without findings, a switchover works and serves the same version. After one that promises a
 *   failover, another host serves when that of the leader has lost power.
 *   > The status cannot predict whether a hook or the program will work, or how a congested link will behave.
 *   > Nor does it know whether a unit has read the current version of its files.
 * - Status and the last notification agree with the client, once masters had time to notice a change.
 *   > from a master that is cut off can be late, or call the service unknown although another host serves
 *   > An outage that you have requested with `program stop` is notified only as `info`.
 * - An undisturbed upgrade or rolling restart sends no warning.
 * - History lists each time of service and each outage, and shortens none by more than one check interval.
 *   > The history lacks network outages that the leader does not notice, and entries that a master could not write
 */
import type { Effect, Entry, RunRecord } from "./record.ts";
import { BARS, FAULTS, OUTAGES, STALLS } from "./situation.ts";
import { needlessPowerOffs } from "./fencing_rules.ts";
import { missingOutages, missingService } from "./history_rules.ts";
import { type Breaches, SAVE_MS, Timeline } from "./timeline.ts";
import { PARTS } from "./unit_group.ts";

export interface Violation {
  rule: string;
  at: number;
  text: string;
}

/** A master that has used up its burst reports one event in this time. */
const NOTIFY_INTERVAL_MS = 30_000;
/** A planned move is cancelled this long after the first failure of the hook. */
const CANCELLATION_MS = 10_000;
/** A violation that is seen again within this time is the same one. */
const REPEAT_MS = 30_000;

const RULES: Record<string, (record: RunRecord, timeline: Timeline) => Breaches> = {
  "one copy": secondCopies,
  "one group": secondGroups,
  "whole group": missingParts,
  "one mount": secondMounts,
  "no needless power-off": needlessPowerOffs,
  "stalled disk": stallsThatStop,
  "state is kept": lostWrites,
  "files are kept": lostFiles,
  "lost files are reported": silentLosses,
  "in time": missedLimits,
  "exit code 0": missingEffects,
  "failed operation": harmfulFailures,
  "no findings": brokenPromises,
  "true status": falseStatuses,
  "true notification": falseNotifications,
  "no false alarm": falseAlarms,
  "quiet operation": needlessWarnings,
  "true history": missingOutages,
  "complete history": missingService,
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

function* secondCopies(record: RunRecord): Breaches {
  for (const [before, { at, instance, isSecond }] of pairs(record.all("start"))) {
    if (isSecond) yield [at, `${instance} has started beside ${before.instance}`];
  }
  for (const { at, hosts } of record.all("holders")) {
    yield [at, `the hosts ${hosts.join(" and ")} have the address`];
  }
  for (const [before, { at, askedAt, host, epoch }] of pairs(record.all("answer"))) {
    if (askedAt >= before.at && BigInt(epoch) < BigInt(before.epoch)) {
      yield [at, `host${host} has answered with epoch ${epoch} after ${before.epoch}`];
    }
  }
}

function* secondGroups(record: RunRecord): Breaches {
  for (const { at, holders } of record.all("group")) {
    const texts = holders.map(({ host, parts }) => `host${host} has the ${parts.join(", ")}`);
    if (holders.length > 1) yield [at, texts.join("; ")];
  }
}

/** This also proves that the observer can see each part. */
function* missingParts(record: RunRecord, timeline: Timeline): Breaches {
  if (!timeline.setup.hasUnits) return;
  for (const { at } of record.all("status")) {
    const span = [at - timeline.limits.noticeMs, at] as const;
    const server = timeline.steadyServer(span);
    if (typeof server !== "number") continue;
    const seen = [record.last("group", span[0]), ...record.between("group", ...span)]
      .flatMap((entry) => entry?.holders ?? []).flatMap(({ parts }) => parts);
    const missing = PARTS.filter((part) => !seen.includes(part));
    if (missing.length > 0) yield [at, `host${server} serves without the ${missing.join(", ")}`];
  }
}

function* secondMounts(record: RunRecord, timeline: Timeline): Breaches {
  const { noticeMs } = timeline.limits;
  const mounts = record.all("mounts");
  for (const [index, { at, hosts }] of mounts.entries()) {
    const until = mounts[index + 1]?.at ?? record.last("status")?.at ?? at;
    for (const host of hosts.slice(0, -1)) {
      const well = record.between("status", at + noticeMs, until).find(({ severity }) =>
        severity === "ok"
      );
      if (well) {
        yield [well.at, `host${host} has a second mount, but status says: ${well.sentence}`];
      }
      const cannotUnmount = (time: number): boolean =>
        timeline.had(["failing_hook", ...STALLS], [time - noticeMs, time], host);
      const mountedAt = mounts.findLast((each) => each.at < at && !each.hosts.includes(host))?.at;
      const answer = record.between("answer", 0, at).findLast((each) => each.host === host);
      const activeAt = Math.max(mountedAt ?? 0, answer?.at ?? 0);
      const leftAt = mounts.find((each) => each.at > activeAt && each.hosts.length > 1)?.at ?? at;
      if (
        timeline.setup.hasFencing || !cannotUnmount(leftAt) ||
        timeline.hadZooKeeper(host, [activeAt - noticeMs, leftAt])
      ) {
        yield [at, `the hosts ${hosts.join(" and ")} have the mount`];
      } else if (!cannotUnmount(until)) {
        yield [until, `host${host} has kept the mount, although its hook works again`];
      }
    }
  }
}

function* stallsThatStop(record: RunRecord, timeline: Timeline): Breaches {
  const isEvictable = !timeline.setup.hasAddress && timeline.setup.form !== "system binary";
  for (const { at, host } of record.all("miss")) {
    const span = [at - timeline.limits.noticeMs, at] as const;
    const isOnlyStall = timeline.conditionsIn(span)
      .every((each) => each.host === host && STALLS.includes(each.name));
    if (!isOnlyStall || !timeline.had(STALLS, [at, at])) continue;
    if (timeline.had(["stall_binary"], span) && isEvictable) continue;
    const { instance } = record.last("answer", at)!;
    const hasStopped = record.between("answer", at, Infinity)[0]?.instance !== instance;
    const hasOtherCause = timeline.operationsIn([at - timeline.limits.effectMs, at]).length > 0;
    if (hasStopped && !hasOtherCause) yield [at, `the service on host${host} has stopped`];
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

function* silentLosses(record: RunRecord, timeline: Timeline): Breaches {
  if (!timeline.setup.hasFiles) return;
  const { noticeMs, serviceMs } = timeline.limits;
  for (const [before, { at, askedAt, instance, count }] of pairs(record.all("answer"))) {
    if (instance === before.instance || askedAt < before.askedAt) continue;
    const old = record.last("answer", before.at - SAVE_MS);
    const { host } = before;
    if (old?.host !== host || count > Math.min(old.count, before.count)) continue;
    const due = record.between("status", at + serviceMs, Infinity).find((status) => {
      const span = [status.at - serviceMs, status.at] as const;
      return status.host === host && timeline.hadZooKeeper(host, span) &&
        !timeline.had(["late_mount"], span, host);
    });
    if (due === undefined) continue;
    const [end, since] = [[before.at - noticeMs, at], [before.at, due.at]] as const;
    const isUnrecorded = timeline.had(STALLS, end, host) &&
      timeline.had(["power_off"], since, host);
    const isExcused = isUnrecorded || timeline.wasForced(end) ||
      timeline.had(["replace", "remove_host"], since, host);
    if (isExcused || record.between("leftBehind", ...since).some((each) => each.host === host)) {
      continue;
    }
    yield [
      due.at,
      `${instance} counts ${count} after ${before.count}, and host${host} reports no loss`,
    ];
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
    if (code !== 0 || timeline.wasStruck([from, at])) continue;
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

/** An operation fails only for a reason, and then leaves the service as it has found it. */
function* harmfulFailures(record: RunRecord, timeline: Timeline): Breaches {
  const { noticeMs, effectMs, serviceMs } = timeline.limits;
  for (const operation of record.all("operation")) {
    const { at, from, to, code, command, output, effect } = operation;
    if (code === 0 || effect === undefined) continue;
    const span = [from - noticeMs, at] as const;
    const failure = `${command} exits with ${code}`;
    const isAlone = timeline.operationsIn([from + 1, at - 1]).length === 1;
    if (!isAlone || timeline.wasStruck(span) || timeline.had(["program_stop"], span)) continue;
    const reasons = [...FAULTS, ...BARS, "edit", "change", "restart_daemon"] as const;
    if (!timeline.had(reasons, [from - serviceMs, to])) {
      yield [at, `${failure} in a healthy cluster: ${output.trim()}`];
    }
    const { before, after } = timeline.answersAround(operation);
    if (before === undefined || from - before.at > effectMs) continue;
    // A target with a fault can take leadership and then fail. That is a failover, with the limit of one.
    const isFailover = timeline.had(FAULTS.filter((name) => name !== "failing_hook"), span);
    const limitMs = isFailover ? serviceMs : CANCELLATION_MS + noticeMs;
    const outage = timeline.outages().find(([start, end]) =>
      start >= from && start <= to && end - start > limitMs &&
      !timeline.wasStruck([start, start + limitMs])
    );
    if (outage) yield [at, `${failure}, and stops the service for ${outage[1] - outage[0]} ms`];
    else if (!isFailover && after === undefined) yield [at, `${failure}, and ends the service`];
  }
}

function* needlessWarnings(record: RunRecord, timeline: Timeline): Breaches {
  for (const { at, from, code, command, effect } of record.all("operation")) {
    if (code !== 0 || !effect?.isQuiet) continue;
    if (timeline.had([...FAULTS, "receiver_down"], [from - NOTIFY_INTERVAL_MS, at])) continue;
    const until = record.between("step", at, Infinity)[0]?.at ?? at;
    for (const event of record.between("notification", from, until)) {
      if (["info", "ok"].includes(event.severity)) continue;
      yield [event.at, `${command} sends a ${event.severity}: ${event.message}`];
    }
  }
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
  for (
    const { at, severity, service, message } of record.all("notification")
  ) {
    if (severity !== "ok") continue;
    if (service === "down" || service === "unknown") yield [at, `severity ok: ${message}`];
  }
  for (const { at } of record.all("status")) {
    const last = record.last("notification", at);
    if (last === undefined || !last.isAccepted || at - last.at < noticeMs) continue;
    const span = [at - noticeMs - NOTIFY_INTERVAL_MS, at + effectMs] as const;
    const server = timeline.steadyServer(span);
    const canReport = timeline.setup.masters.some((host) =>
      !timeline.had([...OUTAGES, "remove_host"], span, host)
    );
    const isRequested = last.service === "down" && timeline.had(["program_stop"], span);
    const isBlind = last.service === "unknown" && timeline.had(OUTAGES, span, last.host);
    const isFalse = server === "none"
      ? last.severity === "ok" || last.service === "up" || last.severity === "info" && !isRequested
      : server !== undefined && !isBlind &&
        (last.event === "no-leader" || (last.leader ?? server) !== server);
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
