/**
 * The parts of a plan of `masterd apply`. A plan is never stored: each run derives it from the cluster. So a step must
 * be safe to repeat, and must leave a cluster from which the remaining steps can be derived again.
 * @module
 */
import type { Replacement } from "../../election/added_hosts.ts";
import type { Change } from "../../reload/comparison.ts";
import { OperationError } from "../errors.ts";
import type { ConfiguredDaemon, Host, MasterDaemon } from "../host.ts";
import type { Operation } from "../installation.ts";

export interface Step {
  /** An imperative without a period: "Reload the masters and workers". */
  readonly text: string;
  /** What clients notice, if anything: "the service moves once". */
  readonly effect?: string;
  /** Why the step runs only with `--stop`: "The change of rest.port needs a stop of the cluster". */
  readonly stopReason?: string;
  /** Throws an OperationError if it fails. */
  run(actions: Actions): Promise<void>;
}

/** The steps that change the members of the ensemble. With such a plan, no other step starts, stops or restarts a server. */
export interface EnsemblePlan {
  /** Whether the steps make this change safe. It then needs no stop, and at most a rolling restart of the masters. */
  covers(change: Change): boolean;
  /** The hosts of the servers that leave. They get the new files, with which these servers do not start again. */
  readonly formerHosts: readonly Host[];
  /** A server that takes the ID of one whose host does not answer. That host could return and vote with it. */
  readonly heir?: Replacement;
  readonly beforeDeployment: readonly Step[];
  /** These follow the deployment and the daemon units, and precede all starts and restarts of masters and workers. */
  readonly afterDeployment: readonly Step[];
}

/** The operations of which steps consist. Each one throws an OperationError if it fails. */
export interface Actions {
  readonly operation: Operation;
  /** Gives all hosts the files of this one. */
  deploy(): Promise<void>;
  /** Does nothing in a cluster without daemon units. Unless `isRequired`, a failure is a warning. */
  installUnits(hosts: readonly Host[], options?: { isRequired?: boolean }): Promise<void>;
  /** Leaves running daemons alone. After the start of servers, it waits for a quorum. */
  start(daemons: readonly ConfiguredDaemon[]): Promise<void>;
  stop(daemons: readonly ConfiguredDaemon[]): Promise<void>;
  /** Stops all workers and masters that run, whatever conf lists, and the leader last. */
  stopService(): Promise<void>;
  reload(): Promise<void>;
  /** Restarts these daemons of conf one at a time. `leaving` is a leader that conf no longer lists. */
  restart(
    daemons: readonly ConfiguredDaemon[],
    options?: { leaving?: MasterDaemon },
  ): Promise<void>;
  remove(surplus: Surplus): Promise<void>;
  awaitHealth(): Promise<void>;
}

/** The masters and workers of a host that conf no longer lists. */
export interface Surplus {
  readonly host: Host;
  readonly isReached: boolean;
  /** A master without a port stands for all masters of the host. */
  readonly daemons: readonly ConfiguredDaemon[];
  /** Whether the host keeps a master or a worker. */
  readonly keepsOthers: boolean;
  /** Whether a master among them is running, or may be. */
  readonly mayLead: boolean;
  /** The master among them that leads. */
  readonly leader?: MasterDaemon;
}

/** Only for the time before the first step. `reason` follows the word "because", and names the way forward. */
export function refusal(reason: string, options: { exitCode?: number } = {}): OperationError {
  return new OperationError(`Nothing was changed, because ${reason}`, options);
}
