import type { LeaderInformation } from "../election/leadership.ts";
import type { ConnectionStatus, NodeStatus } from "../api/status.ts";
import { counted } from "../base/text/phrases.ts";

/** The data for the status line of a worker. */
export interface WorkerFacts {
  /** `registered` with the leader, or the reason why not. */
  registration: { kind: string };
  leader: LeaderInformation | undefined;
  connection: Pick<ConnectionStatus, "kind">;
}

const NOT_CONNECTED = "not connected to ZooKeeper";

/** The status of a master in one line, for `systemctl status`. */
export function statusLine(
  { status, workersCount }: { status: NodeStatus; workersCount: number },
): string {
  const { role, leader, connection, state } = status;
  switch (role) {
    case "stopping":
      return "stopping";
    case "leader":
      return [
        "leader",
        `epoch ${leader?.epoch ?? "unknown"}`,
        counted(workersCount, "worker"),
        ...(status.command?.kind === "stopped" ? ["program stopped"] : []),
        ...(state?.kind === "degraded" ? ["state degraded"] : []),
        ...(isConnected(connection) ? [] : [NOT_CONNECTED]),
      ].join(", ");
    case "standby":
      if (status.isElected) {
        return `elected, ${
          status.unitStep ? `${status.unitStep.kind} ${status.unitStep.unit}` : "not ready yet"
        }`;
      }
      if (status.maintenance) return "in maintenance";
      if (!isConnected(connection)) return `standby; ${NOT_CONNECTED}`;
      return `standby; ${leader ? `leader is ${place(leader.address)}` : "no leader"}`;
    case "starting":
      return isConnected(connection) ? "starting" : NOT_CONNECTED;
  }
}

/** The status of a worker in one line. */
export function workerStatusLine({ registration, leader, connection }: WorkerFacts): string {
  const known = leader ? `leader is ${place(leader.address)}` : "no leader";
  const parts = registration.kind === "registered" && leader
    ? [`registered with ${place(leader.address)}`]
    : [registration.kind, known];
  return [...parts, ...(isConnected(connection) ? [] : [NOT_CONNECTED])].join("; ");
}

function isConnected({ kind }: Pick<ConnectionStatus, "kind">): boolean {
  return kind === "connected" || kind === "none";
}

function place(address: string): string {
  return address.replace(/^https?:\/\//, "");
}
