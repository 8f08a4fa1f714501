import type { Declaration } from "../../command.ts";
import { flag, NO_KEY_EXIT_CODE, REPORTING, text } from "../../common_options.ts";
import { HOST_ACCESS } from "../../permissions.ts";

export const FENCE: Declaration = {
  name: "fence",
  task: "operate",
  summary: "Tests the fence device of a host, or confirms that a host is off",
  notes: [
    "  test     switches a standby off and on, and waits until its master reports a new boot. Run it on another",
    "           host. It refuses a host that a service or the quorum of ZooKeeper needs.",
    "  confirm  lets the next leader start without fencing that host. First make sure that it is off: a paused or",
    "           disconnected host is not. It refuses while the master of that host answers.",
    "",
    "Exit codes:",
    "   0  done, or there was nothing to confirm",
    "   1  refused, --force is missing, or the test has failed",
    "  69  ZooKeeper cannot be reached; nothing was changed",
    "  75  the host has not returned, or the outcome is unknown",
    NO_KEY_EXIT_CODE,
    "  78  invalid configuration",
  ],
  operands: { usage: "test|confirm HOST", min: 2, max: 2, values: [["test", "confirm"], "master"] },
  options: {
    "force": flag(
      "Accepts the power loss of a test; a false confirmation risks a second copy and mount",
    ),
    "timeout": text("SECONDS", "Time for the tested host to boot (default: 900)"),
    ...REPORTING,
  },
  examples: [
    ["fence test host2 --force", "Prove that conf/fence/host2 switches host2"],
    ["fence confirm host1 --force", "Continue after host1 has lost power together with its device"],
  ],
  permissions: HOST_ACCESS,
  load: async () => (await import("./fence.ts")).fence,
};
