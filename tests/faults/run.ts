/**
 * Fault tests: real masters that run a recorder as the leader's command, real ZooKeeper servers,
 * and injected faults of every kind. Started by tools/faults.sh.
 */
import { parseArgs } from "node:util";
import { RecorderClock } from "../support/recorder/recorder_clock.ts";
import { runJobs } from "./jobs.ts";
import { BUILT_PROGRAM, SOURCE_PROGRAM } from "../support/daemons/program.ts";
import { Report } from "./report.ts";
import { TEST_GROUPS } from "./test_groups.ts";
import type { ScenarioContext } from "./scenario.ts";

const USAGE = `Usage: tools/faults.sh [GROUP...] [OPTIONS]
       tools/faults.sh hosts|service --help

Groups of tests, by default all: ${Object.keys(TEST_GROUPS).join(", ")}

  --timeouts LIST  Session timeouts in seconds (10,2)
  --servers LIST   Numbers of ZooKeeper servers (1,3)
  --only TEXT      Only the series whose title contains this text
  --runs N         Number of runs of each test, instead of its default
  --seed N         Seed of the first random run, which increases with each run
  --parallel N     Parallel clusters if no times are measured (three per processor)
  --source         Run masterd from its sources instead of dist/masterd
`;

async function main(): Promise<number> {
  const { values, positionals } = readArguments();
  if (values.help) {
    console.log(USAGE);
    return 0;
  }
  const unknown = positionals.find((name) => !(name in TEST_GROUPS));
  if (unknown !== undefined) {
    console.error(`There is no group ${unknown}\n\n${USAGE}`);
    return 64;
  }
  const report = new Report();
  const context: ScenarioContext = {
    program: values.source ? SOURCE_PROGRAM : BUILT_PROGRAM,
    clock: await RecorderClock.calibrate(),
    report,
    runs: values.runs === undefined ? undefined : Number(values.runs),
    seed: Number(values.seed ?? crypto.getRandomValues(new Uint32Array(1))[0]),
  };
  const settings = numbers(values.timeouts).flatMap((seconds) =>
    numbers(values.servers).map((servers) => ({ sessionTimeoutMs: seconds * 1000, servers }))
  );
  const names = positionals.length > 0 ? positionals : Object.keys(TEST_GROUPS);
  const jobs = names.flatMap((name) =>
    settings.flatMap((setting) => TEST_GROUPS[name]!(context, setting))
  ).filter(({ title }) => title.includes(values.only));
  await runJobs(jobs, Number(values.parallel), report);
  console.log(`\n${report.table}\n\n${report.passed} passed, ${report.failed} failed`);
  return report.failed > 0 ? 1 : 0;
}

function readArguments() {
  const parallel = 3 * navigator.hardwareConcurrency;
  return parseArgs({
    args: Deno.args,
    allowPositionals: true,
    options: {
      timeouts: { type: "string", default: "10,2" },
      servers: { type: "string", default: "1,3" },
      only: { type: "string", default: "" },
      runs: { type: "string" },
      seed: { type: "string" },
      parallel: { type: "string", default: String(parallel) },
      source: { type: "boolean" },
      help: { type: "boolean" },
    },
  });
}

function numbers(list: string): number[] {
  return list.split(",").map(Number);
}

Deno.exit(await main());
