import type { Declaration } from "../../command.ts";
import { COMMON, flag, NO_KEY_EXIT_CODE, REPORTING, text } from "../../common_options.ts";
import { ZOOKEEPER_ACCESS } from "../../permissions.ts";

export const PAUSE: Declaration = {
  name: "pause",
  task: "operate",
  summary: "Pauses failovers: the leader keeps running, and no standby takes over",
  notes: [
    "For maintenance. The current leader keeps running. If it fails or its lease expires, only that master leads",
    "again before `masterd resume`. If a failover or a switchover is in progress, the command waits for its end.",
    "It does not wait during masterd.jobmanager.fence-wait or after a failed fencing, and prevents further attempts.",
    "If failovers are already paused, nothing changes, including the reason.",
    "",
    "Exit codes:",
    "   0  failovers are now paused, or already were",
    "  69  ZooKeeper cannot be reached",
    "  75  timeout: there is no leader, or a switchover is in progress; nothing was changed",
    NO_KEY_EXIT_CODE,
    "  78  invalid configuration",
  ],
  options: {
    "reason": text("TEXT", "Reason, shown by `masterd status`"),
    "timeout": text("SECONDS", "Time to wait for a leader (default: 30)"),
    "force": flag("Pauses without a leader; there is none until `masterd resume`"),
    ...REPORTING,
  },
  examples: [
    ['pause --reason "replacing a switch"', "Disable failovers"],
    ["pause && ./maintain.sh; masterd resume", "Disable failovers while a program runs"],
  ],
  permissions: { ...ZOOKEEPER_ACCESS, run: ["audit"] },
  load: async () => (await import("./pause.ts")).pause,
};

export const RESUME: Declaration = {
  name: "resume",
  task: "operate",
  summary: "Resumes failovers after a pause",
  notes: [
    "Exit codes:",
    "   0  the pause has ended, or there was none",
    "  69  ZooKeeper cannot be reached",
    NO_KEY_EXIT_CODE,
    "  78  invalid configuration",
  ],
  options: REPORTING,
  examples: [["resume", "Enable failovers again"]],
  permissions: { ...ZOOKEEPER_ACCESS, run: ["audit"] },
  load: async () => (await import("./pause.ts")).resume,
};

export const RESET_FAILSAFE: Declaration = {
  name: "reset-failsafe",
  task: "operate",
  summary: "Makes failsafe mode forget masters and other candidates that are gone for good",
  notes: [
    "Turns the mode on again after another program has left the election. With --force, it",
    "also lets a master lead although the last leader and all masters that it knew are gone. First make sure that",
    "this leader is stopped or powered off: if it is only cut off, the command then runs twice.",
    "Like `masterd fence confirm`, that also lets the next leader start without fencing the earlier ones.",
    "",
    "Exit codes:",
    "   0  the members were reset, or there were none",
    "   1  a leader may rely on the members, and --force is missing; nothing was changed",
    "  69  ZooKeeper cannot be reached",
    NO_KEY_EXIT_CODE,
    "  78  invalid configuration",
  ],
  options: {
    "force": flag(
      "Confirms that the last leader does not run; risks a second mount and the loss of its unsaved files",
    ),
    ...COMMON,
  },
  examples: [["reset-failsafe --force", "Let a new master lead after the loss of all others"]],
  permissions: { ...ZOOKEEPER_ACCESS, run: ["audit"] },
  load: async () => (await import("./pause.ts")).resetFailsafe,
};
