import type { ServiceStatus } from "../../api/cluster_document.ts";
import type { LeaderStatus, NodeStatus } from "../../api/status.ts";
import { aborted } from "../../base/async/abortable.ts";
import { runTogether } from "../../base/async/run_together.ts";
import { isLeader } from "../../diagnosis/collect/master_snapshot.ts";
import { judgeService, ownService } from "../../diagnosis/service.ts";
import { actingLeader, type ClusterSnapshot, masterName } from "../../diagnosis/snapshot.ts";
import { electionLayout } from "../../election/layout.ts";
import type { FollowedValues } from "../master_observer.ts";
import { judge, type Leader, type Observation } from "./changes.ts";
import type { ClusterView } from "./notifier.ts";

export interface MasterViewOptions {
  status: () => NodeStatus;
  /** Starts collecting, or continues it for a while. Undefined until all nodes were asked. */
  snapshot: () => ClusterSnapshot | undefined;
}

/** The cluster as one of its masters sees it. */
export function masterView(
  options: MasterViewOptions,
  { leader, command, zookeeper }: FollowedValues,
): ClusterView {
  const { clusterId, node, program } = options.status();
  return {
    source: { clusterId, reportedBy: masterName(node), program },
    sessions: zookeeper,
    recordPath: (namespace) => electionLayout(namespace).notify,
    leader() {
      const { leader } = options.status();
      return leader && toLeader(leader);
    },
    observe({ asksNodes }) {
      const status = options.status();
      const snapshot = asksNodes ? options.snapshot() : undefined;
      return {
        leadership: leadershipOf(status, snapshot),
        service: serviceOf(status, snapshot),
        ...snapshot ? judge(snapshot) : { findings: undefined, problems: [] },
      };
    },
    follow: (onChange, signal) =>
      runTogether([
        (signal) => leader.follow(onChange, signal),
        (signal) => command?.follow(onChange, signal) ?? aborted(signal),
      ], signal),
  };
}

/** Without ZooKeeper, the last publication means nothing: only a master that says so leads. */
function leadershipOf(
  { leader, connection }: NodeStatus,
  snapshot: ClusterSnapshot | undefined,
): Observation["leadership"] {
  if (leader?.own) return { kind: "own", leader: toLeader(leader) };
  const acting = snapshot && actingLeader(snapshot)?.status.leader;
  const published = snapshot?.masters.find((master) => isLeader(master, snapshot.election));
  // It is not masterd, or listens only on its loopback interface.
  const cannotBeAsked = published?.answer.kind === "unasked";
  if (connection.kind === "connected") {
    if (leader === null) return { kind: "none" };
    return { kind: acting || cannotBeAsked ? "other" : "unconfirmed", leader: toLeader(leader) };
  }
  if (acting) return { kind: "other", leader: toLeader(acting) };
  return { kind: snapshot === undefined || cannotBeAsked ? "unknown" : "none" };
}

/** A new leader reports itself before it has asked the other nodes. */
function serviceOf(status: NodeStatus, snapshot: ClusterSnapshot | undefined): ServiceStatus {
  return snapshot === undefined ? ownService(status) : judgeService(snapshot);
}

function toLeader({ leaderSessionId, address, epoch }: LeaderStatus): Leader {
  return { sessionId: leaderSessionId, name: address.replace(/^https?:\/\//, ""), epoch };
}
