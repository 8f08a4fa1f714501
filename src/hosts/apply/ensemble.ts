/** Plans the changes of the members of the ZooKeeper ensemble: added, replaced and removed servers. */
import type { Change } from "../../reload/comparison.ts";
import type { Operation } from "../installation.ts";
import type { Observation } from "./observation.ts";
import { refusal, type Step } from "./step.ts";

/** With such a plan, no other step starts, stops or restarts a server. */
export interface EnsemblePlan {
  /** Whether the steps make this change safe. It then needs no stop, and at most a rolling restart of the masters. */
  covers(change: Change): boolean;
  readonly beforeDeployment: readonly Step[];
  /** These follow the deployment and the daemon units, and precede all starts and restarts of masters and workers. */
  readonly afterDeployment: readonly Step[];
  /** These run when all masters and workers use the new list of servers. */
  readonly last: readonly Step[];
}

/** Undefined if the members stay. Changes nothing, and throws a `refusal()` if the change is not safe. */
export function planEnsemble(
  { daemons }: Observation,
  _operation: Operation,
): Promise<EnsemblePlan | undefined> {
  const change = daemons.flatMap(({ changes }) => changes)
    .find(({ name, needs }) => /\(server\.\d+\)$/.test(name) && needs !== "move");
  if (change === undefined) return Promise.resolve(undefined);
  return Promise.reject(
    refusal(`${change.name} has changed. masterd deploy-cluster prints the steps for that.`),
  );
}
