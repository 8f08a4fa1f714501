import type { UnappliedChange } from "../api/configuration_report.ts";
import { collectStatus, statusForRestart, waitUntilHealthy } from "../diagnosis/cluster_status.ts";
import { ClusterCollector } from "../diagnosis/collect/cluster_collector.ts";
import { stateName } from "../diagnosis/ensemble/server_state.ts";
import { surveyQuorum } from "../diagnosis/ensemble/survey.ts";
import { evaluateQuorum, isWeighted } from "../diagnosis/ensemble/verdict.ts";
import { failsafeLeader } from "../diagnosis/rules/failsafe_rules.ts";
import { answering, type MasterRole, masterRole } from "../diagnosis/snapshot.ts";
import { loadServerZooCfg } from "../config/loopback_default.ts";
import type { Configuration } from "../config/configuration.ts";
import { localHostTest } from "../config/local_host.ts";
import type { Maintenance } from "../election/maintenance.ts";
import { suspendFailback } from "../coordination/command_session.ts";
import { openOperation } from "../coordination/planned_operation.ts";
import { planAndSwitchOver } from "../switchover/planned_switchover.ts";
import { switchoverText } from "../switchover/switchover_text.ts";
import { MAX_SWITCHOVER_MS } from "../election/switchover/documents.ts";
import { describeError } from "../base/log/logger.ts";
import { StateError } from "../state/errors.ts";
import { findRestartRisk } from "./closed_ports.ts";
import type { Operation } from "./installation.ts";
import { poll } from "../base/async/delay.ts";
import { endStandbyCoolDowns, validateBeforeRestart } from "./program_changes.ts";
import { judgeService } from "../diagnosis/service.ts";
import { versionNotes } from "../diagnosis/ensemble/versions.ts";
import { openServerOperation } from "./servers/planned_restart.ts";
import { openUnitClock, type UnitClock } from "../diagnosis/unit_clock.ts";
import type { ConfiguredCluster } from "../diagnosis/collect/configured_cluster.ts";

/** The running cluster, as operations on its hosts see it. */
export interface ClusterMonitor {
  /** In the order of conf/masters. Does not end with the operation, so that it can report after an interruption. */
  roles(): Promise<readonly MasterRole[]>;
  /** Waits at most `waitMs` until the cluster is healthy, and returns the problems that remain. */
  problems(waitMs?: number): Promise<readonly string[]>;
  /** Runs masterd.jobmanager.validate on the masters that could lead next, and returns the failures. */
  validate(): Promise<readonly string[]>;
  endCoolDowns(): Promise<void>;
  maintenance(): Promise<readonly Maintenance[]>;
  /** Prevents failbacks until the result is disposed of, unless ZooKeeper is unavailable. */
  suspendFailback(): Promise<AsyncDisposable | undefined>;
  /** Keeps notifications from warning about restarts until the result is disposed of. */
  markOperation(options: { restartsServers: boolean }): Promise<AsyncDisposable | undefined>;
  ensemble(): Promise<EnsembleState>;
  /** Why closed ports could cost the quorum while one of these servers restarts. */
  closedPortRisk?(servers: readonly { id: number }[]): Promise<string | undefined>;
  /**
   * Opens a clock that stands still while a program unit starts or stops, so that this time does not count against a
   * timeout. Open one for each wait, and dispose of it afterwards. Returns undefined if the program has no units.
   */
  openClock?(): UnitClock | undefined;
  /** Moves leadership to the next standby. */
  switchOver(
    timeoutMs: number,
    options: { isForced: boolean; skipsValidation?: boolean },
  ): Promise<{ isDone: boolean; message: string }>;
}

export interface ClusterLeadership {
  readonly roles: readonly MasterRole[];
  /** Whether the leader runs without ZooKeeper. */
  readonly isOutage: boolean;
  /** For each master, in the order of `roles`: the changes on its disk. */
  readonly unapplied: readonly (readonly UnappliedChange[])[];
}

export interface EnsembleState {
  readonly hasQuorum: boolean;
  /** By server ID. `name` is the state as `masterd quorum-status` prints it. */
  readonly servers: ReadonlyMap<number, {
    readonly name: string;
    readonly isServing: boolean;
    readonly version?: string;
    /** Whether the others are not known to form a quorum, even if all of them serve. */
    readonly mayBeNeeded?: boolean;
  }>;
}

const REQUEST_TIMEOUT_MS = 3000;

