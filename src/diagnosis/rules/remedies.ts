/**
 * Advice that several findings share. It takes the preconditions of its commands into account, so that they are not
 * refused when an operator runs them as printed.
 * @module
 */
import type { ClusterSnapshot } from "../snapshot.ts";
import { scriptPath } from "../../os/own_program.ts";

/** A command that moves leadership, preceded by the end of a pause, during which it would be refused. */
export function movingCommand(command: string, { election }: ClusterSnapshot): string {
  const resume = election.pause ? "`masterd resume` when the pause may end, and then " : "";
  return `${resume}\`masterd ${command}\``;
}

/** The commands that restart all daemons, to follow the word "run". Rules get no masters that are in maintenance. */
export function restartCommands(snapshot: ClusterSnapshot): string {
  if (snapshot.mode === "none") return "`masterd stop-cluster` and `masterd start-cluster`";
  if (snapshot.masters.length > 1) return movingCommand("rolling-restart", snapshot);
  return movingCommand("rolling-restart --force", snapshot) +
    ", which interrupts the service because there is no standby, and risks the loss of unsaved files";
}

/** The commands that apply a change for which the masters restart, to follow the word "run". */
export function applyCommands(snapshot: ClusterSnapshot, { withServers = false } = {}): string {
  const { command, risk } = applyOf({
    masters: snapshot.mode === "none" ? 1 : snapshot.masters.length,
    servers: withServers ? snapshot.servers?.length : undefined,
  });
  return movingCommand(command, snapshot) + risk;
}

/** The command that restarts daemons of which there are so many, and a clause about its risk. */
export function applyOf(
  { masters = Infinity, servers = Infinity }: { masters?: number; servers?: number },
): { command: string; risk: string } {
  if (masters > 1 && servers > 2) return { command: "apply", risk: "" };
  const cause = masters < 2 ? "there is no standby" : "ZooKeeper has no server to spare";
  return { command: "apply --stop", risk: `, which interrupts the service because ${cause}` };
}

/** The commands that restart server N on its host. Flink's script of the same name does not know masterd's servers. */
export function serverRestart(snapshot: ClusterSnapshot): string {
  if ("jobManagers" in snapshot) {
    return "`masterd flink-daemon stop zookeeper --instance N`; `masterd flink-daemon start zookeeper --instance N`";
  }
  const script = scriptPath("zookeeper.sh");
  return `${script} stop N; ${script} start N`;
}

/** A new master closes the session of its dead predecessor. `masterd release` would need the path of a file. */
export const REPLACE_DEAD_MASTER =
  "If its process is dead, its session ends after the session timeout, or as soon as " +
  "`masterd start-cluster` has started it again. If it is frozen, kill it";
