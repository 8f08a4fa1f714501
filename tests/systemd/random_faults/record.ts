/** Everything that the judgment needs. Times are milliseconds of the wall clock, which all machines share. */
import type { Condition, Setup } from "./situation.ts";
import type { Part } from "./unit_group.ts";

export interface Limits {
  failoverMs: number;
  /** The interval of the host check. */
  checkMs: number;
  quorumMs: number;
  /** From a quorum until the client is served. */
  serviceMs: number;
  /** Until masters have noticed a fault, and have acted on it. */
  noticeMs: number;
  /** From the end of an operation until the client sees its effect. */
  effectMs: number;
}

export function limitsFor(failoverMs: number): Limits {
  return {
    failoverMs,
    checkMs: Math.max(1000, Math.round(failoverMs / 4)),
    // After a cut, ZooKeeper's election can wait for TCP, which retransmits only every two minutes in the end.
    quorumMs: 300_000,
    serviceMs: Math.max(60_000, 6 * failoverMs),
    // Standbys check their hosts every 10 s.
    noticeMs: 10_000 + failoverMs,
    effectMs: Math.max(3000, failoverMs / 2),
  };
}

/** Short enough for `serviceMs` to hold with fencing, too. */
export function fenceWaitMs({ serviceMs }: Limits): number {
  return Math.round(serviceMs / 3);
}

/** What the client must get after an operation has succeeded. Unless `isStopped`, that includes an answer. */
export interface Effect {
  host?: number;
  formerHost?: number;
  /** The end of the version, which is that of the settings, a dot, and that of the program's file. */
  version?: string;
  isRestarted?: boolean;
  isStopped?: boolean;
  /** Status had no finding, so the operation must succeed, and keep the version. */
  isPromised?: boolean;
  /** Unless a fault disturbs it, the operation must send no warning. */
  isQuiet?: boolean;
}

export interface Facts {
  run: { seed: number; setup: Setup; limits: Limits };
  /** These hold until the next such entry. They include a step while it is taken or repaired. */
  conditions: { conditions: Condition[] };
  step: { text: string };
  /** `count` is the counter in the saved file. */
  answer: {
    askedAt: number;
    host: number;
    instance: string;
    epoch: string;
    version: string;
    count: number;
  };
  /** The first request without an answer after one that this host has answered. */
  miss: { host: number };
  /** An acknowledged increment of the counter in the state. */
  write: { instance: string; count: number };
  start: { instance: string; isSecond: boolean };
  /** Several hosts have the virtual IP address. */
  holders: { hosts: number[] };
  /** These hosts have the shared disk until the next such entry, in the order in which they got it. */
  mounts: { hosts: number[] };
  /** These hosts have these parts of the group of units until the next such entry. */
  group: { holders: { host: number; parts: Part[] }[] };
  /** Its controller has switched off this running host, or that has booted again. */
  fenced: { host: number; isDown: boolean };
  /** The master of this host reports files without which the service has continued. */
  leftBehind: { host: number };
  /** `defects`: what an inspection of the hosts has found afterwards. */
  operation: {
    command: string;
    from: number;
    to: number;
    code: number;
    output: string;
    effect?: Effect;
    defects: string[];
  };
  /** The test has waited for something that the cluster owes. */
  wait: { subject: string; from: number; isMet: boolean };
  status: {
    host: number;
    startedAt: number;
    leader?: number;
    severity: string;
    finding?: string;
    sentence: string;
    service?: string;
  };
  /** Each version of an entry of the history. An outage without `until` has not ended in that leadership. */
  leadership: {
    host: number;
    epoch: string;
    publishedAt: number;
    gapMs: number | null;
    cause: string;
    endedAt?: number;
    outages?: { from: number; until?: number; downMs?: number }[];
    omittedFrom?: number;
  };
  notification: {
    host: number;
    event: string;
    leader?: number;
    severity: string;
    message: string;
    service?: string;
    isAccepted: boolean;
  };
}

export type Kind = keyof Facts;
export type Entry<K extends Kind = Kind> = {
  [Each in K]: { kind: Each; at: number } & Facts[Each];
}[K];

/** The entries of a run in the order of time. With a path, each is also appended to that file. */
export class RunRecord {
  readonly #entries = new Map<Kind, unknown[]>();
  readonly #path: string | undefined;

  constructor(path?: string) {
    this.#path = path;
  }

  static read(path: string): RunRecord {
    const record = new RunRecord();
    for (const line of Deno.readTextFileSync(path).trim().split("\n")) {
      const entry: Entry = JSON.parse(line);
      record.add(entry.kind, entry, entry.at);
    }
    return record;
  }

  add<K extends Kind>(kind: K, facts: Facts[K], at = Date.now()): void {
    const entry = { kind, at, ...facts };
    if (!this.#entries.has(kind)) this.#entries.set(kind, []);
    this.#entries.get(kind)!.push(entry);
    if (this.#path === undefined) return;
    Deno.writeTextFileSync(this.#path, `${JSON.stringify(entry)}\n`, { append: true });
  }

  all<K extends Kind>(kind: K): readonly Entry<K>[] {
    return (this.#entries.get(kind) ?? []) as Entry<K>[];
  }

  last<K extends Kind>(kind: K, until = Infinity): Entry<K> | undefined {
    return this.all(kind).findLast(({ at }) => at <= until);
  }

  between<K extends Kind>(kind: K, from: number, to: number): Entry<K>[] {
    return this.all(kind).filter(({ at }) => at >= from && at <= to);
  }
}

export function timeOfDay(at: number): string {
  return new Date(at).toISOString().slice(11, 21);
}
