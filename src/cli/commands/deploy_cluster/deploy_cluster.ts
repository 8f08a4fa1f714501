import { misspellingWarnings } from "../../../config/precedence.ts";
import { checkCleanupReserve, requireLease } from "../../../diagnosis/preflight/lease_check.ts";
import { clusterHosts, deployConfiguration, deployTo } from "../../../hosts/deploy/deploy.ts";
import { requireDeviceFiles, requireFencingMasters } from "../../../hosts/deploy/fence_files.ts";
import { rejectOlderMasters } from "../../../hosts/deploy/version_limit.ts";
import { OperationError } from "../../../hosts/errors.ts";
import { configuredMasters, type Host } from "../../../hosts/host.ts";
import { WEB_PORT } from "../../../hosts/init/request.ts";
import { requireSafeUnits } from "../../../hosts/program_units/protection.ts";
import { completeUnits } from "../../../hosts/units/cluster_units.ts";
import type { CommandContext } from "../../command_context.ts";
import { loadFor } from "../../configuration_files.ts";
import { printWarnings, UsageError } from "../../errors.ts";
import { parseHostOperand, runExclusively, runOperation } from "../../host_operation.ts";
import { completeInstallation } from "../../single_binary.ts";
import { afterDeployment } from "../../../hosts/program_changes.ts";
import {
  findPending,
  nextSteps,
  type Pending,
  rejectStops,
  rejectStopsOfRollback,
} from "../../../hosts/deployed/pending_changes.ts";
import { surveyHosts, type SurveyOptions } from "../../../hosts/deployed/survey.ts";
import { chooseAddedFiles } from "../../../hosts/first_files/added_paths.ts";
import { HostCalls } from "../../../hosts/host_calls.ts";

/** Copies the installation to all other hosts, or switches them back to their previous version. */
export async function deployCluster(context: CommandContext): Promise<number> {
  const [mode, otherMode] = (["dry-run", "rollback"] as const).filter((name) =>
    context.options.flag(name)
  );
  if (otherMode !== undefined) throw new UsageError("--dry-run cannot be combined with --rollback");
  const filesFrom = context.options.text("files-from");
  if (filesFrom !== undefined && mode === "rollback") {
    throw new UsageError("--files-from cannot be combined with --rollback");
  }
  const named = filesFrom === undefined
    ? undefined
    : parseHostOperand(filesFrom, { suggestedPort: WEB_PORT }).host;
  const loaded = await loadFor(context);
  requireLease(loaded);
  printWarnings([...misspellingWarnings(loaded.given), ...checkCleanupReserve(loaded)], context);
  const { configuration } = loaded;
  await completeInstallation(context);
  const run = mode === "dry-run" ? runOperation : runExclusively;
  return await run(context, configuration, async (operation) => {
    const { installation, output } = operation;
    const hosts = (await clusterHosts(configuration, installation)).filter(({ isLocal }) =>
      !isLocal
    );
    if (hosts.length === 0) {
      throw new OperationError(
        `Nothing to deploy: the files in ${installation.confDir} contain no other host.`,
      );
    }
    await rejectOlderMasters(configuration, operation.signal);
    const isForced = context.options.flag("force");
    const isRollback = mode === "rollback";
    const calls = new HostCalls(operation);
    const pending = await checkChanges(hosts, { ...operation, calls, mode, named });
    if (!isRollback) {
      await requireDeviceFiles(configuration, { ...operation, isForced });
      await requireFencingMasters(configuration, { ...operation, isForced });
    }
    const check = { ...operation, isOnlyForNewUnits: true, spreadsFiles: !isForced };
    const hasNewUnit = !isRollback && (await requireSafeUnits(configuration, check)).hasNewUnit;
    const finish = async (): Promise<void> => {
      // A master that boots before the rolling restart reads the new list, and starts only protected units.
      const listHosts = async () =>
        (await configuredMasters(configuration)).map(({ host }) => host);
      if (hasNewUnit) await completeUnits({ ...operation, listHosts });
      await afterDeployment(configuration, { ...operation, isRollback });
      for (const step of pending ? nextSteps(pending) : []) output.print(step);
    };
    if (installation.package && !mode) {
      const exitCode = await deployConfiguration(hosts, operation, { isForced, calls });
      await finish();
      return exitCode;
    }
    const { exitCode, hasSwitched, hasNewProgram } = await deployTo(hosts, operation, {
      mode,
      calls,
      isForced,
      isPartial: context.options.flag("partial"),
    });
    if (hasNewProgram) {
      output.print(
        "Running daemons keep their version until you restart them with masterd rolling-restart.",
      );
    }
    if (hasSwitched || exitCode === 0 && mode !== "dry-run") await finish();
    return exitCode;
  });
}

/** No option overrides the refusal. What a rollback leaves to do depends on the files that this host gets back. */
async function checkChanges(
  hosts: readonly Host[],
  { mode, named, ...options }: SurveyOptions & { mode?: "dry-run" | "rollback"; named?: string },
): Promise<Pending | undefined> {
  if (mode === "rollback") {
    return void await rejectStopsOfRollback(await surveyHosts(hosts, options), options);
  }
  const pending = await findPending(hosts, options);
  const outcome = "Nothing was deployed";
  rejectStops(pending, { outcome });
  const isDryRun = mode === "dry-run";
  if (!await chooseAddedFiles(pending, { ...options, named, outcome, isDryRun })) return pending;
  const withChoice = await findPending(hosts, options);
  rejectStops(withChoice, { outcome });
  return withChoice;
}
