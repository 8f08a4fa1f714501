import type { Command } from "./command.ts";
import { COMMON, JSON_OUTPUT } from "./common_options.ts";

/** Diagnosis, and pausing of failovers for maintenance. */
export const OPERATOR_COMMANDS: Readonly<Record<string, Command>> = {
  "doctor": {
    summary: "Diagnoses the cluster and suggests how to fix problems",
    operands: { usage: "[HOST:PORT]", min: 0, max: 1, values: ["master"] },
    notes: [
      "Checks the election in ZooKeeper, the masters, the ZooKeeper servers, clocks, the storage, and the",
      "ports, disk and configuration of this host. With HOST:PORT it also reports whether that master can",
      "become leader, and if not, why. It writes nothing to ZooKeeper or S3. To a file storage it writes one",
      "small test file, which it deletes again.",
      "",
      "Exit codes:",
      "   0  no problems; the given master leads or can become leader",
      "   1  there are problems",
      "  69  neither ZooKeeper nor any master can be reached",
      "  78  invalid configuration",
    ],
    options: { ...JSON_OUTPUT, ...COMMON },
    examples: [
      ["doctor", "Diagnose the cluster"],
      ["doctor master2:8081", "Also report why master2 cannot become leader"],
      ["doctor --json | jq -r .verdict.sentence", "Print only the diagnosis"],
    ],
    load: async () => (await import("./commands/doctor/doctor.ts")).doctor,
  },
  "pause": {
    summary: "Pauses failovers: the leader keeps running, and no standby takes over",
    notes: [
      "For maintenance. The current leader keeps running. If it fails or its lease expires, only that master leads",
      "again before `masterd resume`. If a failover or a switchover is in progress, the command waits for its end.",
      "If failovers are already paused, nothing changes, including the reason.",
      "",
      "Exit codes:",
      "   0  failovers are paused, possibly before the command",
      "  69  ZooKeeper cannot be reached",
      "  75  timeout: there is no leader, or a switchover is in progress; nothing was changed",
      "  78  invalid configuration",
    ],
    options: {
      "reason": { kind: "text", placeholder: "TEXT", summary: "Reason, shown by `masterd status`" },
      "timeout": {
        kind: "text",
        placeholder: "SECONDS",
        summary: "Time to wait for a leader (default: 30)",
      },
      "force": {
        kind: "flag",
        summary: "Pauses without a leader; there is none until `masterd resume`",
      },
      ...JSON_OUTPUT,
      ...COMMON,
    },
    examples: [
      ['pause --reason "replacing a switch"', "Disable failovers"],
      ["pause && ./maintain.sh; masterd resume", "Disable failovers while a program runs"],
    ],
    load: async () => (await import("./commands/pause/pause.ts")).pause,
  },
  "resume": {
    summary: "Resumes failovers after a pause",
    notes: [
      "Exit codes:",
      "   0  failovers are not paused, possibly before the command",
      "  69  ZooKeeper cannot be reached",
      "  78  invalid configuration",
    ],
    options: { ...JSON_OUTPUT, ...COMMON },
    examples: [["resume", "Enable failovers again"]],
    load: async () => (await import("./commands/pause/pause.ts")).resume,
  },
  "reset-failsafe": {
    summary: "Makes failsafe mode forget masters and other candidates that are gone for good",
    notes: [
      "Turns the mode on again after an older master or another program has left the election. With --force, it",
      "also lets a master lead that the last leader did not know. First make sure that this leader is stopped or",
      "powered off, because it may still run its command without ZooKeeper.",
      "",
      "Exit codes:",
      "   0  the members were reset, or there were none",
      "   1  a leader may rely on the members, and --force is missing; nothing was changed",
      "  69  ZooKeeper cannot be reached",
      "  78  invalid configuration",
    ],
    options: {
      "force": { kind: "flag", summary: "Confirms that the last leader does not run" },
      ...COMMON,
    },
    examples: [["reset-failsafe --force", "Let a new master lead after the loss of all others"]],
    load: async () => (await import("./commands/pause/pause.ts")).resetFailsafe,
  },
};
