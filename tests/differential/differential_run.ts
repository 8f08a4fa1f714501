import { randomSource } from "../support/random_source.ts";
import { Comparison, type ServerPair } from "./comparison.ts";
import { type Difference, differenceText } from "./difference.ts";
import { Program } from "./program.ts";
import { shrink } from "./shrink.ts";
import { Tally } from "./tally.ts";

/** A random program and the servers that it runs on. */
export interface DifferentialOptions {
  readonly seed: number;
  /** Minimum number of operations in the program. */
  readonly operations: number;
  readonly servers: ServerPair;
  /** Time limit for finding a shorter program with a difference. */
  readonly reductionLimitMs: number;
}

/**
 * The servers answered differently; the message contains the seed and the shortest program found.
 */
export class DifferenceError extends Error {
  override readonly name = "DifferenceError";
}

/**
 * Runs the program of a seed on both servers and compares the answers of their clients.
 * @throws {DifferenceError} after the first step with different answers
 */
export async function run(options: DifferentialOptions): Promise<Tally> {
  const tally = new Tally();
  const difference = await firstDifference(options, tally);
  if (difference === undefined) return tally;
  const shortest = await shrink(difference, options.servers, options.reductionLimitMs);
  throw new DifferenceError([
    `seed ${options.seed}: a difference at step ${difference.program.length}`,
    differenceText(shortest),
  ].join("\n"));
}

async function firstDifference(
  { seed, operations, servers }: DifferentialOptions,
  tally: Tally,
): Promise<Difference | undefined> {
  const program = new Program(randomSource(seed));
  await using comparison = await Comparison.open(servers);
  while (tally.operations < operations) {
    const step = program.next();
    const outcome = await comparison.perform(step);
    if ("difference" in outcome) return outcome.difference;
    program.addAnswers(step, outcome.observation.answers);
    tally.count(step, outcome.observation);
  }
  return await comparison.finish();
}
