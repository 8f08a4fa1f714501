/** Whether ZooKeeper keeps its quorum without some of its servers. */
import type { ServerSnapshot } from "../snapshot.ts";
import { modeOf } from "./server_state.ts";

/** The voters that remain, by what is known of them, and how many of them ZooKeeper needs. */
export interface Remainder {
  needed: number;
  serving: readonly ServerSnapshot[];
  /** They cannot be asked from here, and may serve. */
  uncertain: readonly ServerSnapshot[];
  down: readonly ServerSnapshot[];
}

/** An observer that is down counts as a voter, because only its answer shows its mode. */
export function remainderWithout(
  servers: readonly ServerSnapshot[],
  isLost: (server: ServerSnapshot) => boolean = () => false,
): Remainder {
  const voters = servers.filter((server) => modeOf(server) !== "observer");
  const { serving = [], uncertain = [], down = [] } = Object.groupBy(
    voters.filter((server) => !isLost(server)),
    standing,
  );
  return { needed: Math.floor(voters.length / 2) + 1, serving, uncertain, down };
}

function standing({ state }: ServerSnapshot): "serving" | "uncertain" | "down" {
  if (state.kind === "serving") return state.mode === "read-only" ? "down" : "serving";
  return state.kind === "unreachable" || state.kind === "not-serving" ? "down" : "uncertain";
}
