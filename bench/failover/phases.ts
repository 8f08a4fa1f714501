import { setTimeout as sleep } from "node:timers/promises";
import { ZooKeeperServer } from "../../tests/support/zookeeper_server.ts";
import { formatSeries, type Series } from "../table.ts";
import { type MasterCandidate, masterdElection, type MasterElection } from "./implementations.ts";
import { createParent, within } from "./run.ts";

const ROUNDS = 12;
const SETTLE_MS = 1000;
const SESSION_TIMEOUT_MS = 2000;
const TICK_TIME_MS = 400;

/** Prints how long the phases of masterd's failover take, and a switchover. */
export async function printPhases(programs: Readonly<Record<string, string>>): Promise<void> {
  console.log(
    formatSeries(`median of ${ROUNDS} rounds, ms`, await measurePhases(programs, ROUNDS)),
  );
}

/** Measures the programs in alternating rounds, so that other load on the machine affects them equally. */
export async function measurePhases(
  programs: Readonly<Record<string, string>>,
  rounds: number,
): Promise<Map<string, Series>> {
  await using server = await ZooKeeperServer.start({ tickTimeMs: TICK_TIME_MS });
  await createParent(server.address, "/bench");
  await using stack = new AsyncDisposableStack();
  const subjects = new Map<string, Subject>();
  for (const [name, program] of Object.entries(programs)) {
    const election = stack.use(
      await masterdElection(program, {
        name,
        address: server.address,
        sessionTimeoutMs: SESSION_TIMEOUT_MS,
        tickTimeMs: TICK_TIME_MS,
      }),
    );
    const leader = await election.startCandidate(0);
    await within(leader.elected, `${name} to elect a leader`);
    subjects.set(name, new Subject(election, leader));
  }
  for (let round = 0; round < rounds; round++) {
    for (const subject of subjects.values()) await subject.crash();
  }
  for (let round = 0; round < rounds; round++) {
    for (const subject of subjects.values()) await subject.switchOver();
  }
  return new Map([...subjects].map(([name, { series }]) => [name, series]));
}

/** The cluster of one program. Each round has a new standby, which has never run the code of a leader. */
class Subject {
  readonly series: Series = {};
  readonly #election: MasterElection;
  #leader: MasterCandidate;
  #candidates = 0;

  constructor(election: MasterElection, leader: MasterCandidate) {
    this.#election = election;
    this.#leader = leader;
  }

  async crash(): Promise<void> {
    const [leader, standby] = await this.#nextPair();
    await this.#record(await leader.crash(), {
      "kill -9 to closed session": leader.printed("session released"),
      "kill -9 to next leader": standby.printed("leadership acquired"),
      "kill -9 to next command": standby.elected,
    });
  }

  async switchOver(): Promise<void> {
    const [leader, standby] = await this.#nextPair();
    await this.#record(performance.now(), {
      "switchover to next command": standby.elected,
      "switchover to its exit": leader.switchOver(),
    });
    await leader.stop();
  }

  async #nextPair(): Promise<[leader: MasterCandidate, standby: MasterCandidate]> {
    const leader = this.#leader;
    this.#leader = await this.#election.startCandidate(++this.#candidates);
    await within(this.#leader.joined, "a standby to start");
    await sleep(SETTLE_MS);
    return [leader, this.#leader];
  }

  async #record(startMs: number, events: Record<string, Promise<number>>): Promise<void> {
    await Promise.all(
      Object.entries(events).map(async ([name, event]) => {
        const values = this.series[name] ??= [];
        values.push(await within(event, name) - startMs);
      }),
    );
  }
}
