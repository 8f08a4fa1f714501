/**
 * Programs that use the locks of Kazoo and Curator under `masterd run`, while they, masterd and the ZooKeeper servers
 * fail. There must never be two holders, and a program that lives must keep its session.
 * ROUNDS sets the number of faults, SEED their order, and MASTERD_BIN selects a built binary.
 */
import { connect, type ZooKeeper } from "#zookeeper";
import { median } from "../../../bench/statistics.ts";
import { formatTable } from "../../../bench/table.ts";
import { delay } from "../../../src/base/async/delay.ts";
import { TEST_TIMEOUT_MS, testTimeout } from "../../support/test_timeout.ts";
import { randomSource } from "../../support/random_source.ts";
import { firstOrAll, shortOrFull } from "../../support/full_run.ts";
import { ContestedLock } from "./contested_lock.ts";
import { curatorLock, kazooLock, type Victim } from "./lock_program.ts";
import { ProxiedServers } from "./proxied_servers.ts";

/** For each number of servers. */
const ROUNDS = Number(Deno.env.get("ROUNDS") ?? shortOrFull(6, 15));
/** A failover that waited for the session to expire would outlast the test. */
const SESSION_TIMEOUT_MS = 2 * TEST_TIMEOUT_MS;
const LONGEST_FREEZE_MS = shortOrFull(2000, 8000);
/** A client that lost its connection opens the next one within about this time. */
const RECONNECT_MS = 200;

const KILLS: readonly Victim[][] = [
  ["program"],
  ["run"],
  ["program", "run"],
  ["killer", "program"],
];

interface Round {
  lock: ContestedLock;
  servers: ProxiedServers;
  below: (limit: number) => number;
}

/** Each returns how long it took until another program had the lock, if the holder was killed. */
const FAULTS: Readonly<Record<string, (round: Round) => Promise<number | void>>> = {
  ...Object.fromEntries(
    KILLS.map((victims) => [
      `kill ${victims.join(" and ")}`,
      ({ lock }: Round) => lock.killHolder(victims),
    ]),
  ),
  "cut connections, kill program": async ({ lock, servers, below }) => {
    servers.cutConnections();
    await delay(below(RECONNECT_MS), { signal: testTimeout() });
    return await lock.killHolder(["program"]);
  },
  "cut connections": async ({ lock, servers }) => {
    servers.cutConnections();
    await lock.assertUnchanged();
  },
  "restart server": async ({ lock, servers }) => {
    await servers.restartServerOf(lock.holder.firstSession);
    await lock.assertUnchanged();
  },
  "freeze program": async ({ lock, below }) => {
    lock.holder.signal("program", "SIGSTOP");
    await delay(below(LONGEST_FREEZE_MS), { signal: testTimeout() });
    lock.holder.signal("program", "SIGCONT");
    await lock.assertUnchanged();
  },
};

/** The programs, each with a lock of its own. */
async function openLocks(
  servers: ProxiedServers,
  zk: ZooKeeper,
  stack: AsyncDisposableStack,
): Promise<[name: string, lock: ContestedLock][]> {
  const directory = await Deno.makeTempDir({ prefix: "masterd_locks_" });
  stack.defer(() => Deno.remove(directory, { recursive: true }));
  const commands = { Kazoo: kazooLock(), Curator: await curatorLock(directory) };
  return await Promise.all(
    Object.entries(commands).map(async ([name, command]) => {
      const file = `${directory}/${name}.lock`;
      const options = { command, file, path: `/${name}`, quorum: servers.proxiedAddress };
      const lock = await ContestedLock.create(
        { ...options, sessionTimeoutMs: SESSION_TIMEOUT_MS },
        zk,
      );
      return [name, stack.use(lock)] as [string, ContestedLock];
    }),
  );
}

interface Failover {
  name: string;
  fault: string;
  tookMs: number;
}

/** The times from a kill until the next program has the lock. */
function formatFailovers(failovers: readonly Failover[]): string {
  const titled = failovers.flatMap(({ name, fault, tookMs }) =>
    [`${name}: ${fault}`, "all"].map((title) => ({ title, tookMs }))
  );
  const groups = Map.groupBy(titled, ({ title }) => title);
  const rows = [...groups].sort().map(([title, group]) => {
    const tookMs = group.map((failover) => failover.tookMs);
    const figures = [tookMs.length, median(tookMs), Math.max(...tookMs)];
    return [title, ...figures.map((figure) => figure.toFixed(0))];
  });
  return formatTable([["", "failovers", "median ms", "maximum ms"], ...rows]);
}

for (const count of firstOrAll(1, [3, 1] as const)) {
  const title = `${ROUNDS} faults with ${count === 1 ? "a ZooKeeper server" : "three servers"}`;
  Deno.test(`masterd run with locks of Kazoo and Curator: ${title}`, async () => {
    const { seed, below } = randomSource();
    console.log(seed);
    await using stack = new AsyncDisposableStack();
    const servers = stack.use(
      await ProxiedServers.start(count, { maxSessionTimeoutMs: SESSION_TIMEOUT_MS }),
    );
    const zk = stack.use(await connect(servers.address, { signal: testTimeout() }));
    const locks = await openLocks(servers, zk, stack);
    const failovers: Failover[] = [];
    for (let round = 0; round < ROUNDS; round++) {
      const [name, lock] = locks[round % locks.length]!;
      const [fault, happen] = Object.entries(FAULTS)[below(Object.keys(FAULTS).length)]!;
      console.log(`round ${round + 1}: ${name}: ${fault}`);
      // Both programs are connected again after the previous fault.
      await lock.assertUnchanged();
      const tookMs = await happen({ lock, servers, below });
      if (tookMs !== undefined) failovers.push({ name, fault, tookMs });
    }
    console.log(formatFailovers(failovers));
  });
}
