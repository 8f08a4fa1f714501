import { ConfigError, formatProblem } from "../../../base/config_error.ts";
import { EXIT_NOT_COMPLETED, EXIT_OK } from "../../../base/exit_codes.ts";
import { listed } from "../../../base/text/phrases.ts";
import { withoutMaintenance } from "../../../diagnosis/rules/maintenance_rules.ts";
import { printable } from "../../../base/text/printable.ts";
import { misspellingWarnings } from "../../../config/precedence.ts";
import type { LoadedConfiguration } from "../../../config/read_configuration.ts";
import { requireLease } from "../../../diagnosis/preflight/lease_check.ts";
import { runPreflight } from "../../../diagnosis/preflight/preflight.ts";
import { replacementCommand } from "../../../election/added_hosts.ts";
import { prepareDeployment } from "../../../hosts/apply/deployment.ts";
import { planEnsemble } from "../../../hosts/apply/ensemble.ts";
import {
  isSecret,
  type Observation,
  observeCluster,
  takeSnapshot,
  withDeployedSecrets,
} from "../../../hosts/apply/observation.ts";
import {
  describeDaemons,
  describePlan,
  findWork,
  planSteps,
  type Work,
} from "../../../hosts/apply/plan.ts";
import {
  findObstacles,
  requireFeasible,
  requireHosts,
  requireSafeSettings,
} from "../../../hosts/apply/refusals.ts";
import { findReplacements, requireBegun } from "../../../hosts/apply/replacements.ts";
import { type Actions, type EnsemblePlan, refusal, type Step } from "../../../hosts/apply/step.ts";
import { monitorCluster } from "../../../hosts/cluster_monitor.ts";
import { requireDeviceFiles, requireFencingMasters } from "../../../hosts/deploy/fence_files.ts";
import { rejectOlderMasters } from "../../../hosts/deploy/version_limit.ts";
import { OperationError } from "../../../hosts/errors.ts";
import { chooseAddedFiles } from "../../../hosts/first_files/added_paths.ts";
import { configuredMasters, distinctHosts, type Host } from "../../../hosts/host.ts";
import { WEB_PORT } from "../../../hosts/init/request.ts";
import type { Operation } from "../../../hosts/installation.ts";
import type { OperationLock } from "../../../hosts/operation_lock.ts";
import { requireSafeUnits } from "../../../hosts/program_units/protection.ts";
import { openServerOperation } from "../../../hosts/servers/planned_restart.ts";
import { installOptions } from "../../../hosts/units/install.ts";
import { findUnits, hasSystemUnits } from "../../../hosts/units/unit.ts";
import type { CommandContext } from "../../command_context.ts";
import { findDirectories, loadFor } from "../../configuration_files.ts";
import { printWarnings } from "../../errors.ts";
import { parseHostOperand, runExclusively, runOperation } from "../../host_operation.ts";
import { completeInstallation } from "../../single_binary.ts";
import { rejectScriptSettings } from "../cluster_control/cluster_control.ts";
import { actionsFor } from "./actions.ts";

export interface ApplyOptions {
  readonly operation: Operation;
  /** The caller holds it. Without one, this is a dry run. */
  readonly lock?: OperationLock;
  /** Allows a stop of the whole cluster. */
  readonly mayStop?: boolean;
  /** Called before the first step. Until then, no host has changed. */
  readonly onStart?: () => void;
  /** The caller is `add-host`, which completes its replacement, and reports the result itself. */
  readonly isPartOfAddition?: boolean;
}

interface Decision {
  readonly loaded: LoadedConfiguration;
  readonly cluster: Observation;
  readonly ensemble?: EnsemblePlan;
  readonly work: Work;
}

/** The daemon that a killed run has stopped or started may not have finished that yet. */
const SETTLE_MS = 15_000;

/** Makes the cluster match conf. */
export async function apply(context: CommandContext): Promise<number> {
  rejectScriptSettings(context.options);
  const { configuration } = await loadFor(context);
  await completeInstallation(context);
  const mayStop = context.options.flag("stop");
  const act = async (operation: Operation, lock?: OperationLock) => {
    await applyConfiguration(context, { operation, lock, mayStop });
    return EXIT_OK;
  };
  const run = context.options.flag("dry-run") ? runOperation : runExclusively;
  return await run(context, configuration, act);
}

