import { resolve } from "node:path";
import { ConfigError } from "../../base/config_error.ts";
import { EXIT_OK } from "../../base/exit_codes.ts";
import { requireOwnJobs } from "../../flink/application_start.ts";
import { refusal } from "../../flink/errors.ts";
import { optionValues } from "../../flink/job/arguments.ts";
import { JobControl } from "../../flink/job/control.ts";
import { readJarFile } from "../../flink/job/hosts.ts";
import { ApplicationStore } from "../../flink/job/store.ts";
import { type JobRequest, resumeJob, upgradeJob } from "../../flink/job/upgrade.ts";
import type { CommandContext } from "../command_context.ts";
import { UsageError } from "../errors.ts";
import { dismissJob } from "./dismiss.ts";
import { reviewSettings } from "./check_config.ts";
import { checkedArguments, operatePlanned } from "./operations.ts";
import { requireZooKeeper, startQuorum } from "./zookeeper.ts";

/** A command that was killed keeps its lock for this time. */
const SESSION_TIMEOUT_MS = 15_000;

/** Upgrades or resumes an application, or dismisses a failed job. */
export async function job(context: CommandContext): Promise<number> {
  const flink = context.flink!;
  const { configuration } = flink;
  const [verb] = context.options.operands;
  if (verb === "dismiss") return await dismissJob(context);
  if (verb !== "upgrade" && verb !== "resume") {
    throw new UsageError("write upgrade, resume or dismiss");
  }
  const request = await requestOf(context);
  // With such settings, not even the previous job would start again.
  const { problems } = reviewSettings(flink);
  if (problems.length > 0) throw new ConfigError(problems);
  if (configuration.isManaged) await startQuorum(context);
  return await operatePlanned(context, async (operations, access) => {
    const { signal, output } = access;
    const zookeeper = { ...configuration.zookeeper, sessionTimeoutMs: SESSION_TIMEOUT_MS };
    await using zk = await requireZooKeeper({
      ...flink,
      configuration: { ...configuration, zookeeper },
    }, signal);
    const store = new ApplicationStore(zk, { flink, signal });
    const application = await store.read();
    if (application === undefined) {
      throw refusal("This cluster was not started with masterd start-cluster --application");
    }
    await requireOwnJobs(application, store);
    output.progress("waiting for another masterd job command");
    await store.lock({ timeoutMs: 2 * SESSION_TIMEOUT_MS });
    const control = new JobControl({ ...access, operations });
    await (verb === "upgrade" ? upgradeJob : resumeJob)(request, {
      flink,
      store,
      hosts: operations.hosts,
      control,
      output,
    }).finally(() => {
      if (signal.aborted) {
        output.printError(
          `masterd: interrupted. The job may be stopped, or may still stop. To continue, repeat the command: masterd job ${verb}`,
        );
      }
    });
    return EXIT_OK;
  }, { isQuiet: true });
}

async function requestOf({ options, workingDirectory }: CommandContext): Promise<JobRequest> {
  const [verb, ...args] = options.operands;
  const [jar, from] = [options.text("jar"), options.text("from")];
  if (verb === "resume" && (jar !== undefined || args.length > 0)) {
    throw new UsageError(
      "resume uses the recorded jars and arguments: change them with masterd job upgrade",
    );
  }
  if (args.length === 1 && /^[^-].*\.jar$/.test(args[0]!)) {
    throw new UsageError(`write --jar ${args[0]}`);
  }
  const chosen = ["job-id", "fromSavepoint"].find((name) => optionValues(args, name).length > 0);
  if (chosen) throw new UsageError(`an upgrade sets --${chosen} itself`);
  if (from !== undefined && !/^(?:[a-z][\w+.-]*:)?\//i.test(from)) {
    throw new UsageError("--from needs a URL or an absolute path");
  }
  return {
    arguments: args.length > 0 ? checkedArguments(args) : undefined,
    jar: jar === undefined ? undefined : await readJarFile(resolve(workingDirectory, jar)),
    from,
  };
}
