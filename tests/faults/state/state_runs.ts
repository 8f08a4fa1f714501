import { delay } from "../../../src/base/async/delay.ts";
import { describeError } from "../../../src/base/log/logger.ts";
import { testTimeout } from "../../support/test_timeout.ts";
import { until } from "../../support/until.ts";
import { randomSource } from "../../support/random_source.ts";
import type { ObservedLeadership } from "../../support/recorder/command_log.ts";
import type { Cluster } from "../cluster.ts";
import type { Fault } from "../faults.ts";
import { judgeFailover, type Outcome } from "../outcome.ts";
import { EntryChecker, type SeenVersion } from "./entry_checker.ts";
import { Counter } from "./counter.ts";
import { readVersion } from "./state_call.ts";
import { StateInspector } from "./state_inspector.ts";
import type { Failover } from "./failovers.ts";
import { Tally } from "./tally.ts";
import { Writers } from "./writers.ts";

/** Maximum time between the start of all writers and the fault. */
const MAX_PHASE_MS = 1000;

/** The checked entries of one cluster, from its first to its last run. */
interface CheckedEntries {
  cluster: Cluster;
  busy: readonly EntryChecker[];
  resting: readonly EntryChecker[];
  spare: EntryChecker;
  counter: Counter;
}

const { signal } = new AbortController();

/** Runs failovers while clients write; the state of a cluster is kept between runs. */
export class StateRuns {
  readonly tally = new Tally();
  #entries: CheckedEntries | undefined;

  /** Causes a failover, and then checks that every acknowledged write exists. */
  async run(cluster: Cluster, failover: Failover, seed: number): Promise<Outcome> {
    const entries = this.#entriesOf(cluster);
    const { leader, leadership: { epoch } } = await cluster.startRun();
    const tally = new Tally();
    await using inspector = await StateInspector.open(cluster);
    await using writers = new Writers(cluster, { ...entries, tally, seed });
    const { leaders } = writers;
    const fault = failover.fault({ cluster, leader, epoch, leaders, spare: entries.spare });
    writers.start();
    await writers.untilDone(epoch);
    await delay(randomSource(seed).below(MAX_PHASE_MS), { signal });
    const change = await failOver(fault, { entries, epoch, inspector, writers });
    writers.resume();
    await writers.untilAllDone();
    await writers.stop();
    const failures = await inspectAll(entries, { inspector, writers, epoch: change.next.epoch });
    this.tally.add(tally);
    const outcome = judgeChange(cluster, failover, change);
    return { ...outcome, failures: [...outcome.failures, ...failures] };
  }

  #entriesOf(cluster: Cluster): CheckedEntries {
    if (this.#entries?.cluster === cluster) return this.#entries;
    const checkers = (names: readonly string[]) => names.map((name) => new EntryChecker(name));
    return this.#entries = {
      cluster,
      busy: checkers(["busy-1", "busy-2", "busy-3"]),
      resting: checkers(Array.from({ length: 6 }, (_, index) => `resting-${index + 1}`)),
      spare: new EntryChecker("spare"),
      counter: new Counter("counter"),
    };
  }
}

/** A change from one leadership to the next. */
interface Change {
  beganMs: number;
  epoch: bigint;
  next: ObservedLeadership;
}

/** Injects the fault, and waits until the cluster is stable again. */
async function failOver(
  fault: Fault,
  { entries: { cluster, resting }, epoch, inspector, writers }: {
    entries: CheckedEntries;
    epoch: bigint;
    inspector: StateInspector;
    writers: Writers;
  },
): Promise<Change> {
  const beganMs = cluster.options.clock.now();
  // For a switchover, `begin` returns only when the next leader accepts writes.
  writers.confine(epoch);
  await fault.begin();
  writers.rest();
  const next = await cluster.leadershipAfter(epoch);
  await writers.untilDone(next.epoch);
  await observe(inspector, resting, next.epoch);
  await fault.end();
  await cluster.settled();
  // By now a former leader has finished, and these entries had no other writer.
  await observe(inspector, resting, next.epoch);
  return { beganMs, epoch, next };
}

function judgeChange(
  cluster: Cluster,
  { breaksLease, mayOverlap }: Failover,
  change: Change,
): Outcome {
  if (!breaksLease) return judgeFailover(cluster, { ...change, mayOverlap });
  const takeoverMs = change.next.firstMs - change.beganMs;
  return { changes: 1, stops: 0, failures: [], takeoverMs };
}

async function observe(
  inspector: StateInspector,
  checkers: readonly EntryChecker[],
  epoch: bigint,
): Promise<void> {
  for (const checker of checkers) {
    try {
      checker.observed(await currentVersions(inspector, checker), epoch);
    } catch (error) {
      checker.require(false, describeError(error));
    }
  }
}

/** Reads again if the last write of a resting writer was acknowledged meanwhile: the read may be older than that. */
async function currentVersions(
  inspector: StateInspector,
  checker: EntryChecker,
): Promise<SeenVersion[]> {
  const before = checker.version;
  const versions = await inspector.versions(checker.name);
  return checker.version === before ? versions : await inspector.versions(checker.name);
}

async function observeCounter(inspector: StateInspector, counter: Counter): Promise<void> {
  try {
    counter.observed(Number(await inspector.text(counter.name) ?? 0));
  } catch (error) {
    counter.require(false, describeError(error));
  }
}

/** Checks that the leader returns the current version of each entry. */
async function requireRead(
  checkers: readonly EntryChecker[],
  { url, token, inspector, epoch }: {
    url: string;
    token: string;
    inspector: StateInspector;
    epoch: bigint;
  },
): Promise<void> {
  for (const checker of checkers) {
    const version = await readVersion(`${url}/${checker.name}`, token);
    // A write whose sender has stopped waiting may have ended since the last inspection. The checker accepts no other.
    if (version !== checker.version) await observe(inspector, [checker], epoch);
    const found = `its leader gives version ${version}, not ${checker.version}`;
    checker.require(version === checker.version, found);
  }
}

/**
 * Checks the whole state after all writers have stopped, collects garbage, and returns all
 * problems.
 */
async function inspectAll(
  { cluster, busy, resting, spare, counter }: CheckedEntries,
  { inspector, writers, epoch }: { inspector: StateInspector; writers: Writers; epoch: bigint },
): Promise<string[]> {
  const checkers = [...busy, ...resting, spare];
  await observe(inspector, checkers, epoch);
  const problems = await inspector.problems();
  await observeCounter(inspector, counter);
  const { url } = await writers.leaders.newest({ signal: testTimeout() });
  await requireRead(checkers, { url, token: cluster.token, inspector, epoch });
  const garbage = await until(async () => {
    await writers.collect(url);
    return await inspector.garbageCount();
  }, (count) => count === 0).catch(() => "garbage is there after a collection without grace");
  if (typeof garbage === "string") problems.push(garbage);
  problems.push(...[...checkers, counter].flatMap(({ violations }) => violations.splice(0)));
  return problems;
}
