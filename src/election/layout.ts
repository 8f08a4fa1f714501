import { joinPath } from "zookeeper";

/** The paths of an election in ZooKeeper; the same as in Flink since 1.15. */
export interface ElectionLayout {
  /** The parent of the candidates' nodes. */
  latch: string;
  /** The leader's address and session id in Flink's format; ephemeral. */
  connectionInfo: string;
  /** Further details of the leader as JSON; ephemeral, written together with `connectionInfo`. */
  details: string;
  /** The parent of the masters' registrations, one ephemeral node for each. */
  masters: string;
  /** The request for a planned switchover, and the confirmation of its target. */
  switchover: { request: string; ready: string };
  /** While this persistent node exists, no standby takes over. */
  pause: string;
  /** The hosts that stay out of elections; persistent. */
  maintenance: string;
  /** Recent failbacks; persistent. While it has children, there is no failback. */
  failback: string;
  /** The masters on whose promises the leader may rely; persistent. */
  failsafe: string;
  /** The last leaderships as JSON; persistent. */
  history: string;
  /** The parent of the records of what operators have requested; persistent. */
  audit: string;
}

/** The Flink component whose leader is the web endpoint. */
const COMPONENT = "rest_server";

/** The layout below `<root>/<cluster-id>`. */
export function electionLayout(namespace: string): ElectionLayout {
  const leader = joinPath(namespace, "leader");
  const component = joinPath(leader, COMPONENT);
  const own = joinPath(namespace, "masterd");
  const switchover = joinPath(own, "switchover");
  return {
    latch: joinPath(leader, "latch"),
    connectionInfo: joinPath(component, "connection_info"),
    details: joinPath(component, "masterd_info"),
    masters: joinPath(own, "masters"),
    switchover: { request: joinPath(switchover, "request"), ready: joinPath(switchover, "ready") },
    pause: joinPath(own, "pause"),
    maintenance: joinPath(own, "maintenance"),
    failback: joinPath(own, "failback"),
    failsafe: joinPath(own, "failsafe"),
    history: joinPath(own, "history"),
    audit: joinPath(own, "audit"),
  };
}
