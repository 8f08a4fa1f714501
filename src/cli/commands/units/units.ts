import { existsSync } from "node:fs";
import { join } from "node:path";
import type { Configuration } from "../../../config/configuration.ts";
import { misspellingWarnings } from "../../../config/precedence.ts";
import { requireLease } from "../../../diagnosis/preflight/lease_check.ts";
import { lacksCommand } from "../../../diagnosis/preflight/missing_command.ts";
import type { DaemonSettings } from "../../../hosts/daemons/settings.ts";
import { clusterHosts } from "../../../hosts/deploy/deploy.ts";
import { OperationError } from "../../../hosts/errors.ts";
import { isUnconfigured } from "../../../hosts/example_conf.ts";
import { configuredMasters, configuredServers, localHost } from "../../../hosts/host.ts";
import { installOcfRunner } from "../../../hosts/program_units/ocf_runner.ts";
import {
  protectProgramUnits,
  releaseProgramUnits,
  requireSafeUnits,
} from "../../../hosts/program_units/protection.ts";
import { removeAllUnits, requireUnits } from "../../../hosts/units/cluster_units.ts";
import { installUnits, removeUnits } from "../../../hosts/units/install.ts";
import { installedVersion } from "../../../hosts/units/changes.ts";
import {
  restartLocalUnits,
  startLocalUnits,
  stopFormerWorkers,
} from "../../../hosts/units/local_control.ts";
import { unitNeeds } from "../../../hosts/units/needs.ts";
import { recordRetirement } from "../../../hosts/maintenance.ts";
import { isServing } from "../../../hosts/zookeeper_users.ts";
import { ownProgram, programDirOf } from "../../../os/own_program.ts";
import type { UnitFacts } from "../../../supervisor/units/checks/facts.ts";
import type { CommandContext } from "../../command_context.ts";
import { findDirectories, isConfDir, loadFor } from "../../configuration_files.ts";
import { printWarnings, UsageError } from "../../errors.ts";
import { EXIT_CONFIGURATION, EXIT_OK } from "../../../base/exit_codes.ts";
import { runOperation } from "../../host_operation.ts";
import { completeLocalStart } from "../../server_start.ts";
import type { UnitNeeds } from "../../../hosts/units/unit_file.ts";
import { DIRECTORY_RECORD } from "../../../zookeeper_daemon/stored_data.ts";
import { invocation } from "../../invocation.ts";
import { completeInstallation } from "../../single_binary.ts";
import { Options } from "../../options.ts";
import { managedServers, startCluster } from "../cluster_control/cluster_control.ts";
import { settingsFor } from "../daemon_script/daemon_script.ts";
import { restartPlanFor, rollingRestart } from "../rolling_restart/rolling_restart.ts";
import { SKIP_FENCE_CHECK } from "../../../diagnosis/preflight/fencing.ts";
import { checkDevices } from "../../../hosts/fencing/device_checks.ts";
import { isTakeoverPending } from "../../../hosts/fencing/open_claims.ts";
import { findUnits } from "../../../hosts/units/unit.ts";
import { interruptible } from "../../interruption.ts";

const WAIT_SECONDS = "120";

/** Installs the units, starts the cluster, and moves running daemons into their units. */
export async function install(caller: CommandContext): Promise<number> {
  const options = unitOptions(caller);
  await requireConfiguration(caller);
  if (caller.options.flag("local")) return await installHere(options, caller);
  const context = { ...caller, isBrief: true, waitsForUnits: true };
  let pending: readonly string[] = [];
  const code = await startCluster(withOption(context, "wait", WAIT_SECONDS), async (operation) => {
    const { isManaged, jobmanager: { command = null }, hostCheck } =
      (await loadFor(context)).configuration;
    if (!isManaged && lacksCommand({ command, hostCheck })) {
      context.printError("To set up a service first, run `masterd init`; see its --help.");
    }
    pending = await requireUnits(options, operation);
  });
  return code || await takeOver(pending, context) ||
    reportInstalled(`${invocation(findDirectories(context), context)} status`, context);
}

