/**
 * Upgrades and resumes an application. The record in ZooKeeper names the step of an upgrade, and each step can be
 * repeated, so any host can continue it:
 *
 *     stopping -> installing -> starting -> done
 *                                  `-> reverting -> restarting -> done, with an error
 *
 * Jars change only while the record shows an ended job, so that no reboot starts a JobManager in between. A checkpoint of
 * the new job may have committed output, so the way back is open only if it certainly has none.
 * @module
 */
import { shortText } from "../../base/text/printable.ts";
import { OperationError } from "../../hosts/errors.ts";
import type { Output } from "../../hosts/host_calls.ts";
import {
  type Application,
  endedNow,
  hasEnded,
  isSameList,
  newApplication,
  randomId,
  type Upgrade,
} from "../application.ts";
import { incomplete, refusal } from "../errors.ts";
import type { JobControl } from "./control.ts";
import type { ApplicationHosts, JarFile } from "./hosts.ts";
import type { ApplicationStore } from "./store.ts";
import type { Traces } from "./traces.ts";

export interface JobAccess {
  /** Locked by the caller. */
  store: ApplicationStore;
  hosts: Pick<ApplicationHosts, keyof ApplicationHosts>;
  control: Pick<JobControl, keyof JobControl>;
  output: Pick<Output, "print" | "printError">;
}

/** What is absent stays as it is. */
export interface JobRequest {
  jar?: JarFile;
  arguments?: readonly string[];
  /** The savepoint or checkpoint of an ended job, if the operator names it. */
  from?: string;
}

type Upgrading = Application & { upgrade: Upgrade };
type Options = JobAccess & JobRequest;

/** A step that ends the upgrade without success returns the error. One that throws can be repeated. */
const STEPS: Record<
  Upgrade["step"],
  (application: Upgrading, options: Options) => Promise<Error | void>
> = {
  stopping: stopOldJob,
  installing: install,
  starting: startNewJob,
  reverting: install,
  restarting: restartOldJob,
};

/** Begins an upgrade, or continues the one that was interrupted. */
export async function upgradeJob(request: JobRequest, access: JobAccess): Promise<void> {
  const options = { ...access, ...request };
  const application = (await access.store.read())!;
  if (application.upgrade) {
    requireSameRequest(application.upgrade, request);
    access.output.print("Continuing the unfinished upgrade.");
  } else await begin(application, options);
  const failure = await takeSteps(options).catch((error: Error) =>
    incomplete(
      `${
        error.message.replace(/\.(?: Nothing was changed\.)?$/, "")
      }. The upgrade is unfinished: masterd job upgrade continues it`,
    )
  );
  if (failure) throw failure;
}

/** Starts an ended application again. That gives up an unfinished upgrade. */
export async function resumeJob({ from }: JobRequest, access: JobAccess): Promise<void> {
  const { store, hosts, control, output } = access;
  const application = (await store.read())!;
  const { upgrade } = application;
  // One that was stopped before its first checkpoint may be unable to start.
  const continues = !hasEnded(application) &&
    (await control.isRunning() ||
      !upgrade && (await tracesOf(application, access)).lastNumber !== 0);
  if (continues) {
    throw refusal(
      "The application has not ended. If it is stopped, masterd start-cluster continues it",
    );
  }
  let program = application.program ?? refuseUnrecorded();
  await control.requireReady();
  const origin = await chooseOrigin(application, { ...access, from });
  if (upgrade === undefined) {
    await hosts.requireJars(program, "To resume it with these, run masterd job upgrade");
  } else if (upgrade.step !== "starting" || origin === upgrade.savepoint) {
    output.print("Giving up the unfinished upgrade.");
    program = upgrade.from;
  }
  await store.update(application, { end: application.end ?? endedNow("ended") });
  await control.stopDaemons();
  if (upgrade) await hosts.install(program, upgrade.to);
  const next = newApplication(
    program.jars ? program : await hosts.program(program.arguments),
    origin,
  );
  await store.forgetJob(application);
  await store.replace(application, next);
  output.print(`Resuming the application from ${shown(origin)}, as job ${next.jobId}.`);
  const { failure } = await run(next, access);
  if (failure) {
    throw incomplete(
      `The resumed job has failed (${failure}). Before another attempt, run masterd stop-cluster`,
    );
  }
  output.print("The application was resumed.");
}