/** Reads conf again, so that the caller can have edited it. Prints the plan and runs it. Throws if it is refused or fails. */
export async function applyConfiguration(
  context: CommandContext,
  options: ApplyOptions,
): Promise<void> {
  const { lock, mayStop, isPartOfAddition, operation: { output, ssh } } = options;
  const operation = {
    ...options.operation,
    // One dead host is no sign that the hosts lack SSH.
    ssh: { ...ssh, onFailure: undefined },
    output: { ...output, isBrief: true },
  };
  const { loaded, ensemble, ...decision } = await decide(context, {
    ...options,
    operation,
    onNoSsh: ssh.onFailure,
  });
  const { configuration } = loaded;
  const [{ hasNewUnit }, replacements] = await Promise.all([
    checkProgram(loaded, { ...operation, ...decision }),
    isPartOfAddition ? [] : findReplacements(decision.cluster, operation.signal),
  ]);
  if (ensemble?.heir && !isPartOfAddition) requireBegun(ensemble.heir, replacements);
  const receivers = [...receiversOf(decision.cluster), ...ensemble?.formerHosts ?? []];
  await using deployment = await prepareDeployment(distinctHosts(receivers), {
    ...operation,
    isDryRun: lock === undefined,
  });
  const hasUnits = installOptions(await findUnits(operation.installation)) !== undefined;
  const undeployed = deployment.outdated;
  const cluster = withDeployedSecrets(decision.cluster, undeployed);
  const work = findWork(cluster, ensemble);
  const steps = planSteps({ cluster, work, ensemble, undeployed, hasUnits, hasNewUnit });
  for (const line of skippedHosts(cluster)) output.print(line);
  for (const line of silentServers(cluster, work)) output.printError(printable(line));
  const conclude = (cluster: Observation, success: string): void => {
    const [open] = replacements;
    if (open !== undefined) {
      throw new OperationError(
        printable(
          `The replacement of ${open.replaces} is not complete. Run ${replacementCommand(open)}.`,
        ),
        { exitCode: EXIT_NOT_COMPLETED },
      );
    }
    const text = remainingWork(cluster) ??
      (isPartOfAddition && steps.length > 0 ? undefined : success);
    if (text !== undefined) output.print(text);
  };
  if (steps.length === 0) return conclude(cluster, "Nothing to do: the cluster matches conf.");
  for (const line of describePlan(steps)) output.print(printable(line));
  const reason = steps.find(({ stopReason }) => stopReason)?.stopReason;
  if (reason !== undefined && !mayStop) {
    throw refusal(`this plan interrupts the service. ${reason}. To run it: masterd apply --stop`);
  }
  if (lock === undefined) return;
  const actions = actionsFor(context, { operation, configuration, cluster, deployment, lock });
  options.onStart?.();
  // Until the masters have restarted, they miss a server that has left.
  await using _mark = ensemble && await openServerOperation(configuration, operation);
  await runSteps(steps, actions, context);
  const snapshot = await takeSnapshot(configuration, operation.signal);
  conclude({ ...cluster, snapshot }, "The cluster matches conf.");
}

/** Only the operator knows whether the program needs a reload or a restart for its own files. */
function remainingWork({ snapshot, wanted }: Observation): string | undefined {
  const unapplied = (snapshot ? withoutMaintenance(snapshot).masters : [])
    .flatMap(({ configuration }) => configuration?.unapplied ?? []);
  const namesOf = (changes: typeof unapplied) =>
    printable(listed([...new Set(changes.map(({ name }) => name))]));
  const secrets = unapplied.filter(({ name }) => isSecret(name, wanted));
  if (secrets.length > 0) {
    return `The masters have now seen the change of ${namesOf(secrets)}. Repeat masterd apply.`;
  }
  const files = unapplied.filter(({ needs }) => needs === "program-reload");
  if (files.length === 0) return undefined;
  return `The daemons match conf, but the program has not read ${namesOf(files)} again. ` +
    "Run masterd program reload or masterd program restart.";
}

/** Throws the refusals that follow from conf and the running daemons. */
async function decide(
  context: CommandContext,
  options: ApplyOptions & { hasWaited?: boolean; onNoSsh?: () => void },
): Promise<Decision> {
  const { operation, lock, mayStop, hasWaited } = options;
  const loaded = await loadFor(context);
  const { configuration } = loaded;
  requireLease(loaded);
  await checkFiles(loaded, context, { isQuiet: hasWaited });
  const wasLocked = lock?.isHeld;
  const [cluster] = await Promise.all([
    observeCluster(configuration, operation),
    rejectOlderMasters(configuration, operation.signal),
  ]);
  const again = () => decide(context, { ...options, hasWaited: true });
  if (wasLocked === false) await lock?.confirm();
  // Another run may have ended since the observation.
  if (wasLocked === false && lock?.isHeld && !hasWaited) return await again();
  const others = cluster.hosts.filter(({ isLocal }) => !isLocal);
  const isSilent = (host: Host) => cluster.unreachable.some((one) => one.host === host);
  if (others.length > 0 && others.every(isSilent)) options.onNoSsh?.();
  requireSafeSettings(cluster, loaded);
  requireHosts(cluster);
  const ensemble = await planEnsemble(cluster, operation);
  const work = findWork(cluster, ensemble);
  const isDryRun = lock === undefined || work.stop !== undefined && !mayStop;
  const choice = { named: filesFrom(context), outcome: "Nothing was changed", isDryRun };
  if (await chooseAddedFiles(cluster.survey, { ...operation, ...choice })) return await again();
  await requireFeasible({ cluster, work }, operation);
  const obstacles = ensemble ? [] : findObstacles(cluster, work);
  if (obstacles.length === 0) return { loaded, cluster, ensemble, work };
  if (!hasWaited) {
    await using monitor = await monitorCluster(configuration, operation);
    await monitor.problems(SETTLE_MS);
    return await again();
  }
  for (const obstacle of obstacles) context.printError(`masterd: ${obstacle}`);
  throw refusal(
    "daemons must restart, and the cluster is not healthy. masterd doctor says how to fix that. " +
      "If this change is the repair, run masterd deploy-cluster and masterd rolling-restart --force.",
  );
}

