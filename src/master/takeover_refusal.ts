/**
 * What rules out `masterd takeover --force` on a master. The status reports it, so that doctor does not advise it then.
 * @module
 */
import type { Configuration } from "../config/configuration.ts";
import { drbdOf } from "../config/sections/leader_command.ts";
import { isRemoval } from "../election/maintenance.ts";
import { isLoopback } from "../net/locality.ts";
import type { OwnFitness } from "./policy/own_fitness.ts";

const FORGET = "without ZooKeeper, only a restart of this master ends that";
const REGAIN_QUORUM =
  "start another ZooKeeper server instead, or see docs/troubleshooting.md#replace-two-lost-hosts";

/** Undefined if only the other masters or ZooKeeper could still prevent the takeover. */
export function takeoverRefusal(
  { zookeeper, state, rest, http, jobmanager }: Configuration,
  { host, fitness, isStopped }: { host: string; fitness: OwnFitness; isStopped?: boolean },
): string | undefined {
  if (!zookeeper.isFailsafe) {
    return "without masterd.failsafe on all hosts, returning masters would not look for it";
  }
  if (state.files !== undefined || state.required.length > 0) {
    const data = state.files ? "saved files" : "required entries";
    return `${data} are configured, and this host cannot know that it has the latest; ${REGAIN_QUORUM}`;
  }
  if (drbdOf(jobmanager.command)) {
    return `DRBD is configured, and only ZooKeeper can record that the other replica falls behind; ${REGAIN_QUORUM}`;
  }
  const isHidden = isLoopback(rest.bindAddress ?? "") && !isLoopback(host) &&
    !http.publicUrl?.includes("{");
  if (isHidden) return `returning masters could not reach it at ${rest.bindAddress}`;
  const { maintenance } = fitness.status;
  if (maintenance && isRemoval(maintenance)) {
    return "its host was removed, so returning masters would not look for it";
  }
  if (maintenance) return `it is in maintenance; ${FORGET}`;
  if (isStopped) return `an operator has stopped the program; ${FORGET}`;
  return fitness.worst?.level === "barred" ? fitness.worst.reason : undefined;
}