/** After a failed `init`, units of the example would take the ports of the cluster, and return at each boot. */
async function requireConfiguration(context: CommandContext): Promise<void> {
  const directories = findDirectories(context);
  const { confDir } = directories;
  const exampleDir = context.package && join(context.package.directory, "conf.example");
  if (!await isUnconfigured(confDir, exampleDir)) return;
  // An example that already has units keeps them up to date.
  if (isConfDir(confDir) && (await findUnits({ ...context, ...directories })).length > 0) return;
  const fact = isConfDir(confDir) ? "has only the unchanged example" : "has no configuration";
  throw new OperationError(
    `Nothing was changed, because ${confDir} ${fact}. ` +
      "Run masterd init first, or name another directory with --config-dir.",
    { exitCode: EXIT_CONFIGURATION },
  );
}

/** Ends a successful install-units with its result and the next command. */
export function reportInstalled(next: string, { print }: CommandContext): number {
  print("The cluster is running, and starts at each boot.");
  print(`Next: ${next}`);
  return EXIT_OK;
}

/** Does everything for this host that configuration management needs, without SSH. */
async function installHere(options: readonly string[], caller: CommandContext): Promise<number> {
  const isJson = caller.options.flag("json");
  const context = isJson ? { ...caller, print: caller.printError } : caller;
  const loaded = await loadFor(context);
  const { configuration } = loaded;
  requireLease(loaded);
  await completeInstallation(context);
  const settings = await localSettings(context, configuration);
  const needs = await unitNeeds(loaded, settings);
  const masters = needs.filter(({ kind }) => kind === "standalonesession");
  const units = masters.length > 0 ? configuration.jobmanager.command?.units : undefined;
  let facts: UnitFacts | undefined;
  if (units) {
    if (options.includes("--user")) {
      throw new UsageError("masterd.jobmanager.units needs system units; omit --user");
    }
    if (masters.length > 1) {
      context.printError(
        `[WARN] The masters of ${settings.host} cannot share its program units: start only one.`,
      );
    }
    const hosts = [localHost(settings.host)];
    const code = await runOperation(
      context,
      configuration,
      async (operation) => {
        ({ facts } = await requireSafeUnits(configuration, { ...operation, hosts }));
        return EXIT_OK;
      },
    );
    if (code !== EXIT_OK) return code;
  }
  if (configuration.fencing && masters.length > 0 && !context.environment[SKIP_FENCE_CHECK]) {
    const isFirst = !(await findUnits(settings)).some(({ kind }) => kind === "standalonesession");
    const code = await interruptible(context, async (signal) => {
      const isTakeover = (signal: AbortSignal) => isTakeoverPending(configuration, signal);
      await checkDevices(configuration, { ...settings, isFirst, isTakeover, signal });
      return EXIT_OK;
    });
    if (code !== EXIT_OK) return code;
  }
  const before = await installedVersion(settings);
  const restarts = context.options.flag("restart");
  const starts = restarts || context.options.flag("start");
  if (starts) printWarnings(misspellingWarnings(loaded.given), context);
  if (restarts) await stopFormerWorkers(needs, settings);
  await installUnits(needs, { ...settings, options: units ? [...options, "--as-root"] : options });
  const hasRunner = await installOcfRunner(units ?? [], settings);
  const hasProtected = facts !== undefined && await protectProgramUnits(facts, settings);
  return await runOperation(context, configuration, async (operation) => {
    const servers = needs.some(({ kind }) => kind === "zookeeper")
      ? await configuredServers(settings)
      : [];
    const plan = await restartPlanFor(context, configuration);
    const local = { ...operation, ...plan, servers, configuration, settings };
    const known = starts ? await knownServers(needs, settings) : [];
    const started = starts ? await startLocalUnits(local) : [];
    for (const id of known) {
      const isStarting = started.some((unit) =>
        unit.endsWith(`${id}.service`) && /zookeeper/.test(unit)
      );
      await completeLocalStart(id, { ...operation, context, configuration, isStarting });
    }
    const restarted = restarts ? await restartLocalUnits(local) : [];
    const hasReleased = starts &&
      await releaseProgramUnits(configuration, { ...operation, isLocal: true });
    const changed = hasRunner || hasProtected || hasReleased ||
      started.length + restarted.length > 0 ||
      await installedVersion(settings) !== before;
    if (isJson) caller.print(JSON.stringify({ changed, started, restarted }));
    return EXIT_OK;
  });
}

