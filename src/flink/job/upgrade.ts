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
import { OperationError } from "../../hosts/errors.ts";
import {
  type Application,
  endedNow,
  hasEnded,
  isSameList,
  newApplication,
  type Program,
  randomId,
  type Upgrade,
} from "../application.ts";
import { incomplete, refusal } from "../errors.ts";
import { withoutPermissionToDropState } from "./arguments.ts";
import type { JobControl, StartResult } from "./control.ts";
import { fixedSettings, formerSettings } from "./fixed_settings.ts";
import type { JarFile } from "./hosts.ts";
import {
  ageOf,
  chooseOrigin,
  describeMismatch,
  examine,
  isSameState,
  type Origin,
  shown,
  type StateAccess,
} from "./origin.ts";
import { requireRestorable, requireUsableArguments, requireWayBack } from "./preflight.ts";

export interface JobAccess extends StateAccess {
  control: Pick<JobControl, keyof JobControl>;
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

const GIVE_UP = "or give it up with masterd stop-cluster and masterd job resume";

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
  if (
    application.isResuming && !upgrade && !hasEnded(application) &&
    (!from || isSameState(from, application.origin)) && await control.isRunning()
  ) {
    output.print(`An earlier command has started job ${application.jobId}.`);
    return await finishResume(application, access);
  }
  // One that was stopped before its first checkpoint may be unable to start.
  const continues = !hasEnded(application) &&
    (await control.isRunning() ||
      !upgrade && (await examine(application, access)).kind !== "origin");
  if (continues) {
    throw refusal(
      upgrade
        ? `An upgrade is unfinished. Continue it with masterd job upgrade, ${GIVE_UP}`
        : `The application has not ended. If it is stopped, masterd ${
          from ? "job upgrade --from PATH" : "start-cluster"
        } continues it`,
    );
  }
  let program = application.program ?? refuseUnrecorded();
  await control.requireReady();
  const origin = await chooseOrigin(application, { ...access, from });
  const { path, number = 0, timeMs, skippedState } = origin;
  if (upgrade === undefined) {
    await hosts.requireJars(program, "To resume it with these, run masterd job upgrade");
  } else if (keepsNewVersion({ ...application, upgrade }, origin)) {
    output.print("The new job has completed a checkpoint, so the new version stays.");
  } else {
    output.print("Giving up the unfinished upgrade: the previous version starts.");
    program = upgrade.from;
  }
  requireRestorable(program, access.flink);
  // The next steps remove the evidence, and the command may have to be repeated.
  const restorePoint = from
    ? application.end?.restorePoint
    : { path, number, timeMs, isFinal: true };
  await store.update(application, {
    end: { ...application.end ?? endedNow("ended"), restorePoint },
  });
  await control.stopDaemons();
  if (upgrade) await hosts.install(program, upgrade.to);
  let next = newApplication(
    programFor(path, program.jars ? program : await hosts.program(program.arguments), application),
    path,
  );
  if (program === upgrade?.from) next = withFormerSettings(next, upgrade, access);
  await store.forgetJob(application);
  await store.replace(application, { ...next, originMs: timeMs, skippedState, isResuming: true });
  output.print(
    `Resuming the application from ${shown(path)}, as job ${next.jobId}. ${ageOf(timeMs)}.`,
  );
  await finishResume(next, access);
}

/**
 * The permission to drop state was given for the state from which `last` has started. With any other, it would hide that
 * an operator of the job starts from nothing.
 */
function programFor(state: string, program: Program, last: Application): Program {
  if (isSameState(state, last.origin)) return program;
  return { ...program, arguments: withoutPermissionToDropState(program.arguments) };
}

async function finishResume(application: Application, access: JobAccess): Promise<void> {
  const { store, output } = access;
  const { failure, mismatch } = await run(application, access);
  await store.update(application, { isResuming: undefined });
  if (mismatch) {
    throw incomplete(
      `The resumed job was cancelled, because ${failure}. Correct it with masterd job upgrade --jar FILE --from ${
        shown(application.origin)
      }`,
    );
  }
  if (failure) {
    const advice = hasEnded(await store.read())
      ? ""
      : ". Before another attempt, run masterd stop-cluster";
    throw incomplete(`The resumed job has failed (${failure})${advice}`);
  }
  output.print("The application was resumed.");
}

