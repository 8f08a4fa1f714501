import { abandonAfter } from "../../base/async/abortable.ts";
import { EXIT_OK } from "../../base/exit_codes.ts";
import { failureText } from "../../diagnosis/text.ts";
import { dismissApplication } from "../../flink/application_start.ts";
import { commonBlocker } from "../../flink/daemon_rules.ts";
import { incomplete, refusal } from "../../flink/errors.ts";
import { currentFailures, type FailedJob, updateFailedJobs } from "../../flink/failed_jobs.ts";
import { ApplicationStore } from "../../flink/job/store.ts";
import type { CommandContext } from "../command_context.ts";
import { UsageError } from "../errors.ts";
import { operate } from "./operations.ts";
import { requireZooKeeper } from "./zookeeper.ts";

const TIMEOUT_MS = 10_000;

/** Ends the finding of a failed job, of one that no JobManager can recover, or of an application that has ended. */
export function dismissJob(context: CommandContext): Promise<number> {
  const { options } = context;
  const flink = context.flink!;
  const [, wanted, ...rest] = options.operands;
  if (wanted === undefined || rest.length > 0 || options.text("jar") || options.text("from")) {
    throw new UsageError("dismiss takes only the name or ID of one failed job");
  }
  const isWanted = ({ id, name }: FailedJob) => id === wanted || name === wanted;
  return operate(context, async (operations, { cluster, signal }) => {
    await using zk = await requireZooKeeper(flink, signal);
    const snapshot = await cluster.collect();
    const job = currentFailures(snapshot).find(isWanted);
    const store = new ApplicationStore(zk, { flink, signal });
    const application = await store.read();
    const blocker = commonBlocker(snapshot);
    if (application === undefined && blocker?.jobId === wanted) {
      await store.forgetSessionJob(wanted);
      context.print(
        blocker.resultFile
          ? `Dismissed job ${wanted}. Now delete ${blocker.resultFile}.`
          : `Dismissed job ${wanted}. Its checkpoints stay in the storage, and the next leader runs the other jobs. ` +
            "The status reports the past crashes until that leader has run for a while.",
      );
      return EXIT_OK;
    }
    if (application?.jobId === (job?.id ?? wanted)) {
      const stopDaemons = () => operations.stop();
      await dismissApplication(application, { store, snapshot, stopDaemons, print: context.print });
      context.print(
        "Dismissed the application. masterd start-cluster now starts a session cluster.",
      );
    } else if (job === undefined) {
      throw refusal(
        `No failed job has the name or ID ${wanted}` +
          (application ? `. The job of the application has the ID ${application.jobId}` : ""),
      );
    }
    if (job === undefined) return EXIT_OK;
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
  }, { isQuiet: true });
}
