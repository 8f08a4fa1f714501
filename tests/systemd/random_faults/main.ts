/** One run, started by random_faults.sh: `main.ts HOSTS_DIRECTORY RESULTS TARBALL`. */
import { Cluster } from "./cluster.ts";
import { Course } from "./course.ts";
import { install } from "./installation.ts";
import { Machines } from "./machines.ts";
import { observe } from "./observers.ts";
import { drawPlan, firstConditions } from "./plan.ts";
import { limitsFor, RunRecord } from "./record.ts";
import { report } from "./report.ts";

const [directory, results, tarball] = Deno.args as [string, string, string];
const seed = Number(Deno.env.get("SEED"));
const mixesPrevious = Deno.env.has("MIXES_PREVIOUS");
const earlier = Deno.env.get("PREVIOUS") || tarball;
const { setup, steps } = drawPlan(seed, Number(Deno.env.get("STEPS") ?? 30), { mixesPrevious });
// The defaults are those of `masterd init --no-secure`.
const limits = limitsFor(
  Number(Deno.env.get("FAILOVER_MS") ?? (setup.hasHooks || setup.hasUnits ? 6000 : 3300)),
);
console.log(
  `SEED=${seed} STEPS=${steps.length} FAILOVER_MS=${limits.failoverMs}`,
  JSON.stringify(setup),
);

await Deno.copyFile(tarball, `${directory}/observed/current.tar.gz`);
if (setup.form !== "tarball") {
  await Deno.copyFile(
    Deno.env.get("MASTERD_BIN") ?? "dist/masterd",
    `${directory}/observed/masterd`,
  );
}
await Deno.copyFile(earlier, `${directory}/observed/earlier.tar.gz`);
const record = new RunRecord(`${results}/record.jsonl`);
record.add("run", { seed, setup, limits });
record.add("conditions", { conditions: firstConditions(setup) });
const cluster = new Cluster(new Machines(directory), record);

async function takeCourse(): Promise<void> {
  await install(cluster);
  const course = new Course(cluster);
  for (const [index, step] of steps.entries()) await course.take(step, index + 1);
  await course.restore();
  await course.editRemainingClasses();
  await course.crashStandbyDuringOutage();
  await course.bootEachPair();
}

const observation = new AbortController();
const from = Date.now();
try {
  await Promise.race([takeCourse(), observe(cluster, observation.signal)]);
} catch (error) {
  console.error(error);
  record.add("wait", { subject: "the end of the run", from, isMet: false });
}
observation.abort();
Deno.exit(report(record) ? 0 : 1);
