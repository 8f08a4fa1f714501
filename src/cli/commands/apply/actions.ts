/** Carries out the steps of a plan with the operations of the other commands. */
import { printable } from "../../../base/text/printable.ts";
import type { Configuration } from "../../../config/configuration.ts";
import { formatAddress } from "../../../config/values/host_port.ts";
import { loadConfiguredCluster } from "../../../diagnosis/collect/configured_cluster.ts";
import { findMaintenance, isRemoval } from "../../../election/maintenance.ts";
import { leaveMaintenance, readMaintenanceState } from "../../../election/maintenance_change.ts";
import type { PreparedDeployment } from "../../../hosts/apply/deployment.ts";
import { answerOf, type Observation } from "../../../hosts/apply/observation.ts";
import type { Actions, Surplus } from "../../../hosts/apply/step.ts";
import { controlDaemons } from "../../../hosts/cluster_control.ts";
import { monitorCluster } from "../../../hosts/cluster_monitor.ts";
import { OperationError } from "../../../hosts/errors.ts";
import { claimProblem } from "../../../hosts/fencing/open_claims.ts";
import type { ConfiguredDaemon, Host, MasterDaemon } from "../../../hosts/host.ts";
import { HostCalls } from "../../../hosts/host_calls.ts";
import { daemonCommand, masterdCommand, type Operation } from "../../../hosts/installation.ts";
import type { OperationLock } from "../../../hosts/operation_lock.ts";
import { afterDeployment } from "../../../hosts/program_changes.ts";
import { releaseProgramUnits } from "../../../hosts/program_units/protection.ts";
import { reloadCluster } from "../../../hosts/reload.ts";
import { RollingRestart, scriptRestarter } from "../../../hosts/rolling_restart.ts";
import { rejectFailingStarts } from "../../../hosts/servers/host_steps.ts";
import { SystemdUnits } from "../../../hosts/systemd_restarter.ts";
import { completeUnits, requireUnits } from "../../../hosts/units/cluster_units.ts";
import { installOptions } from "../../../hosts/units/install.ts";
import { findUnits } from "../../../hosts/units/unit.ts";
import { needsWorkersFirst } from "../../../hosts/deployed/pending_changes.ts";
import { EXIT_CONFIGURATION, EXIT_NOT_COMPLETED } from "../../../base/exit_codes.ts";
import type { CommandContext } from "../../command_context.ts";
import { completeQuorumStart } from "../../server_start.ts";
import { stopDeployed } from "../cluster_control/cluster_control.ts";
import { bar, inZooKeeper, requestFor } from "../remove_host/remove_host.ts";
import { restartPlanFor } from "../rolling_restart/rolling_restart.ts";

interface Call {
  readonly context: CommandContext;
  readonly operation: Operation;
  readonly configuration: Configuration;
  readonly cluster: Observation;
  readonly deployment: PreparedDeployment;
  readonly lock: OperationLock;
}

export function actionsFor(context: CommandContext, facts: Omit<Call, "context">): Actions {
  const call = { ...facts, context };
  const { operation, configuration, deployment } = call;
  return {
    operation,
    async deploy() {
      requireSuccess(await deployment.complete(), "The deployment has failed.");
      await afterDeployment(configuration, { ...operation, isRollback: false });
    },
    installUnits: (hosts, { isRequired = false } = {}) => installUnits(hosts, isRequired, call),
    start: (daemons) => start(daemons, call),
    async stop(daemons) {
      requireSuccess(await controlDaemons("stop", daemons, operation), "A daemon did not stop.");
    },
    stopService: () => stopService(call),
    reload: () => reload(call),
    restart: (daemons, { leaving } = {}) => restart(daemons, { ...call, leaving }),
    remove: (surplus) => remove(surplus, call),
    awaitHealth: () => awaitHealth(call),
  };
}

async function installUnits(
  hosts: readonly Host[],
  isRequired: boolean,
  { operation }: Call,
): Promise<void> {
  const onHosts = { ...operation, listHosts: () => hosts };
  if (!isRequired) return await completeUnits(onHosts);
  const options = installOptions(await findUnits(operation.installation));
  if (options) await requireUnits(options, onHosts);
}

async function start(daemons: readonly ConfiguredDaemon[], call: Call): Promise<void> {
  const { context, operation, cluster: { listed, snapshot } } = call;
  for (const daemon of daemons.filter(({ kind }) => kind === "master")) {
    const entry = findMaintenance(snapshot?.election.removals, nameOf(daemon));
    if (entry) await readmit(entry.name, call);
  }
  let code = await controlDaemons("start", daemons, operation);
  if (daemons.some(({ kind }) => kind === "server")) {
    const ids = listed.servers.map(({ id }) => id);
    code = await completeQuorumStart(ids, { ...operation, context, code });
  }
  requireSuccess(code, "A daemon did not start.");
}

async function stopService({ operation, configuration, cluster }: Call): Promise<void> {
  const isReached = ({ host }: ConfiguredDaemon) => answerOf(host, cluster.survey) !== undefined;
  const { masters, workers } = cluster.listed;
  const reached = { masters: masters.filter(isReached), workers: workers.filter(isReached) };
  const code = await stopDeployed(reached, { ...operation, configuration });
  requireSuccess(code, "A daemon did not stop.");
}

