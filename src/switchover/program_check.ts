/**
 * Whether the target of a planned move would give the same service as the leader, and why it has failed to.
 * @module
 */
import type { ZooKeeper } from "#zookeeper";
import type { Configuration } from "../config/configuration.ts";
import { inquiryOptions } from "../coordination/command_session.ts";
import { commandOf } from "../diagnosis/rules/command.ts";
import { differingNames } from "../diagnosis/rules/drift_rules.ts";
import { listed } from "../base/text/phrases.ts";
import { isDefectCause } from "../election/fitness.ts";
import { askForOutput, readSaveOn, validateOn } from "../election/program/inquiries.ts";
import { readMasters } from "../election/program/requests.ts";
import type { SwitchoverPlan, SwitchoverRefusal } from "../election/switchover/plan.ts";
import type { MasterStatus } from "../diagnosis/collect/master_status.ts";
import { askStatus, type CheckOptions } from "./target_check.ts";

type Options = Pick<CheckOptions, "cause" | "onWait" | "signal"> & {
  configuration: Configuration;
  skipsValidation?: boolean;
};

/** Runs the validation on the target, and warns if it has another configuration than the leader. */
export async function checkProgram(
  zk: ZooKeeper,
  plan: SwitchoverPlan,
  { configuration, skipsValidation, cause, onWait, signal }: Options,
): Promise<SwitchoverRefusal | undefined> {
  // A leader that moves away from its own defect must not wait.
  if (isDefectCause(cause)) return undefined;
  const options = inquiryOptions(configuration, signal);
  const [{ all }, ...masters] = await Promise.all([
    readMasters(zk, options),
    ...[plan.from, plan.target].map(async ({ participant: name }) => (
      { name, ...await askStatus(configuration, name, { withConfiguration: true, signal }) }
    )),
  ]);
  const { participant: target } = plan.target;
  const differing = differingNames(masters);
  if (differing.length > 0) {
    onWait?.(`warning: ${target} has another configuration than the leader: ${listed(differing)}`);
  }
  if (skipsValidation || plan.leader === undefined || !mayServe(masters[0])) return undefined;
  const [failure] = await validateOn(
    zk,
    all.filter(({ owner }) => owner === plan.target.owner),
    options,
  );
  // Anybody may read why a failback was refused.
  const output = cause === "failback" ? undefined : failure?.output;
  return failure && { kind: "invalid", target, problem: failure.message, output };
}

/** The regular check of a standby can be a minute old, and the command must not be stopped in vain. */
export async function checkLastSave(
  zk: ZooKeeper,
  { target: { participant: target, owner } }: SwitchoverPlan,
  { configuration, isForced, cause, timeoutMs, signal }: Options & CheckOptions,
): Promise<SwitchoverRefusal | undefined> {
  if (configuration.state.files === undefined || isForced || isDefectCause(cause)) return undefined;
  const options = inquiryOptions(configuration, signal);
  const master = (await readMasters(zk, options)).all.find((one) => one.owner === owner);
  const problem = master && await readSaveOn(zk, master, { ...options, timeoutMs });
  return problem === undefined ? undefined : { kind: "unable", target, problem };
}

/** Whether the program of a published leader is up. One that cannot be asked is protected as if it were. */
export function mayServe(status: Partial<MasterStatus> | undefined): boolean {
  const command = commandOf({ command: status?.command });
  return !command || command.isReady === true;
}

/** After a failed switchover: the last lines of the target's program, if that program has failed. */
export async function outputOfTarget(
  zk: ZooKeeper,
  { target: { participant } }: SwitchoverPlan,
  { configuration, signal }: Options,
): Promise<readonly string[] | undefined> {
  const status = await askStatus(configuration, participant, { signal });
  if (!status || commandOf(status)?.lastEnd === undefined) return undefined;
  const options = inquiryOptions(configuration, signal);
  const master = (await readMasters(zk, options)).all.find((one) =>
    one.participant === participant
  );
  const report = master && await askForOutput(zk, master, { ...options, action: "program-output" });
  return report?.output?.length ? report.output : undefined;
}
