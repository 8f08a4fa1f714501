import { LatestValue } from "../base/async/latest_value.ts";
import type { Configuration } from "../config/configuration.ts";
import { serviceAddressOn } from "../config/sections/service.ts";
import {
  type LeaderAddress,
  leaderAddress,
  type LeaderInformation,
  type Leadership,
} from "../election/leadership.ts";
import { VERSION } from "../base/version.ts";
import type { ConnectionState, HighAvailabilityServices } from "./services.ts";

/** The leader session ID of a cluster without high availability; Flink's DEFAULT_LEADER_ID. */
export const STANDALONE_LEADER_SESSION_ID = "00000000-0000-0000-0000-000000000000";

/** Without high availability, the only master leads immediately, and its address is in the configuration. */
export function openStandaloneServices(configuration: Configuration): HighAvailabilityServices {
  const leader = new LatestValue(configuredLeader(configuration));
  return {
    connection: new LatestValue<ConnectionState>({ kind: "none" }),
    campaign({ signal }) {
      signal.throwIfAborted();
      return Promise.resolve(standaloneLeadership(leader));
    },
    followLeader: ({ signal }) => leader.changes({ signal }),
    [Symbol.asyncDispose]: () => Promise.resolve(),
  };
}

function configuredLeader({ jobmanager, rest, http, service }: Configuration): LeaderInformation {
  const { rpcAddress: host, rpcPort } = jobmanager;
  const address: LeaderAddress = {
    host,
    webuiPort: rest.port,
    rpcPort,
    ...(http.restTls && { scheme: "https" }),
    ...serviceAddressOn(host, service.address),
  };
  return leaderAt(address, rest.address);
}

function leaderAt(address: LeaderAddress, webHost: string = address.host): LeaderInformation {
  return {
    leaderSessionId: STANDALONE_LEADER_SESSION_ID,
    address: leaderAddress({ ...address, host: webHost }),
    details: { ...address, epoch: 0n, version: VERSION },
  };
}

function standaloneLeadership(leader: LatestValue<LeaderInformation>): Leadership {
  const release = () => Promise.resolve();
  return {
    leaderSessionId: STANDALONE_LEADER_SESSION_ID,
    epoch: 0n,
    lost: new AbortController().signal,
    handover: new AbortController().signal,
    deadline: () => Infinity,
    onRenewal: () => () => {},
    publish(address) {
      leader.set(leaderAt(address));
      return Promise.resolve();
    },
    release,
    [Symbol.asyncDispose]: release,
  };
}
