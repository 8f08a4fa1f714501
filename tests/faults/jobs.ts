import { inParallel } from "../../src/base/async/in_parallel.ts";
import type { Report } from "./report.ts";
import type { Job } from "./scenario.ts";

/** Runs the timed jobs one by one, then the others in parallel. An exception counts as a failure. */
export async function runJobs(jobs: readonly Job[], width: number, report: Report): Promise<void> {
  const attempt = ({ title, run }: Job) =>
    run().catch((error) => report.expect(false, `${title}: ${Deno.inspect(error)}`));
  await inParallel(jobs.filter(({ isTimed }) => isTimed), 1, attempt);
  await inParallel(jobs.filter(({ isTimed }) => !isTimed), width, attempt);
}