/** The servers of this host that it has started before. At its first start, a server completes the start itself. */
async function knownServers(
  needs: readonly UnitNeeds[],
  settings: DaemonSettings,
): Promise<number[]> {
  if (!existsSync(join(settings.homeDir, DIRECTORY_RECORD))) return [];
  const units = await findUnits(settings);
  return needs.filter(({ kind, name }) =>
    kind === "zookeeper" && units.some((unit) => unit.kind === kind && unit.instance === name)
  ).map(({ name }) => Number(name));
}

/** Removes the units of all hosts, or of this one. */
export async function remove(context: CommandContext): Promise<number> {
  const { configuration } = await loadFor(context);
  const keepsServers = context.options.flag("keep-zookeeper");
  if (context.options.flag("local")) {
    await removeUnits(await localSettings(context, configuration), { keepsServers });
    // The caller does the rest for all hosts.
    if (context.environment.MASTERD_DAEMON_HOST) return EXIT_OK;
    return await runOperation(
      context,
      configuration,
      (operation) =>
        releaseProgramUnits(configuration, { ...operation, isAll: true, isLocal: true }).then(() =>
          EXIT_OK
        ),
    );
  }
  return await runOperation(context, configuration, async (operation) => {
    const { installation, signal } = operation;
    const listHosts = () => clusterHosts(configuration, installation);
    // A server that is down at the moment must not lose its unit while the others serve.
    const isInUse = (await managedServers(configuration, operation)).length > 0 &&
      await isServing(configuration.zookeeper, signal);
    const code = await removeAllUnits(
      { keepsServers: keepsServers || isInUse },
      { ...operation, listHosts },
    );
    if (code !== EXIT_OK) return code;
    await releaseProgramUnits(configuration, { ...operation, isAll: true });
    await recordRetirement(configuration, signal);
    return code;
  });
}

/** The options that each host gets. */
export function unitOptions({ options, flink }: CommandContext): string[] {
  const local = ["start", "restart", "json", "no-validate"].find((name) => options.flag(name));
  if (local && flink) throw new UsageError(`--${local} does not work with Flink`);
  if (local && !options.flag("local")) throw new UsageError(`--${local} requires --local`);
  const given = ["as-root", "user"].filter((name) => options.flag(name));
  if (given.length > 1) throw new UsageError("--as-root cannot be combined with --user");
  return given.map((name) => `--${name}`);
}

/** Leaves a restart that would interrupt the service to the operator. */
export function postponeRestart(daemons: string, context: CommandContext): number {
  context.printError(
    `[WARN] Not restarted, because that would interrupt the service: ${daemons}. The daemon units take over ` +
      "at the next boot, or after masterd stop-cluster and masterd start-cluster.",
  );
  return EXIT_OK;
}

async function takeOver(pending: readonly string[], context: CommandContext): Promise<number> {
  if (pending.length === 0) return EXIT_OK;
  const { configuration } = await loadFor(context);
  if ((await configuredMasters(configuration)).length < 2) {
    return postponeRestart("the running daemons", context);
  }
  const servers = pending.filter((unit) => /-zookeeper-\d+\.service$/.test(unit));
  if (servers.length === 0) return await rollingRestart(context);
  if ((await configuredServers(findDirectories(context))).length >= 3) {
    return await rollingRestart(withOption(context, "zookeeper"));
  }
  const code = pending.length > servers.length ? await rollingRestart(context) : EXIT_OK;
  return code || postponeRestart("ZooKeeper", context);
}

function withOption(context: CommandContext, name: string, ...values: string[]): CommandContext {
  const confDir = context.options.list("config-dir");
  return { ...context, options: new Options(new Map([["config-dir", confDir], [name, values]])) };
}

/** The settings that the scripts would have. */
export async function localSettings(
  context: CommandContext,
  configuration: Configuration,
): Promise<DaemonSettings> {
  const homeDir = await Deno.realPath(findDirectories(context).homeDir);
  // Unlike the path of this program, the link stays valid after a deployment.
  const link = join(programDirOf({ homeDir, package: context.package }), "masterd");
  const program = context.environment.MASTERD_BIN || (existsSync(link) ? link : ownProgram()[0]);
  return await settingsFor(
    { kind: "standalonesession" },
    { configuration, homeDir, context, program },
  );
}