async function reload({ operation, configuration }: Call): Promise<void> {
  const rows = await reloadCluster(configuration, operation);
  for (const { host, role, result } of rows) {
    if (result.kind === "reloaded" || result.kind === "skipped") continue;
    const problems = result.problems.join("; ");
    operation.output.printError(printable(`The ${role} on ${host} has not reloaded: ${problems}`));
  }
  const kinds = rows.map(({ result }) => result.kind);
  if (kinds.includes("rejected")) {
    throw new OperationError(
      "A daemon has rejected the configuration, and keeps its previous one.",
      {
        exitCode: EXIT_CONFIGURATION,
      },
    );
  }
  if (kinds.includes("failed")) throw new OperationError("Not all daemons have reloaded.");
}

async function restart(
  only: readonly ConfiguredDaemon[],
  { context, operation, configuration, cluster: { listed, survey }, lock, leaving }:
    & Call
    & { leaving?: MasterDaemon },
): Promise<void> {
  const servers = only.filter((daemon) => daemon.kind === "server");
  const plan = await restartPlanFor(context, configuration);
  const options = {
    ...operation,
    ...plan,
    masters: [...plan.masters, ...leaving ? [leaving] : []],
    servers: servers.length > 0 ? listed.servers : undefined,
    only,
    settleMs: plan.timeoutMs,
    hasWorkersFirst: needsWorkersFirst(survey),
  };
  const expected = await loadConfiguredCluster(configuration);
  const extra = leaving
    ? [{ host: leaving.host.name, linePort: leaving.port!, ports: [leaving.port!] }]
    : [];
  await using cluster = await monitorCluster(configuration, {
    ...operation,
    expected: leaving && { ...expected, masters: [...expected.masters, ...extra] },
  });
  const restarter = new SystemdUnits().restarter(scriptRestarter(operation), options);
  const restart = new RollingRestart({ ...options, cluster, restarter });
  await restart.check();
  await rejectFailingStarts(servers, operation);
  await lock.confirm();
  // Two runs could each stop a server.
  if (servers.length > 0 && !lock.isHeld && survey.hosts.some(({ inUse }) => inUse.length > 0)) {
    throw new OperationError("No server was restarted, because the cluster could not be locked.");
  }
  await restart.run();
  if (servers.length < only.length) await releaseProgramUnits(configuration, operation);
}

/** A removal entry keeps the masters from leading until they have stopped, and that of a dead host stays. */
async function remove(surplus: Surplus, call: Call): Promise<void> {
  const { context, configuration, operation: { signal, output } } = call;
  const hasElection = configuration.highAvailability.mode.kind === "zookeeper";
  const requests = surplus.daemons.filter(({ kind }) => kind === "master" && hasElection)
    .map((master) => requestFor(nameOf(master), { configuration, context, signal }));
  for (const request of surplus.mayLead ? requests : []) {
    await inZooKeeper(request, async (zk) => {
      await bar(zk, request);
      const claim = await claimProblem(zk, request);
      if (claim !== undefined) throw new OperationError(printable(`For now, ${claim}.`));
    });
  }
  if (!surplus.isReached) {
    const { name } = surplus.host;
    return output.print(`If ${name} returns, stop its daemons with masterd remove-host ${name}.`);
  }
  await clear(surplus, call);
  const { removals } = call.cluster.snapshot?.election ?? {};
  for (const { name } of requests) {
    if (surplus.mayLead || findMaintenance(removals, name)) await readmit(name, call);
  }
}

async function clear({ host, daemons, keepsOthers }: Surplus, call: Call): Promise<void> {
  const { operation, operation: { installation }, cluster: { listed } } = call;
  const isOfAll = (daemon: ConfiguredDaemon) =>
    daemon.kind === "master" ? daemon.port === undefined : !keepsOthers;
  const stops = daemons.map((daemon) =>
    daemonCommand(isOfAll(daemon) ? "stop-all" : "stop", daemon, installation)
  );
  const hasServer = listed.servers.some((server) => server.host.key === host.key);
  const args = ["remove-units", "--local", ...hasServer ? ["--keep-zookeeper"] : []];
  const calls = new HostCalls(operation);
  // One call, because nothing tells a repetition of a host whose daemons have stopped.
  await calls.run([
    ...stops,
    ...keepsOthers ? [] : [{ host, command: masterdCommand(args, installation) }],
  ]);
  requireSuccess(calls.exitCode, `${host.name} still has daemons or daemon units.`);
  if (keepsOthers) await installUnits([host], false, call);
}

async function readmit(name: string, { context, configuration, operation }: Call): Promise<void> {
  const request = requestFor(name, { configuration, context, signal: operation.signal });
  await inZooKeeper(request, async (zk) => {
    const { entries } = await readMaintenanceState(zk, request);
    const entry = entries.find((entry) => entry.name === name);
    if (entry && isRemoval(entry)) await leaveMaintenance(zk, name, request);
  });
}

async function awaitHealth({ context, operation, configuration }: Call): Promise<void> {
  const { timeoutMs } = await restartPlanFor(context, configuration);
  await using cluster = await monitorCluster(configuration, operation);
  const problems = await cluster.problems(timeoutMs);
  for (const problem of problems) operation.output.printError(`masterd: ${problem}`);
  if (problems.length === 0) return;
  throw new OperationError("The cluster is not healthy; masterd doctor says why.", {
    exitCode: EXIT_NOT_COMPLETED,
  });
}

function nameOf({ host, port }: { host: Host; port?: number }): string {
  return formatAddress({ host: host.name, port });
}

function requireSuccess(exitCode: number, failure: string): void {
  if (exitCode !== 0) throw new OperationError(failure, { exitCode });
}
