import type { Declaration } from "../../command.ts";
import { flag, REPORTING, text } from "../../common_options.ts";
import { HOST_ACCESS } from "../../permissions.ts";

export const TAKEOVER: Declaration = {
  name: "takeover",
  task: "operate",
  summary: "Lets the master of this host lead without ZooKeeper, as a last resort",
  notes: [
    "For the only host that is left. First make sure that all other masters are stopped or powered off. Two copies",
    "run if one is only cut off, or if one returns and gets no answer from this master within a second.",
    "",
    "It needs failsafe mode, and refuses if ZooKeeper has a quorum, if another master answers, or if saved files,",
    "required entries or DRBD are configured. There is no new epoch. The takeover ends with the daemon, or when",
    "ZooKeeper is back: the master then restarts the command as an ordinary leader, or stops it.",
    "",
    "Exit codes:",
    "   0  this master is now the leader, or already was",
    "   1  refused, or --force is missing; nothing was changed",
    "  69  no master of this host answers",
    "  75  the service is not up yet, or the outcome is unknown",
    "  77  you are neither the user of the master nor root",
    "  78  invalid configuration",
  ],
  options: {
    "force": flag("Confirms that all other masters are stopped; risks a second copy and mount"),
    "timeout": text("SECONDS", "Time to wait for the service (default: 120)"),
    ...REPORTING,
  },
  examples: [["takeover --force", "Serve on this host while all others are powered off"]],
  permissions: HOST_ACCESS,
  load: async () => (await import("./takeover.ts")).takeover,
};

export const PROMOTE_REPLICA: Declaration = {
  name: "promote-replica",
  task: "operate",
  summary: "Promotes the stale DRBD replica of this host, if the current one is lost for good",
  notes: [
    "Without --force, it only says since when this replica has been behind. With it, the writes since then are lost,",
    "and the other host cannot lead until you resynchronize it. It also replaces a missing record.",
    "",
    "It needs ZooKeeper, and refuses an Inconsistent replica, and while the other master answers with a current one.",
    "",
    "Exit codes:",
    "   0  this master is now the leader, or its replica is current",
    "   1  refused, or --force is missing; nothing was changed",
    "  69  no master of this host answers",
    "  75  the service is not up yet, or the outcome is unknown",
    "  77  you are not root",
    "  78  invalid configuration",
  ],
  options: {
    "force": flag("Gives up the writes that only the other replica has"),
    "timeout": text("SECONDS", "Time to wait for the service (default: 120)"),
    ...REPORTING,
  },
  examples: [
    ["promote-replica", "Show since when the replica of this host has been behind"],
    ["promote-replica --force", "Serve with it"],
  ],
  permissions: HOST_ACCESS,
  load: async () => (await import("./promote_replica.ts")).promoteReplica,
};