async function begin(application: Application, options: Options): Promise<void> {
  const { store, hosts, control, output, jar } = options;
  const program = application.program ?? refuseUnrecorded();
  const isEnded = hasEnded(application) || !await control.isRunning();
  if (options.from && !isEnded) {
    throw refusal("--from is only for an application that has ended or is stopped");
  }
  await control.requireReady(isEnded ? undefined : application);
  const savepoint = isEnded ? await chooseOrigin(application, options) : undefined;
  const from = program.jars ? program : await hosts.program(program.arguments);
  const to = await hosts.program(options.arguments ?? program.arguments, jar);
  const path = Object.keys(to.jars).find((path) => to.jars[path] === jar?.sum);
  if (jar) output.print(`Staging ${jar.file} on all hosts, to replace ${path}.`);
  await hosts.stage({ from, to }, jar).catch((error) => {
    throw error instanceof OperationError ? refusal(error.message.replace(/\.$/, "")) : error;
  });
  await store.update(application, {
    ...isEnded && { end: application.end ?? endedNow("ended") },
    upgrade: { step: isEnded ? "installing" : "stopping", id: randomId(), from, to, savepoint },
  });
}

async function takeSteps(options: Options): Promise<Error | void> {
  while (true) {
    const application = (await options.store.read())!;
    const { upgrade } = application;
    if (upgrade === undefined) return;
    const failure = await STEPS[upgrade.step]({ ...application, upgrade }, options);
    if (failure) return failure;
  }
}

async function stopOldJob(application: Upgrading, options: Options): Promise<Error | void> {
  const { store, hosts, control, output } = options;
  let { upgrade } = application;
  if (upgrade.savepoint === undefined && !hasEnded(application)) {
    if (!await control.isRunning()) {
      await hosts.requireJars(upgrade.from);
      await control.startDaemons();
    }
    output.print(`Stopping job ${application.jobId} with a savepoint.`);
    const { location, failure } = await control.stopWithSavepoint(application, upgrade.id);
    if (failure) {
      await store.update(application, { upgrade: undefined });
      return new OperationError(`The savepoint has failed, and the old job continues: ${failure}`);
    }
    // Flink exits once it has given this answer.
    upgrade = { ...upgrade, savepoint: location };
    await store.update(application, { upgrade });
    await control.cleanedUp();
  }
  const ended = (await store.read())!;
  await store.update(application, {
    end: ended.end ?? endedNow("ended"),
    upgrade: {
      ...upgrade,
      step: "installing",
      savepoint: upgrade.savepoint ?? await chooseOrigin(ended, options),
    },
  });
}

async function install(
  application: Upgrading,
  { store, hosts, control, output }: Options,
): Promise<void> {
  const { upgrade } = application;
  const isBack = upgrade.step === "reverting";
  const [program, other] = isBack ? [upgrade.from, upgrade.to] : [upgrade.to, upgrade.from];
  output.print(`Installing the ${isBack ? "previous" : "new"} jars and arguments.`);
  await control.stopDaemons();
  // It also proves that the lock is still held.
  await store.forgetJob(application);
  await hosts.install(program, other);
  await store.replace(application, {
    ...newApplication(program, upgrade.savepoint),
    upgrade: { ...upgrade, step: isBack ? "restarting" : "starting" },
  });
}

async function startNewJob(application: Upgrading, options: Options): Promise<Error | void> {
  const { store, hosts, control, output } = options;
  const { upgrade, jobId } = application;
  output.print(`Starting the new job ${jobId} from ${shown(upgrade.savepoint)}.`);
  const { failure } = await run(application, options);
  if (failure === undefined) {
    await hosts.keepCopies(upgrade.to);
    await store.update(application, { upgrade: undefined });
    return output.print("The application was upgraded.");
  }
  output.print(`The new job has failed: ${failure}`);
  let traces = await tracesOf(application, options);
  if (traces.lastNumber === 0) {
    // Until it is stopped, it can still complete one.
    await control.stopDaemons();
    traces = await tracesOf(application, options);
  }
  const cause = traces.exception ?? failure;
  if (traces.lastNumber === 0) {
    const end = { ...endedNow("failed"), exception: cause };
    return await store.update(application, {
      end,
      upgrade: { ...upgrade, step: "reverting", cause },
    });
  }
  if (traces.lastNumber === undefined) {
    return incomplete(
      `The new job has failed (${cause}), and the logs do not show whether it has completed a checkpoint. To go back, ` +
        `run masterd stop-cluster and masterd job resume --from ${shown(upgrade.savepoint)}`,
    );
  }
  await store.update(application, { upgrade: undefined });
  return incomplete(
    `The new job has failed after a checkpoint (${cause}), so it stays installed. masterd doctor says how to continue it`,
  );
}

