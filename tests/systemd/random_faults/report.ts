/** Prints the judgment of a run. `report.ts RECORD` judges a kept record again. */
import { PROMISED_FAILOVER } from "./expectations.ts";
import { judge } from "./judgment.ts";
import { RunRecord, timeOfDay } from "./record.ts";

/** Returns whether the run has passed. If not, its violations are printed among its steps. */
export function report(record: RunRecord): boolean {
  const violations = judge(record);
  const hasPassed = violations.length === 0;
  const lines = [
    ...(hasPassed ? [] : record.all("step")),
    ...violations.map(({ at, rule, text }) => ({ at, text: `  VIOLATION of "${rule}": ${text}` })),
  ];
  for (const { at, text } of lines.sort((a, b) => a.at - b.at)) console.log(timeOfDay(at), text);
  const counts = (["start", "answer", "write", "operation", "leadership", "notification"] as const)
    .map((kind) => `${record.all(kind).length} ${kind}s`);
  const promises = record.all("operation").filter(({ effect }) => effect?.isPromised).length;
  const kills = record.all("wait").filter(({ subject }) => subject === PROMISED_FAILOVER).length;
  console.log(
    `${hasPassed ? "ok" : "FAILED"} with SEED=${record.last("run")?.seed}: ${counts.join(", ")},`,
    `${promises} switchovers after a status without findings,`,
    `${kills} kills of the leader after the promise of a failover,`,
    `${record.all("fenced").filter(({ isDown }) => isDown).length} fencings`,
  );
  return hasPassed;
}

if (import.meta.main) Deno.exit(report(RunRecord.read(Deno.args[0]!)) ? 0 : 1);
