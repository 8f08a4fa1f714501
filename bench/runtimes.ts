import { ZooKeeperServer } from "../tests/support/zookeeper_server.ts";
import { measureStart } from "./daemon.ts";
import { printPhases } from "./failover/phases.ts";
import { median } from "./statistics.ts";
import { formatTable } from "./table.ts";

const ROUNDS = 7;
const IDLE_MS = 2000;

/** Compares builds of masterd on different runtimes, in alternating rounds: start, memory and failover. */
export async function printRuntimes(programs: Readonly<Record<string, string>>): Promise<void> {
  await printStarts(programs);
  await printPhases(programs);
}

async function printStarts(programs: Readonly<Record<string, string>>): Promise<void> {
  await using server = await ZooKeeperServer.start({ tickTimeMs: 2000 });
  const results: { name: string; values: number[] }[] = [];
  for (let round = 0; round < ROUNDS; round++) {
    for (const [name, program] of Object.entries(programs)) {
      const startMs = performance.now();
      const { stdout } = await new Deno.Command(program, { args: ["--version"] }).output();
      const versionMs = performance.now() - startMs;
      const runtime = /\((Deno [\d.]+)/.exec(new TextDecoder().decode(stdout))?.[1];
      const { leaderAfterMs, residentMegabytes } = await measureStart(program, server.address, {
        idleMs: IDLE_MS,
      });
      results.push({
        name: `${name}, ${runtime}`,
        values: [versionMs, leaderAfterMs, residentMegabytes],
      });
    }
  }
  const columns = ["--version, ms", "start to leader, ms", "idle leader, MB"];
  const rows = [...Map.groupBy(results, ({ name }) => name)].map(([name, rounds]) => [
    name,
    ...columns.map((_, column) => median(rounds.map(({ values }) => values[column]!)).toFixed(0)),
  ]);
  console.log(`start and resident memory, median of ${ROUNDS} rounds`);
  console.log(formatTable([["", ...columns], ...rows]));
}
