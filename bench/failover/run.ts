import { connect } from "#zookeeper";
import { ZooKeeperServer } from "../../tests/support/zookeeper_server.ts";
import { median } from "../statistics.ts";
import { formatTable } from "../table.ts";
import type { Implementation } from "./candidate.ts";
import { curatorElection, kazooElection, masterdElection } from "./implementations.ts";

const LIMIT_MS = 60_000;
/** Time for a standby to finish joining: Kazoo's is ready before it creates its node. */
const SETTLE_MS = 2000;

/**
 * Kills leaders of masterd, Kazoo and Curator, and prints how long each failover takes. All use the
 * same server at the same time, so that other load on the machine affects them equally.
 */
export async function printFailovers(binary: string): Promise<void> {
  const rows: string[][] = [];
  let names: string[] = [];
  for (const [sessionTimeoutMs, rounds] of [[2000, 6], [10_000, 3]] as const) {
    const tookMs = await measure(binary, { sessionTimeoutMs, rounds });
    names = [...tookMs.keys()];
    rows.push(cells(sessionTimeoutMs, [...tookMs.values()].map(median)));
  }
  console.log(
    'failover after kill -9 of the leader, median ms; "2.0x": masterd is twice as fast',
  );
  console.log(formatTable([["", ...names], ...rows]));
}

/** Returns the failover times of each implementation, by its name. */
async function measure(
  binary: string,
  { sessionTimeoutMs, rounds }: { sessionTimeoutMs: number; rounds: number },
): Promise<Map<string, number[]>> {
  const tickTimeMs = sessionTimeoutMs / 5;
  await using server = await ZooKeeperServer.start({ tickTimeMs });
  await using stack = new AsyncDisposableStack();
  const { address } = server;
  await createParent(address, "/bench");
  const options = { address, sessionTimeoutMs, tickTimeMs };
  const implementations = [
    stack.use(await masterdElection(binary, { ...options, name: "masterd" })),
    stack.use(kazooElection(options)),
    stack.use(curatorElection(options)),
  ];
  const measured = implementations.map(async (implementation) =>
    [implementation.name, await measureFailovers(implementation, rounds)] as const
  );
  return new Map(await Promise.all(measured));
}

/** Kills the leader in each round; its standby is the leader of the next round. */
async function measureFailovers(
  implementation: Implementation,
  rounds: number,
): Promise<number[]> {
  const tookMs: number[] = [];
  const { name } = implementation;
  let leader = await implementation.startCandidate(0);
  await within(leader.joined, `${name} to start a leader`);
  await within(leader.elected, `${name} to elect a leader`);
  for (let round = 1; round <= rounds; round++) {
    const standby = await implementation.startCandidate(round);
    await within(standby.joined, `${name} to start a standby`);
    await new Promise((resolve) => setTimeout(resolve, SETTLE_MS));
    const crashedAt = await leader.crash();
    tookMs.push(await within(standby.elected, `${name} to fail over`) - crashedAt);
    leader = standby;
  }
  await leader.crash();
  return tookMs;
}

export async function within<T>(promise: Promise<T>, what: string): Promise<T> {
  const late = Promise.withResolvers<never>();
  const timer = setTimeout(() => late.reject(new Error(`Timed out waiting for ${what}`)), LIMIT_MS);
  return await Promise.race([promise, late.promise]).finally(() => clearTimeout(timer));
}

export async function createParent(address: string, path: string): Promise<void> {
  await using zk = await connect(address, { signal: AbortSignal.timeout(10_000) });
  await zk.createPath(path);
}

function cells(sessionTimeoutMs: number, medians: readonly number[]): string[] {
  const [first, ...others] = medians as [number, ...number[]];
  const compared = others.map((ms) => `${ms.toFixed(0)} ${(ms / first).toFixed(1)}x`);
  return [`session timeout ${sessionTimeoutMs / 1000} s`, first.toFixed(0), ...compared];
}
