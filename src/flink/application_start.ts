import { listed } from "../base/text/phrases.ts";
import { shortText } from "../base/text/printable.ts";
import {
  type Application,
  givenJobId,
  hasEnded,
  isSameList,
  newApplication,
} from "./application.ts";
import { invisibleJobs, throughSavepoints } from "./application_rules.ts";
import { refusal } from "./errors.ts";
import type { ApplicationHosts } from "./job/hosts.ts";
import type { ApplicationStore } from "./job/store.ts";
import type { StoredJob } from "./job/stored_jobs.ts";
import type { FlinkSnapshot } from "./snapshot.ts";

export interface ModeOptions {
  store: ApplicationStore;
  hosts: Pick<ApplicationHosts, "program" | "requireJars" | "keepCopies">;
  snapshot: Pick<FlinkSnapshot, "candidates" | "jobManagers">;
  stopDaemons: () => Promise<unknown>;
  /** Throws if a master would ignore the record. */
  checkMasters: () => Promise<void>;
  print: (line: string) => void;
}

/**
 * Decides what the daemons run after a start, and records it: the application with these arguments, or without any, the
 * unfinished application or else a session cluster.
 */
export async function chooseMode(
  given: readonly string[] | undefined,
  options: ModeOptions,
): Promise<void> {
  const { store, hosts, snapshot, print } = options;
  const previous = await store.read();
  await requireOwnJobs(previous, store);
  if (previous === undefined && given === undefined) return;
  await store.requireUnlocked();
  // After a shutdown through the REST API, a standby can submit the job again before it is stopped.
  // An ID that the operator has chosen may belong to a later job by now.
  const isLeftover = ({ id }: StoredJob) =>
    hasEnded(previous) && id === previous!.id && id !== givenJobId(given ?? []);
  const jobs = (await store.jobs()).filter((job) => !isLeftover(job));
  if (isResumed(given, { previous, snapshot, jobIds: jobs.map(({ id }) => id) })) {
    await hosts.requireJars(previous!.program);
    return print(`Continuing the application with job ${previous!.jobId}.`);
  }
  if (previous?.upgrade && given === undefined) {
    throw refusal(
      "An upgrade is unfinished. Continue it with masterd job upgrade, or give it up with masterd job resume",
    );
  }
  if (given) await options.checkMasters();
  const program = given && await hosts.program(given);
  // A JobManager of the previous application would delete the nodes of the next cluster when it exits.
  if (previous) await options.stopDaemons();
  if ([...await store.jobs(), ...await store.jobs("other")].some(isLeftover)) {
    print(`Removing what is left of the ended job ${previous!.jobId}.`);
    await store.forgetJob(previous!);
  }
  await store.replace(previous, program && newApplication(program));
  const left = previous?.end?.restorePoint?.path ?? previous?.origin;
  if (left) print(`The last application has left its state in ${shortText(left)}.`);
  if (program) await hosts.keepCopies(program);
  else print("The last application has no job to resume, so this is a session cluster now.");
}

/** Refuses if the installed Flink would start without the jobs of another major version. */
export async function requireOwnJobs(
  previous: Application | undefined,
  store: ApplicationStore,
): Promise<void> {
  const jobs = (await store.jobs("other")).filter(({ id }) =>
    !hasEnded(previous) || id !== previous!.id
  );
  if (jobs.length > 0) throw refusal(`${invisibleJobs(jobs)}. ${throughSavepoints(jobs)}`);
}

/** Whether the previous application continues. Throws if the start would not run what the operator asks for. */
function isResumed(
  given: readonly string[] | undefined,
  { previous, snapshot: { candidates, jobManagers }, jobIds }: {
    previous?: Application;
    snapshot: Pick<FlinkSnapshot, "candidates" | "jobManagers">;
    jobIds: readonly string[];
  },
): boolean {
  const isRunning = hasEnded(previous)
    ? jobManagers.some(({ role, supervisor }) => role === "leader" && !supervisor)
    : candidates > 0 || jobManagers.some(({ supervisor }) => supervisor);
  const isUnfinished = previous !== undefined && !hasEnded(previous) &&
    (isRunning || jobIds.length > 0 || given === undefined && previous.origin !== undefined);
  if (isUnfinished) {
    const recorded = previous.program?.arguments ?? [];
    const accepted = [recorded, ["--job-id", previous.jobId, ...recorded]];
    if (given === undefined || accepted.some((list) => isSameList(given, list))) return true;
    throw refusal(
      isRunning
        ? "An application with other arguments is running. Change them with masterd job upgrade -- ARGUMENTS; if it has no job yet, run masterd stop-cluster"
        : `Flink would resume the unfinished job ${previous.jobId}, and ignore the new arguments. ` +
          "Change them with masterd job upgrade -- ARGUMENTS",
    );
  }
  if (isRunning) {
    throw refusal(
      "Another cluster is running. End its jobs with bin/flink stop or cancel, and run masterd stop-cluster",
    );
  }
  const others = given ? jobIds.filter((id) => id !== givenJobId(given)) : [];
  if (others.length === 0) return false;
  throw refusal(
    `Flink would resume the unfinished job ${
      listed(others.map((id) => shortText(id)))
    }. Run masterd start-cluster ` +
      "and end it with bin/flink stop or cancel; or, if it is this application with unchanged jars and arguments, begin the arguments with --job-id and its ID",
  );
}
