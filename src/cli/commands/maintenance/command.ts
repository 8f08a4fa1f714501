import type { Declaration } from "../../command.ts";
import { flag, NO_KEY_EXIT_CODE, NO_VALIDATE, REPORTING, text } from "../../common_options.ts";
import { ELECTION_ACCESS } from "../../permissions.ts";

export const MAINTENANCE: Declaration = {
  name: "maintenance",
  task: "operate",
  summary: "Moves leadership away from a host and keeps it out of elections, or ends that",
  notes: [
    "HOST is a name in conf/masters or conf/workers; HOST:PORT is one of its masters. Its daemons keep running,",
    "and may be stopped or rebooted. Maintenance lasts until `masterd maintenance off`.",
    "",
    "`on` is refused if switching the host off would end ZooKeeper's quorum. Hosts in maintenance count as off.",
    "",
    "`off --wait` first waits until the daemons of the host are back. If they have run all the time, it waits",
    "up to 90 s for a reboot to begin. If they do not return, the maintenance continues.",
    "",
    "--all acts on each cluster of `masterd clusters` that uses the host. It checks all of them first. If one",
    "fails nevertheless, it ends the maintenance of the others and moves their leaders back.",
    "",
    "Exit codes:",
    "   0  done, or the host already was in that state",
    "   1  refused, for example for the last master that can lead, or for the quorum; no maintenance was started",
    "  69  ZooKeeper cannot be reached",
    "  75  not completed, or the host is not back in time; see `masterd status`",
    NO_KEY_EXIT_CODE,
    "  78  invalid configuration",
  ],
  operands: { usage: "on|off HOST", min: 2, max: 2, values: [["on", "off"], "master"] },
  options: {
    "all": flag("Acts on all services of the host, or on none"),
    "reason": text("TEXT", "Reason, shown by `masterd status`"),
    "force": flag(
      "Accepts the loss of unsaved files and an outage if after-stop fails, and stops the service if no other master can lead",
    ),
    "allow-quorum-loss": flag("With on: accepts that ZooKeeper loses its quorum if the host stops"),
    "wait": text(
      "SECONDS",
      "With off: waits at most this long until the daemons of the host are back",
    ),
    "timeout": text("SECONDS", "Timeout of each step (default: that of a switchover)"),
    ...NO_VALIDATE,
    ...REPORTING,
  },
  examples: [
    ['maintenance on host2 --reason "new kernel"', "Prepare host2 for a reboot"],
    ["maintenance on host2 --all", "Move all services away from host2"],
    ["maintenance off host2", "Let host2 lead again"],
    ["maintenance off host2 --wait 600", "The same, when it has returned from a reboot"],
  ],
  permissions: { ...ELECTION_ACCESS, run: ["audit"] },
  load: async () => (await import("./maintenance.ts")).maintenance,
};
