/** Compares versions as users install them, in alternating rounds, so that other load affects them equally. */
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { success } from "../../tests/support/hosts/namespaces.ts";
import { measurePhases } from "../failover/phases.ts";
import { ScriptCluster } from "../script_cluster.ts";
import { formatSeries, type Series } from "../table.ts";

const CLUSTER_SCRIPT = new URL("units_cluster.sh", import.meta.url).pathname;
const SETTLE_MS = 1000;
/** A multiple of the intervals of a master's periodic checks. */
const IDLE_S = 10;

interface Version {
  name: string;
  tarball: string;
  program: string;
}

/** Prints crashes, switchovers and idle processor time. Arguments: `[--only plain|units] [--runs N] TARBALL...` */
export async function printVersions(args: string[]): Promise<void> {
  const { values, positionals: tarballs } = parseArgs({
    args,
    allowPositionals: true,
    options: { only: { type: "string" }, runs: { type: "string", default: "10" } },
  });
  const [only, runs] = [values.only, Number(values.runs)];
  if (tarballs.length === 0 || !(runs >= 1) || ![undefined, "plain", "units"].includes(only)) {
    throw new Error("Usage: tools/bench.sh versions [--only plain|units] [--runs N] TARBALL...");
  }
  const directory = await Deno.makeTempDir({ prefix: "masterd_bench_" });
  await using _ = { [Symbol.asyncDispose]: () => Deno.remove(directory, { recursive: true }) };
  const versions: Version[] = [];
  for (const [index, tarball] of tarballs.entries()) {
    versions.push(await unpack(await Deno.realPath(tarball), `${directory}/${index}`));
  }
  console.log(`Medians of ${runs} runs; in parentheses, the first version divided by this one`);
  if (only !== "units") {
    const programs = Object.fromEntries(versions.map(({ name, program }) => [name, program]));
    console.log(formatSeries("without units, ms", await measurePhases(programs, runs)));
  }
  if (only !== "plain") {
    console.log(formatSeries("under the units", await measureUnits(versions, runs)));
  }
}

async function unpack(tarball: string, directory: string): Promise<Version> {
  await Deno.mkdir(directory);
  await success(["tar", "-xzf", tarball, "-C", directory, "--strip-components=1"]);
  const program = `${directory}/masterd`;
  const { stdout } = await new Deno.Command(program, { args: ["--version"] }).output();
  const commit = /\b[0-9a-f]{7}/.exec(new TextDecoder().decode(stdout))?.[0];
  return { name: commit ?? tarball, tarball, program };
}

async function measureUnits(
  versions: readonly Version[],
  runs: number,
): Promise<Map<string, Series>> {
  await using stack = new AsyncDisposableStack();
  const clusters = new Map<string, ScriptCluster>();
  for (const { name, tarball, program } of versions) {
    const help = await new Deno.Command(program, { args: ["install-units", "--help"] }).output();
    if (!help.success) continue;
    const cluster = stack.use(new ScriptCluster(CLUSTER_SCRIPT, tarball));
    await cluster.answer();
    clusters.set(name, cluster);
  }
  const results = [...clusters].map(([name, cluster]) => (
    { name, cluster, crashMs: [] as number[], idlePercent: [] as number[] }
  ));
  // Processor time is counted for each unit, so all versions can be measured at once.
  for (let round = 0; round < runs; round++) {
    await Promise.all(results.map(async ({ cluster, idlePercent }) => {
      idlePercent.push(await cluster.ask(`idle ${IDLE_S}`) / IDLE_S / 10_000);
    }));
  }
  for (let round = 0; round < runs; round++) {
    for (const { cluster, crashMs } of results) {
      crashMs.push(await cluster.ask("crash") / 1000);
      await sleep(SETTLE_MS);
    }
  }
  return new Map(results.map(({ name, crashMs, idlePercent }) => [name, {
    "kill -9 to next command, ms": crashMs,
    "idle leader, % of a core": idlePercent,
  }]));
}
