import type { Declaration } from "../../command.ts";
import { COMMON, flag, NO_KEY_EXIT_CODE } from "../../common_options.ts";
import { ZOOKEEPER_ACCESS } from "../../permissions.ts";

export const CONFIRM_ELECTION: Declaration = {
  name: "confirm-election",
  task: "operate",
  summary: "Lets the masters join a changed election although a master of the former one is gone",
  notes: [
    "After a change of the cluster ID, the root or ZooKeeper, or the loss of its data, each master waits until",
    "all others have come to the new election. If one cannot be started, make sure that it is stopped or powered",
    "off, and run this on the host of another one. If it is only cut off, the program then runs twice.",
    "",
    "Exit codes:",
    "   0  the change is confirmed, or no master is known to remember another election",
    "   1  a master takes part in another election, or --force is missing; nothing was changed",
    "  69  ZooKeeper cannot be reached",
    NO_KEY_EXIT_CODE,
    "  78  invalid configuration",
  ],
  options: {
    "force": flag(
      "Confirms that no master of the former election runs; risks a second copy and mount",
    ),
    ...COMMON,
  },
  examples: [
    ["confirm-election", "Show for which masters the others wait"],
    ["confirm-election --force", "Continue without them"],
  ],
  permissions: { ...ZOOKEEPER_ACCESS, run: ["audit"] },
  load: async () => (await import("./confirm_election.ts")).confirmElection,
};
