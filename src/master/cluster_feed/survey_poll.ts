import { delay } from "../../base/async/delay.ts";
import { LatestValue } from "../../base/async/latest_value.ts";
import { isLeader, type Survey } from "../../diagnosis/collect/master_snapshot.ts";
import { applyRules } from "../../diagnosis/rules/diagnosis.ts";
import { failsafeLeader } from "../../diagnosis/rules/failsafe_rules.ts";
import type { ClusterSnapshot, Election, MasterSnapshot } from "../../diagnosis/snapshot.ts";
import { monotonicNow } from "../../base/clock.ts";

export type CollectSurvey = (
  election: Election,
  options: { limitMs: number; signal: AbortSignal },
) => Promise<ClusterSnapshot>;

/** How long each node may take to answer. */
export const SURVEY_LIMIT_MS = 2000;
const INTERVAL_MS = 2000;
const MIN_INTERVAL_MS = 250;

/** Asks all masters and ZooKeeper servers at intervals, as `masterd status` does. */
export class SurveyPoll {
  /** Undefined before the first survey of a run. */
  readonly last = new LatestValue<ClusterSnapshot | undefined>(undefined);
  readonly #collect: CollectSurvey;
  #nextAt = -Infinity;
  /** How often this master has lost its connection to ZooKeeper: now, and when the last survey began. */
  #outages = 0;
  #outagesOfLast = 0;

  constructor(collect: CollectSurvey) {
    this.#collect = collect;
  }

  /** The election can look the same in the next outage or connection, but no survey so far applies to it. */
  connectionLost(): void {
    this.#outages++;
  }

  /** Whether the interval after the last survey has passed, also if that was in an earlier run. */
  get isDue(): boolean {
    return monotonicNow() >= this.#nextAt;
  }

  /** The last survey, without answers from before a change of the election or the connection: those would look like contradictions. */
  validFor(election: Election): Survey | undefined {
    const last = this.last.value;
    if (last === undefined) return undefined;
    const isSameConnection = this.#outagesOfLast === this.#outages &&
      last.election.kind === election.kind;
    if (isSameConnection && keyOf(last.election) === keyOf(election)) return last;
    // A publication outlasts a power failure, so a new connection is no evidence that a silent leader is back.
    const staysSilent = (master: MasterSnapshot): boolean =>
      last.election.kind === "unreachable" && master.answer.kind === "unreachable" &&
      isLeader(master, election);
    // A forced leader is not published, so the election says nothing about it.
    const forced = election.leader === undefined ? failsafeLeader(last, "forced") : undefined;
    return {
      masters: last.masters.map((master) =>
        staysSilent(master) || master.name === forced?.name
          ? master
          : { ...master, answer: { kind: "unasked" } }
      ),
      servers: isSameConnection ? last.servers : undefined,
      aliases: last.aliases,
    };
  }

  async run(election: () => Election, signal: AbortSignal): Promise<void> {
    try {
      for (let wasTransient = false;;) {
        const outages = this.#outages;
        const snapshot = await this.#collect(election(), { limitMs: SURVEY_LIMIT_MS, signal });
        const { mayBeTransient } = applyRules(snapshot);
        const isConfirmed = !mayBeTransient || wasTransient || this.last.value === undefined;
        if (isConfirmed) {
          this.#outagesOfLast = outages;
          this.last.set(snapshot);
        }
        this.#nextAt = monotonicNow() + (mayBeTransient && !wasTransient ? 0 : INTERVAL_MS);
        wasTransient = mayBeTransient;
        do await delay(MIN_INTERVAL_MS, { signal }); while (
          !this.isDue && outages === this.#outages && keyOf(election()) === keyOf(snapshot.election)
        );
      }
    } finally {
      this.last.set(undefined);
    }
  }
}

function keyOf({ kind, leader, queue = [], registrations = [] }: Election): string {
  return [
    kind,
    leader?.leaderSessionId,
    ...[...queue, ...registrations].map(({ session }) => session),
  ].join();
}