/** Only a host with a master must have the files and directories that conf names. */
async function checkFiles(
  loaded: LoadedConfiguration,
  context: CommandContext,
  { isQuiet }: { isQuiet?: boolean },
): Promise<void> {
  const directories = findDirectories(context);
  const { problems, warnings } = await runPreflight(loaded, {
    ...directories,
    zookeeperHome: context.environment.ZOOKEEPER_HOME,
    skipsCapabilities: hasSystemUnits({ ...context, ...directories }),
  });
  const hasMaster = (await configuredMasters(loaded.configuration)).some(({ host }) =>
    host.isLocal
  );
  if (hasMaster && problems.length > 0) throw new ConfigError(problems);
  if (isQuiet) return;
  for (const problem of problems) context.printError(`error: ${formatProblem(problem)}`);
  printWarnings([...misspellingWarnings(loaded.given), ...warnings], context);
}

/** The checks of `deploy-cluster` for fencing and program units. */
async function checkProgram(
  { configuration }: LoadedConfiguration,
  { cluster, work, ...operation }: Operation & Pick<Decision, "cluster" | "work">,
): Promise<{ hasNewUnit: boolean }> {
  await requireDeviceFiles(configuration, operation);
  if (work.stop === undefined) await requireFencingMasters(configuration, operation);
  const reached = receiversOf(cluster);
  return await requireSafeUnits(configuration, {
    ...operation,
    hosts: cluster.listed.masters.map(({ host }) => host)
      .filter(({ key }) => reached.some((host) => host.key === key)),
    isOnlyForNewUnits: ![...work.starts, ...work.restarts].some(({ kind }) => kind === "master"),
    spreadsFiles: true,
  });
}

/** A removed host gets the files, too: `start-cluster` there would otherwise start its daemons again. */
function receiversOf({ hosts, unreachable, surplus }: Observation): Host[] {
  return distinctHosts([
    ...hosts.filter((host) => !unreachable.some((one) => one.host === host)),
    ...surplus.filter(({ isReached }) => isReached).map(({ host }) => host),
  ]);
}

function skippedHosts({ daemons }: Observation): string[] {
  const names = daemons.filter(({ isInMaintenance, state, changes }) =>
    isInMaintenance && (state !== "running" || changes.length > 0)
  ).map(({ daemon }) => daemon.host.name);
  return [...new Set(names)].map((name) =>
    `Skipped: ${name} (in maintenance). Repeat this command after masterd maintenance off.`
  );
}

/** A single server restarts only together with all masters, whose copies of zoo.cfg therefore tell enough. */
function silentServers({ daemons, listed }: Observation, { starts, restarts }: Work): string[] {
  const silent = daemons.filter(({ isSilent }) => isSilent).map(({ daemon }) => daemon)
    .filter((daemon) => ![...starts, ...restarts].includes(daemon));
  if (silent.length === 0 || listed.servers.length < 2) return [];
  return [
    `[WARN] Cannot read the zoo.cfg in use by ${describeDaemons(silent)}. ` +
    "For a server with a user of its own, that needs sudo without a password. " +
    "If a change of that file was deployed earlier, run masterd rolling-restart --zookeeper.",
  ];
}

function filesFrom({ options }: CommandContext): string | undefined {
  const text = options.text("files-from");
  return text && parseHostOperand(text, { suggestedPort: WEB_PORT }).host;
}

async function runSteps(
  steps: readonly Step[],
  actions: Actions,
  { command = "apply" }: CommandContext,
): Promise<void> {
  const { output, signal } = actions.operation;
  for (const [index, step] of steps.entries()) {
    const place = `${index + 1} of ${steps.length}`;
    try {
      signal.throwIfAborted();
      output.print(printable(`Step ${place}: ${step.text}.`));
      await step.run(actions);
    } catch (error) {
      const rest = `Step ${place} is not complete. Repeat masterd ${command} to finish the change`;
      if (!(error instanceof OperationError)) {
        output.printError(`${rest}.`);
        throw error;
      }
      throw new OperationError(`${error.message}\n${rest}, after you have fixed the cause.`, error);
    }
  }
}