export async function monitorCluster(
  configuration: Configuration,
  { installation, ssh, output, signal, expected }: Operation & { expected?: ConfiguredCluster },
): Promise<ClusterMonitor & AsyncDisposable & { leadership(): Promise<ClusterLeadership> }> {
  const closed = new AbortController();
  const collector = await ClusterCollector.open(configuration, { expected, signal });
  const leadership = async (): Promise<ClusterLeadership> => {
    const snapshot = await collector.collect({
      limitMs: REQUEST_TIMEOUT_MS,
      signal: closed.signal,
    });
    const masters = snapshot.masters.filter(({ expected }) => expected);
    return {
      roles: masters.map(({ answer }) => masterRole(answer)),
      unapplied: masters.map(({ configuration }) => configuration?.unapplied ?? []),
      isOutage: failsafeLeader(snapshot, "active") !== undefined,
    };
  };
  return {
    leadership,
    roles: async () => (await leadership()).roles,
    openClock: () => openUnitClock(collector, configuration),
    async problems(waitMs) {
      await using clock = openUnitClock(collector, configuration);
      const { obstacles } = waitMs === undefined
        ? statusForRestart((await collectStatus(collector, { signal })).snapshot)
        : await waitUntilHealthy(collector, {
          waitMs,
          now: clock?.now,
          judge: statusForRestart,
          onStatus: ({ obstacles }) => output.progress(`waiting: ${obstacles[0]!.sentence}`),
          signal,
        });
      return obstacles.map(({ sentence }) => sentence);
    },
    async validate() {
      const failures = await validateBeforeRestart(configuration, signal);
      if (failures.length === 0) return failures;
      // Without ZooKeeper the validation cannot run, and only the masters can tell that there is no service to protect.
      const snapshot = await collector.collect({ limitMs: REQUEST_TIMEOUT_MS, signal });
      const isDown = snapshot.election.kind === "unreachable" &&
        judgeService(snapshot).state === "down";
      return isDown ? [] : failures;
    },
    async endCoolDowns() {
      const hasAny = async () => {
        const snapshot = await collector.collect({ limitMs: REQUEST_TIMEOUT_MS, signal });
        return snapshot.election.kind === "seen" &&
          answering(snapshot).some(({ status: { fitness, command } }) =>
            fitness?.code === "cool-down" || command?.kind === "cooling-down"
          );
      };
      if (!await hasAny()) return;
      await endStandbyCoolDowns(configuration, signal);
      await poll(hasAny, (has) => !has, { timeoutMs: REQUEST_TIMEOUT_MS, intervalMs: 200, signal });
    },
    async maintenance() {
      const { election } = await collector.collect({ limitMs: REQUEST_TIMEOUT_MS, signal });
      return election.maintenance ?? [];
    },
    suspendFailback: () =>
      suspendFailback(configuration, signal).catch((error) => {
        if (!signal.aborted) {
          output.printError(
            `[WARN] A failback may move the leader during the restart: ${describeError(error)}`,
          );
        }
        return undefined;
      }),
    markOperation: ({ restartsServers }) =>
      (restartsServers ? openServerOperation : openOperation)(configuration, { signal }),
    ensemble: () => readEnsemble(configuration, { installation, signal }),
    closedPortRisk: (servers) =>
      findRestartRisk(configuration, servers, { installation, ssh, signal }),
    async switchOver(wantedMs, { isForced, skipsValidation }) {
      const timeoutMs = Math.min(wantedMs, MAX_SWITCHOVER_MS);
      try {
        const result = await planAndSwitchOver(configuration, {
          to: undefined,
          cause: "rolling-restart",
          timeoutMs,
          isForced,
          skipsValidation,
          onPlan: ({ from, target }) =>
            output.printError(`switching over from ${from.participant} to ${target.participant}`),
          onWait: (message) => output.printError(message),
          signal,
        });
        return { isDone: result.kind === "switched", message: switchoverText(result, timeoutMs) };
      } catch (error) {
        if (!(error instanceof StateError)) throw error;
        return { isDone: false, message: error.message };
      }
    },
    async [Symbol.asyncDispose]() {
      closed.abort();
      await collector[Symbol.asyncDispose]();
    },
  };
}

/** Asks the servers of conf/zoo.cfg. */
export async function readEnsemble(
  { zookeeper: { tls } }: Configuration,
  { installation, signal }: Pick<Operation, "installation" | "signal">,
): Promise<EnsembleState> {
  const zooCfg = await loadServerZooCfg(installation);
  const servers = await surveyQuorum(zooCfg, {
    isLocal: localHostTest(),
    tls,
    limitMs: REQUEST_TIMEOUT_MS,
    signal,
  });
  const hasSpare = servers.filter(({ isObserver }) => !isObserver).length >= 3 &&
    !isWeighted(zooCfg);
  return {
    hasQuorum: evaluateQuorum(zooCfg, servers).hasQuorum,
    servers: new Map(servers.map(({ id, state, isObserver }) => [id, {
      name: stateName(state),
      isServing: state.kind === "serving",
      version: state.kind === "serving" ? state.version : undefined,
      mayBeNeeded: !isObserver && !hasSpare,
    }])),
  };
}

/** Names the command that replaces old servers of conf/zoo.cfg, because no upgrade or restart does that. */
export async function reportOldServers(
  configuration: Configuration,
  operation: Operation,
): Promise<void> {
  // A cluster without servers of its own needs no zoo.cfg.
  const { servers } = await readEnsemble(configuration, operation).catch(() => undefined) ?? {};
  if (servers === undefined || servers.size < 2) return;
  for (const note of versionNotes([...servers.values()].map(({ version }) => ({ version })))) {
    operation.output.print(`${note.sentence}; ${note.advice}.`);
  }
}
