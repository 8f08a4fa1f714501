import { modeOf } from "../../../diagnosis/ensemble/server_state.ts";
import type { ClusterSnapshot } from "../../../diagnosis/snapshot.ts";
import { HAS_QUORUM } from "../../../election/failsafe/forced_takeover.ts";
import { TAKEOVER_PATH } from "../../../master/takeover_calls.ts";
import type { CommandContext } from "../../command_context.ts";
import {
  type Attempt,
  findLocalMaster,
  noMaster,
  requestLeadership,
  type Result,
  runAttempt,
} from "./local_request.ts";

const RISK = "Two copies run if another master is only cut off, or if one returns and gets no " +
  "answer from this one within a second. With a shared disk, both hosts would mount the disk, which can destroy it";

/** Lets the master of this host lead without ZooKeeper, and waits until it serves. */
export function takeover(context: CommandContext): Promise<number> {
  return runAttempt(context, { withoutZooKeeper: "there is no failsafe mode", act: takeOver });
}

async function takeOver(attempt: Attempt): Promise<Result> {
  if (!attempt.isForced) {
    const message = `make sure that all other masters are stopped, and add --force. ${RISK}`;
    return { outcome: "refused", message };
  }
  const { master, snapshot } = await findLocalMaster(attempt);
  if (hasQuorum(snapshot)) return { outcome: "refused", message: HAS_QUORUM };
  if (master === undefined) return noMaster(snapshot);
  const message =
    `${master.name} leads without ZooKeeper and without a new epoch, until ZooKeeper is ` +
    `back or this master stops.\n${RISK}: repair the network before you start other hosts.`;
  return await requestLeadership(master, { ...attempt, path: TAKEOVER_PATH, message });
}

/** The master knows only whether it is connected itself. */
function hasQuorum({ election, servers = [] }: ClusterSnapshot): boolean {
  return election.kind === "seen" ||
    servers.map(modeOf).some((mode) => mode !== undefined && mode !== "read-only");
}
