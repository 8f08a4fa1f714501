import type { Declaration } from "../../command.ts";
import { COMMON, flag, HOST_NOTES, text } from "../../common_options.ts";
import { HOST_ACCESS } from "../../permissions.ts";

const TO = {
  "to": text("ORIGIN", "shipped (default), or host for Debian's package or Flink's copy"),
};

export const MIGRATE_ZOOKEEPER: Declaration = {
  name: "migrate-zookeeper",
  task: "operate",
  summary: "Moves the ZooKeeper servers to the shipped version, one at a time",
  notes: [
    "Before it stops a server, it checks that the new one starts with this zoo.cfg, and that all others serve.",
    "Masters and jobs keep running. A server that does not serve within MASTERD_RESTART_TIMEOUT seconds (60) is",
    "switched back. Repeat the command after an interruption.",
    "",
    ...HOST_NOTES,
  ],
  options: {
    ...TO,
    "local": flag("Only switches the servers of this host; run it on one host at a time"),
    "force": flag("Accepts fewer than three servers, and a restart of Flink's jobs"),
    ...COMMON,
  },
  examples: [
    ["migrate-zookeeper", "Replace the ZooKeeper of the hosts after an upgrade"],
    ["migrate-zookeeper --to host", "Go back to it"],
  ],
  permissions: HOST_ACCESS,
  load: async () => (await import("./migrate_zookeeper.ts")).migrateZooKeeper,
};

/** Other versions call this, so its interface must not change. */
export const ZOOKEEPER_START: Declaration = {
  name: "zookeeper-start",
  task: "scripts",
  summary: "Inspects or changes the next start of a ZooKeeper server on this host",
  isInternal: true,
  operands: { usage: "VERB", min: 1, max: 1 },
  options: { "peer-id": text("N", "Server ID: the N of server.N"), ...TO, ...COMMON },
  examples: [["zookeeper-start check --peer-id 1", "Test whether server 1 would start"]],
  permissions: HOST_ACCESS,
  // doctor waits for both on each host, and they share little code.
  load: () =>
    Promise.resolve(async (context) =>
      context.options.operands[0] === "step"
        ? await (await import("./start_step.ts")).startStep(context)
        : await (await import("./zookeeper_start.ts")).zookeeperStart(context)
    ),
};
