import type { Command } from "./command.ts";
import { COMMON } from "./common_options.ts";

/** Commands that change the installation on the hosts. */
export const DEPLOY_COMMANDS: Readonly<Record<string, Command>> = {
  "deploy-cluster": {
    summary: "Copies masterd, bin and conf to all other hosts",
    scriptUsage: "deploy-cluster.sh [--dry-run | --partial] [--rollback [--partial]]",
    notes: [
      "Each host in conf/masters, conf/workers and conf/zoo.cfg receives the files that it lacks, and verifies",
      "them. When all hosts are ready, each switches to the new version and keeps the old one as `previous`.",
      "The exit code is that of the first host that failed: 124 for a timeout, 255 if SSH failed.",
    ],
    options: {
      "dry-run": { kind: "flag", summary: "Prints what would be changed" },
      "partial": {
        kind: "flag",
        summary: "Switches the hosts that are ready, even if others fail",
      },
      "rollback": { kind: "flag", summary: "Switches the other hosts to their previous version" },
      ...COMMON,
    },
    examples: [
      ["deploy-cluster --dry-run", "List the files that each host would receive"],
      ["deploy-cluster && masterd rolling-restart", "Apply a changed configuration"],
    ],
    load: async () => (await import("./commands/deploy_cluster/deploy_cluster.ts")).deployCluster,
  },
  "upgrade": {
    summary: "Installs a tarball on all hosts and restarts the daemons one at a time",
    operands: { usage: "TARBALL", min: 1, max: 1, values: ["file"] },
    notes: [
      "Run the new binary in the directory of the installation, or set MASTERD_HOME. It replaces masterd and bin,",
      "but not conf. No host is changed until the new binary has accepted the configuration on all of them. Then",
      "the daemons are restarted as by rolling-restart; repeat -D and -z of start-cluster. After a failure or",
      "Ctrl-C, files and daemons return to the old version.",
      "",
      "Exit codes:",
      "   0  all hosts are upgraded",
      "   1  the tarball is invalid, the cluster is not healthy, or a host failed",
      "  78  the new version rejects the configuration",
      " 124  a host did not respond within MASTERD_SSH_TIMEOUT",
      " 255  SSH failed",
    ],
    options: {
      "zookeeper": { kind: "flag", summary: "Also restarts the ZooKeeper servers" },
      "force": {
        kind: "flag",
        summary:
          "Upgrades a cluster that is unhealthy or has only one master; may lose unsaved files",
      },
      "no-restart": { kind: "flag", summary: "Only replaces the files" },
      ...COMMON,
    },
    examples: [
      ["upgrade masterd-0.2.0-linux-x86_64.tar.gz", "Upgrade a running cluster"],
      ["upgrade --no-restart masterd-0.2.0-linux-x86_64.tar.gz", "Upgrade a stopped cluster"],
    ],
    load: async () => (await import("./commands/upgrade/upgrade.ts")).upgrade,
  },
};
