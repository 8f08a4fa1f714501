import type { HighAvailabilityServices } from "../../../coordination/services.ts";
import type { LeaderInformation } from "../../../election/leadership.ts";

/** Formats the leader as one line of JSON. All fields are null if there is no leader. */
export function leaderJson(leader: LeaderInformation | undefined): string {
  const { host, webuiPort, rpcPort, version, serviceAddress } = leader?.details ?? {};
  const details = { host, webuiPort, rpcPort, version, serviceAddress };
  return JSON.stringify({ ...leadershipJson(leader), ...details });
}

/** The fields that identify a leadership in JSON. */
export function leadershipJson(leader: LeaderInformation | undefined) {
  const { address = null, leaderSessionId = null, details } = leader ?? {};
  return { address, leaderSessionId, epoch: details ? String(details.epoch) : null };
}

/** The environment variables for --exec. They are empty if there is no leader. */
export function leaderEnvironment(leader: LeaderInformation | undefined): Record<string, string> {
  const { host, webuiPort, rpcPort, epoch, serviceAddress } = leader?.details ?? {};
  return {
    MASTERD_LEADER_ADDRESS: leader?.address ?? "",
    MASTERD_LEADER_SESSION_ID: leader?.leaderSessionId ?? "",
    MASTERD_LEADER_HOST: host ?? "",
    MASTERD_EPOCH: String(epoch ?? ""),
    MASTERD_WEBUI_PORT: String(webuiPort ?? ""),
    MASTERD_RPC_PORT: String(rpcPort ?? ""),
    MASTERD_SERVICE_ADDRESS: serviceAddress ?? "",
  };
}

/** Why no leader is known. */
export function noLeaderText({ connection: { value: state } }: HighAvailabilityServices): string {
  if (state.kind === "none" || state.kind === "connected") return "No leader is known";
  return `No leader is known: ZooKeeper cannot be reached (${state.lastError ?? state.kind})`;
}
