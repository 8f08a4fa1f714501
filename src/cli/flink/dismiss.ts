import { abandonAfter } from "../../base/async/abortable.ts";
import { EXIT_OK } from "../../base/exit_codes.ts";
import { failureText } from "../../diagnosis/text.ts";
import { incomplete, refusal } from "../../flink/errors.ts";
import { currentFailures, type FailedJob, updateFailedJobs } from "../../flink/failed_jobs.ts";
import { FlinkCollector } from "../../flink/snapshot.ts";
import type { CommandContext } from "../command_context.ts";
import { UsageError } from "../errors.ts";
import { interruptible } from "../interruption.ts";
import { requireZooKeeper } from "./zookeeper.ts";

const TIMEOUT_MS = 10_000;

/** Ends the finding of a failed job. */
export function dismissJob(context: CommandContext): Promise<number> {
  const { options } = context;
  const flink = context.flink!;
  const [, wanted, ...rest] = options.operands;
  if (wanted === undefined || rest.length > 0 || options.text("jar") || options.text("from")) {
    throw new UsageError("dismiss takes only the name or ID of one failed job");
  }
  const isWanted = ({ id, name }: FailedJob) => id === wanted || name === wanted;
  return interruptible(context, async (signal) => {
    await using zk = await requireZooKeeper(flink, signal);
    await using cluster = new FlinkCollector(flink, { signal });
    const snapshot = await cluster.collect();
    const job = currentFailures(snapshot).find(isWanted);
    if (job === undefined) throw refusal(`No failed job has the name or ID ${wanted}`);
    // The leader may still list the job, so its entry stays.
    const dismiss = (
      jobs: readonly FailedJob[],
    ) => [...jobs.filter((other) => !isWanted(other)), { ...job, isDismissed: true }];
    await abandonAfter(
      (signal) =>
        updateFailedJobs(dismiss, { zk, zookeeper: flink.configuration.zookeeper, signal }),
      { act: "Writing to ZooKeeper", timeoutMs: TIMEOUT_MS, signal },
    ).catch((error) => {
      signal.throwIfAborted();
      throw incomplete(`${failureText(error)}. Repeat the command`);
    });
    context.print(
      `Dismissed the failure of job ${job.name}.${
        job.checkpoint ? ` Its checkpoint stays in ${job.checkpoint}.` : ""
      }`,
    );
    return EXIT_OK;
  }, () => undefined);
}
