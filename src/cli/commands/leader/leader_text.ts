import type {
  ConnectionState,
  HighAvailabilityServices,
} from "../../../election/services/services.ts";
import type { LeaderInformation } from "../../../election/leadership.ts";

/** Formats the leader as one line of JSON. All fields are null if there is no leader. */
export function leaderJson(leader: LeaderInformation | undefined): string {
  if (leader === undefined) {
    return JSON.stringify({ address: null, leaderSessionId: null, epoch: null });
  }
  const { address, leaderSessionId, details } = leader;
  return JSON.stringify({
    address,
    leaderSessionId,
    epoch: details ? String(details.epoch) : null,
    host: details?.host,
    webuiPort: details?.webuiPort,
    rpcPort: details?.rpcPort,
    version: details?.version,
    serviceAddress: details?.serviceAddress,
  });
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
export function noLeaderText({ connection }: HighAvailabilityServices): string {
  const state: ConnectionState = connection.value;
  switch (state.kind) {
    case "none":
    case "connected":
      return "No leader is known";
    default:
      return `No leader is known: ZooKeeper cannot be reached (${state.lastError ?? state.kind})`;
  }
}
