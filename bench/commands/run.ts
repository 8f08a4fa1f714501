/** Times the commands that change nothing. Each binary has its own cluster, and they take turns. */
import assert from "node:assert/strict";
import { cp } from "node:fs/promises";
import { parseArgs } from "node:util";
import { Network } from "../../tests/support/hosts/network.ts";
import { ScriptCluster } from "../script_cluster.ts";
import { formatSeries } from "../table.ts";

const README_CLUSTER = new URL("readme_cluster.sh", import.meta.url).pathname;
const USAGE = "Usage: tools/bench.sh commands [--runs N] [--hosts N] [--command TEXT]... BINARY...";
const HOME = "/opt/masterd";
const MASTERS = 3;
const LIMIT_S = 900;
const COMMANDS = [
  "--version",
  "check-config",
  "leader",
  "history",
  "events",
  "clusters",
  "quorum-status",
  "status",
  "logs",
  "reload",
  "deploy-cluster",
  "doctor",
];

/** Runs a script in the installation of the first host, and returns the number that it prints. */
type Ask = (script: string) => Promise<number>;

/** Without `--hosts`, it uses the README's cluster. */
export async function printCommands(args: string[]): Promise<void> {
  const { values, positionals: binaries } = parseArgs({
    args,
    allowPositionals: true,
    options: {
      runs: { type: "string", default: "7" },
      hosts: { type: "string" },
      command: { type: "string", multiple: true, default: COMMANDS },
    },
  });
  const [runs, hosts] = [Number(values.runs), Number(values.hosts ?? MASTERS)];
  if (binaries.length === 0 || !(runs >= 1) || !(hosts >= MASTERS)) throw new Error(USAGE);
  await using stack = new AsyncDisposableStack();
  const clusters: { binary: string; ask: Ask; times: Record<string, number[]> }[] = [];
  for (const binary of binaries) {
    const path = await Deno.realPath(binary);
    const ask = values.hosts
      ? await startWithWorkers(path, { hosts, stack })
      : await startReadmeCluster(path, stack);
    clusters.push({ binary, ask, times: {} });
  }
  for (let round = 0; round < runs; round++) {
    for (const command of values.command) {
      for (const { binary, ask, times } of round % 2 === 0 ? clusters : clusters.toReversed()) {
        const ms = await ask(timed(command)) / 1000;
        console.error(`${binary} ${command}: ${Math.round(ms)} ms`);
        (times[command] ??= []).push(ms);
      }
    }
  }
  console.log(`Medians of ${runs} runs; in parentheses, the first binary divided by this one`);
  const series = new Map(clusters.map(({ binary, times }) => [binary, times]));
  console.log(formatSeries(`${hosts} hosts, ms`, series));
}

/** One line of shell that prints microseconds, or fails with the command. */
function timed(command: string): string {
  return `start=$EPOCHREALTIME; output=$(./masterd ${command} 2>&1) || { echo "$output" >&2; exit 1; }; ` +
    "echo $((${EPOCHREALTIME/[.,]/} - ${start/[.,]/}))";
}

async function startReadmeCluster(binary: string, stack: AsyncDisposableStack): Promise<Ask> {
  const cluster = stack.use(new ScriptCluster(README_CLUSTER, binary));
  await cluster.answer();
  return (script) => cluster.ask(script);
}

/** Three hosts have a master and a ZooKeeper server, and all have a worker. The scripts start the daemons. */
async function startWithWorkers(
  binary: string,
  { hosts, stack }: { hosts: number; stack: AsyncDisposableStack },
): Promise<Ask> {
  const network = stack.use(await Network.start({ hosts }));
  const operator = network.host(1);
  const ask: Ask = async (script) => {
    const outcome = await operator.run(`cd ${HOME} || exit; ${script}`, { limitS: LIMIT_S });
    assert.equal(outcome.code, 0, [script, ...outcome.lines, outcome.errors].join("\n"));
    return Number(outcome.lines.at(-1));
  };
  const names = network.hosts.map(({ name }) => name);
  await cp(binary, operator.path(`${HOME}/masterd`));
  await ask(
    `./masterd init ${names.slice(0, MASTERS).join(" ")} --skip-checks --failover-time 30s ` +
      `--secure --command 'sleep 100000' && printf '%s\\n' ${names.join(" ")} >conf/workers`,
  );
  await ask("./masterd start-cluster --wait=600");
  return ask;
}
