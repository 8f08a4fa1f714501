import { connect, type ZooKeeper } from "#zookeeper";
import { electionLayout } from "../../../src/election/layout.ts";
import { followLeader } from "../../../src/election/leader_retrieval.ts";
import { createLogger } from "../../../src/base/log/logger.ts";
import type { TimedAnswer } from "./polling_client.ts";
import { testTimeout } from "../../support/test_timeout.ts";

/** Evidence that an epoch had started at a time of performance.now(). */
export interface LeaderEvidence {
  epoch: bigint;
  at: number;
}

/** The sequence of leaders, as published in ZooKeeper. */
export class LeaderHistory implements AsyncDisposable {
  readonly evidence: LeaderEvidence[] = [];
  readonly #zk: ZooKeeper;
  readonly #stop = new AbortController();
  readonly #following: Promise<void>;

  static async follow(address: string, namespace: string): Promise<LeaderHistory> {
    const zk = await connect(address, { signal: testTimeout() });
    return new LeaderHistory(zk, namespace);
  }

  private constructor(zk: ZooKeeper, namespace: string) {
    this.#zk = zk;
    this.#following = this.#follow(namespace);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort();
    await this.#following;
    await this.#zk.close();
  }

  async #follow(namespace: string): Promise<void> {
    const layout = electionLayout(namespace);
    const logger = createLogger("test", { write: () => {} });
    const leaders = followLeader(this.#zk, { layout, logger, signal: this.#stop.signal });
    for await (const leader of leaders) {
      const epoch = leader?.details?.epoch;
      if (epoch !== undefined) this.evidence.push({ epoch, at: performance.now() });
    }
  }
}

/** The epoch of the response; undefined if its status was not 200. */
export function epochOf(
  { status, text }: Pick<TimedAnswer, "status" | "text">,
): bigint | undefined {
  if (status !== 200) return undefined;
  const { epoch, leader } = JSON.parse(text);
  return BigInt(epoch ?? leader?.epoch ?? -1);
}

/**
 * Returns responses from an epoch although a later one had been seen before the request was sent.
 */
export function outdatedAnswers(
  answers: readonly TimedAnswer[],
  evidence: readonly LeaderEvidence[],
): TimedAnswer[] {
  const inTime = evidence.toSorted((one, other) => one.at - other.at);
  let next = 0;
  let newest = -1n;
  return answers.toSorted((one, other) => one.beganAt - other.beganAt).filter((answer) => {
    while (next < inTime.length && inTime[next]!.at < answer.beganAt) {
      const { epoch } = inTime[next++]!;
      if (epoch > newest) newest = epoch;
    }
    const epoch = epochOf(answer);
    return epoch !== undefined && epoch < newest;
  });
}