async function restartOldJob(application: Upgrading, options: Options): Promise<Error> {
  const { store, output } = options;
  const { savepoint, cause } = application.upgrade;
  output.print(`Starting the previous job as ${application.jobId} from ${shown(savepoint)}.`);
  output.printError("masterd: warning: output that the new job has written may repeat");
  const { failure } = await run(application, options);
  await store.update(application, { upgrade: undefined });
  return failure
    ? incomplete(`The new job has failed (${cause}), and so has the previous one (${failure})`)
    : new OperationError(`The previous job runs again, because the new one has failed: ${cause}`);
}

async function run(
  application: Application,
  { hosts, control }: JobAccess,
): Promise<{ failure?: string }> {
  if (application.end === undefined) {
    await hosts.requireJars(application.program, "Put them back from masterd-jars");
    await control.startDaemons();
  }
  return await control.firstCheckpoint(application);
}

/** A JobManager can die between the pointer to a checkpoint and the line in its log. */
async function tracesOf(application: Application, { store, hosts }: JobAccess): Promise<Traces> {
  const stored = await store.lastCheckpoint(application);
  const traces = await hosts.traces(application);
  const { firstNumber = 1, lastNumber } = traces;
  // The logs of the last leader can be gone, for example with its host.
  const recorded = application.end?.restorePoint;
  if (recorded && !traces.hasFinished && recorded.number > (lastNumber ?? 0)) {
    return { ...traces, newest: recorded, lastNumber: recorded.number };
  }
  if (lastNumber === undefined || stored < firstNumber) return traces;
  return { ...traces, lastNumber: Math.max(lastNumber, stored) };
}

/** The next start replaces the record, and with it what is known about the last state. */
async function chooseOrigin(application: Application, options: Options): Promise<string> {
  const origin = options.from ?? await lastState(application, options);
  await options.hosts.requireState(origin);
  const left = application.end?.restorePoint?.path;
  if (options.from && left && left !== origin) {
    options.output.print(`Job ${application.jobId} has left its state in ${shown(left)}.`);
  }
  return origin;
}

async function lastState(
  application: Application,
  access: JobAccess,
): Promise<string> {
  const { upgrade, origin, jobId } = application;
  const hasRunSince = upgrade?.step === "starting" || upgrade?.step === "restarting";
  if (upgrade?.savepoint && !hasRunSince) return upgrade.savepoint;
  const { newest, lastNumber, hasFinished } = await tracesOf(application, access);
  if (lastNumber === 0 && origin && !hasFinished) {
    return origin;
  }
  if (newest && newest.number === lastNumber) return newest.path;
  // A job that has finished was probably stopped with a savepoint in another directory.
  if (newest && !hasFinished) {
    access.output.printError(
      "masterd: warning: a later checkpoint or savepoint cannot be found, so output may repeat",
    );
    return newest.path;
  }
  const older = newest?.path ?? origin;
  throw refusal(
    `Found no savepoint or retained checkpoint with the last state of job ${jobId}. If there is one, name it with --from` +
      (older ? `; an earlier state is in ${shown(older)}` : ""),
  );
}

function requireSameRequest(
  { to, savepoint }: Upgrade,
  { jar, arguments: args = to.arguments, from }: JobRequest,
): void {
  if (from && savepoint && from !== savepoint) {
    throw refusal(
      `An upgrade from ${
        shown(savepoint)
      } is unfinished. Continue it without --from, or give it up with masterd stop-cluster and masterd job resume`,
    );
  }
  if (isSameList(args, to.arguments) && (!jar || Object.values(to.jars ?? {}).includes(jar.sum))) {
    return;
  }
  throw refusal(
    "An upgrade to another jar or other arguments is unfinished. Continue it with masterd job upgrade alone, " +
      "or give it up with masterd stop-cluster and masterd job resume",
  );
}

function refuseUnrecorded(): never {
  throw refusal(
    "The arguments of the application were not recorded. Run masterd start-cluster --application -- --fromSavepoint PATH ARGUMENTS",
  );
}

function shown(path = ""): string {
  return shortText(path, 4096);
}
