import type { Declaration } from "../../command.ts";
import { flag, NO_KEY_EXIT_CODE, NO_VALIDATE, REPORTING, text } from "../../common_options.ts";
import { ELECTION_ACCESS } from "../../permissions.ts";

export const SWITCHOVER: Declaration = {
  name: "switchover",
  task: "first",
  summary: "Transfers leadership to another master",
  notes: [
    "The leader stops its command and gives up leadership; the other masters wait for the new leader. If",
    "the new leader does not take over in time, the old leader takes leadership back.",
    "",
    "Exit codes:",
    "   0  the requested master is now the leader, or already was",
    "   1  rejected; nothing was changed",
    "  69  ZooKeeper cannot be reached",
    "  75  not completed; the output names the current leader",
    NO_KEY_EXIT_CODE,
    "  78  invalid configuration",
  ],
  operands: { usage: "[HOST[:PORT]]", min: 0, max: 1, values: ["master"] },
  options: {
    "to": text(
      "HOST:PORT",
      "New leader, as in conf/masters; --to is optional (default: the first standby)",
      "master",
    ),
    "force": flag(
      "Moves even if unsaved files are lost, if the target seems unable to lead, or if the cleanup fails; the service then stays down until that cleanup succeeds",
    ),
    "timeout": text(
      "SECONDS",
      "Timeout (default: 30, plus the stop and ready timeouts, plus the time that program units take)",
    ),
    ...NO_VALIDATE,
    ...REPORTING,
  },
  examples: [
    ["switchover", "Transfer leadership to the first standby"],
    ["switchover master2:8081 --timeout 60", "Transfer leadership to master2 within 60 s"],
  ],
  permissions: { ...ELECTION_ACCESS, run: ["audit"] },
  load: async () => (await import("./switchover.ts")).switchover,
};
