import { type LeaderAddress, leaderAddress, type Leadership } from "../election/leadership.ts";

/** The variables that describe a leadership to its command. */
export function leaderEnvironment(
  { leaderSessionId, epoch }: Leadership,
  address: LeaderAddress,
  confDir: string,
): Record<string, string> {
  return {
    MASTERD_ROLE: "leader",
    MASTERD_EPOCH: String(epoch),
    MASTERD_LEADER_SESSION_ID: leaderSessionId,
    MASTERD_LEADER_ADDRESS: leaderAddress(address),
    ...masterEnvironment(address, confDir),
  };
}

/** The variables that describe a master to its commands and checks. */
export function masterEnvironment(
  { host, webuiPort, rpcPort, serviceAddress }: LeaderAddress,
  confDir: string,
): Record<string, string> {
  return {
    MASTERD_HOST: host,
    MASTERD_RPC_PORT: String(rpcPort),
    MASTERD_WEBUI_PORT: String(webuiPort),
    MASTERD_CONF_DIR: confDir,
    ...(serviceAddress && { MASTERD_SERVICE_ADDRESS: serviceAddress }),
  };
}