/** Whether the new job has state of its own, and the operator does not go back to the savepoint. */
function keepsNewVersion(
  { upgrade, jobId }: Upgrading,
  { path, hasOwnState }: Origin,
): boolean {
  if (upgrade.step !== "starting" || isSameState(path, upgrade.savepoint)) return false;
  return hasOwnState ||
    path.includes(jobId) || path.includes(`savepoint-${jobId.slice(0, 6)}-`);
}

async function begin(application: Application, options: Options): Promise<void> {
  const { flink, store, hosts, control, output, jar } = options;
  const program = application.program ?? refuseUnrecorded();
  const isEnded = hasEnded(application) || !await control.isRunning();
  if (options.from && !isEnded) {
    throw refusal("--from is only for an application that has ended or is stopped");
  }
  await control.requireReady(isEnded ? undefined : application);
  const origin = isEnded ? await chooseOrigin(application, options) : undefined;
  const from = program.jars ? program : await hosts.program(program.arguments);
  const args = options.arguments ?? withoutPermissionToDropState(program.arguments);
  const to = await hosts.program(args, jar);
  requireUsableArguments({ from, to }, flink);
  requireRestorable(to, flink);
  if (!isEnded) {
    requireWayBack(application, { flink, hasChangelog: await control.hasChangelog(application) });
  }
  if (!options.arguments && !isSameList(args, program.arguments)) {
    output.print(
      "The new job must restore all state. To let it drop some again, repeat all arguments after --, with --allowNonRestoredState.",
    );
  }
  const path = Object.keys(to.jars).find((path) => to.jars[path] === jar?.sum);
  if (jar) output.print(`Staging ${jar.file} on all hosts, to replace ${path}.`);
  await hosts.stage({ from, to }, jar).then(() => hosts.checkStaged({ from, to })).catch(
    (error) => {
      throw error instanceof OperationError ? refusal(error.message.replace(/\.$/, "")) : error;
    },
  );
  await store.update(application, {
    ...isEnded && { end: application.end ?? endedNow("ended") },
    skippedState: origin?.skippedState,
    upgrade: {
      step: isEnded ? "installing" : "stopping",
      id: randomId(),
      from,
      to,
      settings: application.settings,
      ...origin && asSavepoint(origin),
    },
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
    if (!location) {
      output.print(
        "The job has ended without an answer, so the upgrade continues from its last state.",
      );
    }
    // Flink exits once it has given this answer.
    upgrade = { ...upgrade, savepoint: location, savepointMs: Date.now() };
    await store.update(application, { upgrade });
    await control.cleanedUp();
  }
  const ended = (await store.read())!;
  const origin = upgrade.savepoint === undefined ? await chooseOrigin(ended, options) : undefined;
  await store.update(application, {
    end: ended.end ?? endedNow("ended"),
    skippedState: origin?.skippedState,
    upgrade: { ...upgrade, step: "installing", ...origin && asSavepoint(origin) },
  });
}

async function install(
  application: Upgrading,
  options: Options,
): Promise<void> {
  const { store, hosts, control, output } = options;
  const { upgrade } = application;
  const isBack = upgrade.step === "reverting";
  const [program, other] = isBack ? [upgrade.from, upgrade.to] : [upgrade.to, upgrade.from];
  output.print(`Installing the ${isBack ? "previous" : "new"} jars and arguments.`);
  await control.stopDaemons();
  // It also proves that the lock is still held.
  await store.forgetJob(application);
  await hosts.install(program, other);
  const next = newApplication(program, upgrade.savepoint);
  await store.replace(application, {
    ...isBack ? withFormerSettings(next, upgrade, options) : next,
    originMs: upgrade.savepointMs,
    skippedState: application.skippedState,
    upgrade: {
      ...upgrade,
      step: isBack ? "restarting" : "starting",
      // The new record does not tell from which state the previous job has started.
      from: programFor(upgrade.savepoint!, upgrade.from, application),
    },
  });
}

/** A changed configuration may be why the new job has failed. The options apply to this start only. */
function withFormerSettings(
  next: Application,
  { settings }: Upgrade,
  { flink, output }: JobAccess,
): Application {
  if (settings === undefined) return next;
  const { options, remaining } = formerSettings(settings, fixedSettings(next, flink));
  if (options.length > 0) {
    output.print(
      `The configuration has changed, so the previous job gets ${shown(options.join(" "))}.`,
    );
  }
  if (remaining.length > 0) {
    output.printError(
      `masterd: warning: the previous job also gets the new settings ${
        shown(remaining.join(", "))
      }. ` +
        "If it fails, remove them from the configuration, and run masterd stop-cluster and masterd job resume",
    );
  }
  return { ...next, arguments: [...options, ...next.arguments!] };
}

async function startNewJob(application: Upgrading, options: Options): Promise<Error | void> {
  const { store, hosts, control, output } = options;
  const { upgrade, jobId } = application;
  output.print(startMessage(`the new job ${jobId}`, application));
  const { failure, mismatch } = await run(application, options, { givesUp: true });
  if (failure === undefined) {
    await hosts.keepCopies(upgrade.to, upgrade.from);
    await store.update(application, { upgrade: undefined });
    return output.print("The application was upgraded.");
  }
  output.print(`The new job has failed: ${failure}`);
  let state = await examine(application, options);
  if (state.kind === "origin") {
    // Until it is stopped, it can still complete a checkpoint. If it does, it is the only job that may run.
    await control.stopDaemons();
    state = await examine(application, options);
    if (state.kind !== "origin" && !hasEnded(await store.read())) await control.startDaemons();
  }
  const cause = mismatch ? failure : state.exception ?? failure;
  if (state.kind === "origin") {
    const end = { ...endedNow("failed"), exception: cause };
    return await store.update(application, {
      end,
      upgrade: { ...upgrade, step: "reverting", cause },
    });
  }
  if (mismatch) {
    return incomplete(
      `The new job was cancelled, because ${cause}. It may have committed output, so choose the state yourself. ` +
        `To go back to the previous version, run masterd job resume --from ${
          shown(upgrade.savepoint)
        }`,
    );
  }
  if (state.kind === "unknown" && !state.hasCheckpoint) {
    return incomplete(
      `The new job has failed (${cause}), and it is unknown whether it has completed a checkpoint. ` +
        `If there is none in ${
          shown(state.directory ?? "its directory for checkpoints")
        }, go back: ` +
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
  const { cause } = application.upgrade;
  output.print(startMessage(`the previous job as ${application.jobId}`, application));
  output.printError("masterd: warning: output that the new job has written may repeat");
  const { failure } = await run(application, options);
  await store.update(application, { upgrade: undefined });
  return failure
    ? incomplete(`The new job has failed (${cause}), and so has the previous one (${failure})`)
    : new OperationError(`The previous job runs again, because the new one has failed: ${cause}`);
}

/** A repeated step does not start the job from the savepoint again. */
function startMessage(job: string, { upgrade, end, progress }: Upgrading): string {
  return end || progress?.wasSubmitted
    ? `An earlier command has started ${job}.`
    : `Starting ${job} from ${shown(upgrade.savepoint)}. ${ageOf(upgrade.savepointMs)}.`;
}

async function run(
  application: Application,
  { store, hosts, control }: JobAccess,
  waiting?: { givesUp: boolean },
): Promise<StartResult> {
  let { mismatch } = application;
  if (mismatch === undefined) {
    if (application.end === undefined) {
      await hosts.requireJars(application.program, "Put them back from masterd-jars");
      await control.startDaemons();
    }
    const result = await control.firstCheckpoint(application, waiting);
    if (result.mismatch === undefined) return result;
    mismatch = result.mismatch;
    await store.update(application, { mismatch });
  }
  await control.cancel(application);
  if (!(await store.read())!.end) await store.update(application, { end: endedNow("cancelled") });
  return { mismatch, failure: describeMismatch({ ...application, mismatch }) };
}

function asSavepoint({ path, timeMs }: Origin): Pick<Upgrade, "savepoint" | "savepointMs"> {
  return { savepoint: path, savepointMs: timeMs };
}

function requireSameRequest(
  { to, savepoint }: Upgrade,
  { jar, arguments: args = to.arguments, from }: JobRequest,
): void {
  if (from && savepoint && !isSameState(from, savepoint)) {
    throw refusal(
      `An upgrade from ${shown(savepoint)} is unfinished. Continue it without --from, ${GIVE_UP}`,
    );
  }
  if (isSameList(args, to.arguments) && (!jar || Object.values(to.jars ?? {}).includes(jar.sum))) {
    return;
  }
  throw refusal(
    "An upgrade to another jar or other arguments is unfinished. Continue it with masterd job upgrade alone, " +
      GIVE_UP,
  );
}

function refuseUnrecorded(): never {
  throw refusal(
    "The arguments of the application were not recorded. Run masterd start-cluster --application -- --fromSavepoint PATH ARGUMENTS",
  );
}
