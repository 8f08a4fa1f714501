import type { Declaration } from "../../command.ts";
import { COMMON, flag, NO_KEY_EXIT_CODE, NO_VALIDATE } from "../../common_options.ts";
import { HOST_ACCESS } from "../../permissions.ts";

export const REMOVE_HOST: Declaration = {
  name: "remove-host",
  task: "operate",
  summary: "Removes the masters and workers of a host from the running cluster",
  notes: [
    "Moves leadership away, deletes the lines of the host, runs deploy-cluster and reload (with your other edits),",
    "stops the daemons of the host, and removes their daemon units. A host with a ZooKeeper server stays as a witness.",
    "An unreachable host cannot lead if it returns; repeat the command then to stop its daemons.",
    "",
    "Exit codes:",
    "   0  removed, also if the host is dead",
    "   1  refused, for example for the last master",
    "  69  ZooKeeper cannot be reached",
    "  75  not completed; fix the reported problem, and repeat the command",
    NO_KEY_EXIT_CODE,
    "  78  invalid configuration",
  ],
  operands: { usage: "[USER@]HOST", min: 1, max: 1 },
  options: {
    "force": flag(
      "Accepts the loss of unsaved files and an outage if after-stop fails, and stops the service if no other master can lead",
    ),
    "local": flag(
      "Uses no SSH, and changes only the files of this host; run it on HOST, unless that is dead",
    ),
    ...NO_VALIDATE,
    ...COMMON,
  },
  examples: [["remove-host host4", "Take host4 out of the cluster"]],
  permissions: HOST_ACCESS,
  load: async () => (await import("./remove_host.ts")).removeHost,
};
