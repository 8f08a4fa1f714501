import { ZooKeeperServer } from "../../tests/support/zookeeper_server.ts";
import { median } from "../statistics.ts";
import { formatTable } from "../table.ts";
import { masterdElection } from "./implementations.ts";
import { createParent, within } from "./run.ts";

const ROUNDS = 12;
const SETTLE_MS = 1000;
const SESSION_TIMEOUT_MS = 2000;
const TICK_TIME_MS = 400;

/** What has happened a number of milliseconds after the kill. */
interface Phases {
  closed: number;
  acquired: number;
  running: number;
}

/**
 * Prints how long the phases of masterd's failover take. With MASTERD_BASELINE, another binary is measured in
 * alternating rounds, so that other load on the machine affects both equally.
 */
export async function printPhases(programs: Readonly<Record<string, string>>): Promise<void> {
  const baseline = Deno.env.get("MASTERD_BASELINE");
  const binaries = baseline === undefined ? programs : { ...programs, baseline };
  await using server = await ZooKeeperServer.start({ tickTimeMs: TICK_TIME_MS });
  await createParent(server.address, "/bench");
  await using stack = new AsyncDisposableStack();
  const measured = [];
  for (const [name, program] of Object.entries(binaries)) {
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
    measured.push({ name, election, leader, rounds: [] as Phases[] });
  }
  for (let round = 1; round <= ROUNDS; round++) {
    for (const subject of measured) {
      const { election, leader, rounds } = subject;
      const standby = await election.startCandidate(round);
      await within(standby.joined, "a standby to start");
      await new Promise((resolve) => setTimeout(resolve, SETTLE_MS));
      const crashedAt = await leader.crash();
      const [closed, acquired, running] = await within(
        Promise.all([
          leader.printed!("session released"),
          standby.printed!("leadership acquired"),
          standby.elected,
        ]),
        "a failover",
      );
      rounds.push({
        closed: closed - crashedAt,
        acquired: acquired - crashedAt,
        running: running - crashedAt,
      });
      subject.leader = standby;
    }
  }
  console.log(`failover after kill -9, median of ${ROUNDS} rounds, ms after the kill`);
  const cell = (rounds: readonly Phases[], phase: keyof Phases) =>
    median(rounds.map((round) => round[phase])).toFixed(0);
  console.log(formatTable([
    ["", "session closed", "leadership acquired", "command runs"],
    ...measured.map(({ name, rounds }) => [
      name,
      cell(rounds, "closed"),
      cell(rounds, "acquired"),
      cell(rounds, "running"),
    ]),
  ]));
}
