/**
 * Moves the servers of an ensemble between the host's Apache ZooKeeper and the shipped one, one at a time.
 * @module
 */
import { poll } from "../../base/async/delay.ts";
import { counted, listed } from "../../base/text/phrases.ts";
import type { Origin } from "../../zookeeper_daemon/apache_choice.ts";
import type { EnsembleState } from "../cluster_monitor.ts";
import { OperationError } from "../errors.ts";
import type { ServerDaemon } from "../host.ts";
import type { Operation } from "../installation.ts";
import { daemonName, ensembleProblems } from "../rolling_restart.ts";
import type { HostFailure } from "../ssh.ts";
import type { StartReport } from "./start_report.ts";
import { FORCE_RISKS } from "../../base/text/force_risks.ts";

/** What differs between masterd's own clusters and Flink. */
export interface SwitchedCluster {
  ask(server: ServerDaemon, args: readonly string[]): Promise<StartReport>;
  restart(server: ServerDaemon): Promise<HostFailure | undefined>;
  /** Why the restart of a server would interrupt the service. */
  risk?(): Promise<string | undefined>;
  /** Gives the clients time to connect again. */
  settle(): Promise<unknown>;
}

export interface SwitchOptions extends SwitchedCluster, Pick<Operation, "output" | "signal"> {
  readonly to: Origin;
  /** All servers of the ensemble. */
  readonly servers: readonly ServerDaemon[];
  /** Accepts an interruption. */
  readonly isForced: boolean;
  readonly timeoutMs: number;
  ensemble(): Promise<EnsembleState>;
  closedPortRisk?(server: ServerDaemon): Promise<string | undefined>;
}

/** Skips the servers that are already switched, so that a second call continues an interrupted one. */
export async function switchServers(
  wanted: readonly ServerDaemon[],
  options: SwitchOptions,
): Promise<void> {
  const { to, output } = options;
  const pending = new Map<ServerDaemon, StartReport>();
  for (const server of wanted) {
    output.progress(`testing ${daemonName(server)}`);
    const trial = await options.ask(server, ["try", "--to", to]);
    if (trial.problem) {
      throw new OperationError(
        `Cannot switch ${daemonName(server)}: ${trial.problem}. No server was stopped.`,
      );
    }
    const running = (await options.ensemble()).servers.get(server.id);
    if (trial.origin !== to || running?.version !== trial.version) pending.set(server, trial);
    else output.print(`${daemonName(server)} already runs ${trial.description}.`);
  }
  const count = pending.size;
  while (pending.size > 0) {
    const { servers: states } = await options.ensemble();
    // A stopped server comes first. The leader is last, so that there is only one election.
    const rank = ({ id }: ServerDaemon) =>
      !states.get(id)?.isServing ? 0 : states.get(id)!.name === "leader" ? 2 : 1;
    const next = [...pending.keys()].sort((a, b) => rank(a) - rank(b))[0]!;
    await requireSafeStop(next, options);
    await switchServer(next, pending.get(next)!, options);
    pending.delete(next);
    await options.settle();
  }
  output.print(`Switched: ${counted(count, "server")}.`);
}

async function requireSafeStop(server: ServerDaemon, options: SwitchOptions): Promise<void> {
  const refusal = (reason: string) =>
    new OperationError(`${daemonName(server)} was not stopped: ${reason}.`);
  const risk = !options.isForced &&
    (await options.risk?.() ?? await options.closedPortRisk?.(server));
  if (risk) throw refusal(`${risk}. To accept that, use --force`);
  // Last, because the other checks take time.
  const ensemble = await options.ensemble();
  const problems = ensembleProblems(ensemble, options.servers.filter(({ id }) => id !== server.id));
  if (problems.length > 0) {
    throw refusal(`${listed(problems)}. Run masterd start-zookeeper-quorum first`);
  }
  if (ensemble.servers.get(server.id)?.mayBeNeeded && !options.isForced) {
    throw refusal(
      `ZooKeeper may have no quorum without it. --force accepts an outage, which risks ${FORCE_RISKS}`,
    );
  }
}

/** If the new server does not join the ensemble, the former one is started again. */
async function switchServer(
  server: ServerDaemon,
  { origin, description, version }: StartReport,
  options: SwitchOptions,
): Promise<void> {
  const { to, output } = options;
  const name = daemonName(server);
  output.print(`Switching ${name} to ${description}.`);
  const failure = await restartAs(server, { origin: to, version }, options);
  if (failure === undefined) return;
  output.printError(`[ERROR] Cannot switch ${name}: ${failure}`);
  const isRestored = origin !== to && await restartAs(server, { origin }, options) === undefined;
  throw new OperationError(
    `${name} ${isRestored ? "runs its former ZooKeeper again" : "may be stopped"}. ` +
      "Read its log, fix the cause, and repeat this command.",
  );
}

/** Returns the reason of a failure. */
async function restartAs(
  server: ServerDaemon,
  { origin, version }: StartReport,
  options: SwitchOptions,
): Promise<string | undefined> {
  const { timeoutMs, signal } = options;
  const { problem } = await options.ask(server, ["select", "--to", origin!]).catch((error) => {
    if (!(error instanceof OperationError)) throw error;
    return { problem: error.message };
  });
  const failure = problem ?? (await options.restart(server))?.reason;
  if (failure !== undefined) return failure;
  const ensemble = await poll(
    () => options.ensemble(),
    (now) => ensembleProblems(now, options.servers).length === 0,
    { timeoutMs, intervalMs: 200, signal },
  );
  // If only another server is missing, stopping this one again would cost the quorum.
  const state = ensemble.servers.get(server.id);
  if (!state?.isServing) return `it does not serve after ${timeoutMs / 1000} seconds`;
  if (version === undefined || state.version === version) return undefined;
  throw new OperationError(
    `${
      daemonName(server)
    } runs version ${state.version} instead of ${version}. Check ZOOKEEPER_HOME in its unit.`,
  );
}
