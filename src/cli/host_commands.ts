import type { Command } from "./command.ts";
import { COMMON } from "./common_options.ts";

const HOST_NOTES = [
  "Other hosts are called over SSH, MASTERD_SSH_PARALLEL (16) at a time, each for at most MASTERD_SSH_TIMEOUT",
  "seconds (600). The exit code is that of the first host that failed: 124 for a timeout, 255 if SSH failed.",
];

/** Commands that act on all hosts of a cluster. */
export const HOST_COMMANDS: Readonly<Record<string, Command>> = {
  "init": {
    summary: "Checks hosts and writes the configuration for them",
    notes: [
      "Each host gets a master and a worker; without hosts, this one gets two masters and a worker. ZooKeeper runs",
      "on the first three hosts, or on the first one if there are fewer. -D and -z are written to flink-conf.yaml.",
      "The default failover time is 4s; with --virtual-ip 6s, with --after-stop 8s, with --zookeeper 10s.",
      "",
      "Exits with 1 and writes nothing if a host has an error, or if your changes to a file would be lost.",
    ],
    operands: { usage: "[[USER@]HOST[:PORT]...]", min: 0, max: Infinity },
    options: {
      "command": {
        kind: "text",
        placeholder: "COMMAND",
        summary: "Command that runs only on the leader",
      },
      "ready": {
        kind: "text",
        placeholder: "CHECK",
        summary: "Health check of that command: a port, a URL or a command",
      },
      "before-start": {
        kind: "text",
        placeholder: "COMMAND",
        summary: "Runs before each start of that command",
      },
      "after-stop": {
        kind: "text",
        placeholder: "COMMAND",
        summary: "Runs after that command has exited",
      },
      "virtual-ip": {
        kind: "text",
        placeholder: "ADDRESS",
        summary: "Address of the leader, such as 10.0.0.9/24 on eth0",
      },
      "failover-time": {
        kind: "text",
        placeholder: "DURATION",
        summary: "Time until a lost host is replaced; at least 2s",
      },
      "worker-command": {
        kind: "text",
        placeholder: "COMMAND",
        summary: "Command that runs on each worker",
      },
      "worker": {
        kind: "list",
        placeholder: "HOST",
        summary: "Host of a worker, instead of those of the masters; can be repeated",
      },
      "storage-dir": {
        kind: "text",
        placeholder: "URL",
        values: "directory",
        summary: "Storage of the state (default for several hosts: zookeeper:)",
      },
      "zookeeper": {
        kind: "text",
        placeholder: "HOST:PORT,...",
        summary: "Uses existing ZooKeeper servers; needs -z",
      },
      "zookeeper-port": {
        kind: "text",
        placeholder: "PORT",
        summary: "Client port of the cluster's own servers (default: 2181)",
      },
      "skip-checks": { kind: "flag", summary: "Does not contact the hosts" },
      "dry-run": { kind: "flag", summary: "Only prints the files" },
      ...COMMON,
    },
    examples: [
      ["init", "Configure a cluster on this host"],
      ["init host1 host2 host3 --command /opt/app/master --ready 7000", "Configure three hosts"],
    ],
    load: async () => (await import("./commands/init/init.ts")).init,
  },
  "start-cluster": {
    summary: "Starts the masters and workers on all hosts",
    scriptUsage: "start-cluster.sh [--wait[=seconds]] [-D key=value]... [-z cluster-id]",
    notes: [
      "Running daemons are not changed, so a second call restarts those that have died. -D and -z apply to all",
      "daemons. With masterd.cluster.managed, it first installs masterd on new hosts and starts ZooKeeper.",
      "",
      ...HOST_NOTES,
    ],
    options: {
      "wait": {
        kind: "text",
        placeholder: "SECONDS",
        impliedValue: "60",
        summary: "Waits until the cluster is healthy (default: 60 s); exits with 75 if it is not",
      },
      ...COMMON,
    },
    examples: [["start-cluster --wait", "Start the cluster and wait for a leader"]],
    load: async () => (await import("./commands/cluster_control/cluster_control.ts")).startCluster,
  },
  "stop-cluster": {
    summary: "Stops the workers, then the standbys, then the leader",
    scriptUsage: "stop-cluster.sh",
    notes: [
      "With masterd.cluster.managed, it then stops ZooKeeper, unless others use it.",
      "",
      ...HOST_NOTES,
    ],
    options: COMMON,
    examples: [["stop-cluster", "Stop the daemons on all hosts"]],
    load: async () => (await import("./commands/cluster_control/cluster_control.ts")).stopCluster,
  },
  "start-zookeeper-quorum": {
    summary: "Starts the ZooKeeper servers of conf/zoo.cfg on their hosts",
    scriptUsage: "start-zookeeper-quorum.sh",
    notes: HOST_NOTES,
    options: COMMON,
    examples: [["start-zookeeper-quorum", "Start the servers and wait for a quorum"]],
    load: async () =>
      (await import("./commands/cluster_control/cluster_control.ts")).startZooKeeperQuorum,
  },
  "stop-zookeeper-quorum": {
    summary: "Stops the ZooKeeper servers of conf/zoo.cfg on their hosts",
    scriptUsage: "stop-zookeeper-quorum.sh",
    notes: HOST_NOTES,
    options: COMMON,
    examples: [["stop-zookeeper-quorum", "Stop all servers"]],
    load: async () =>
      (await import("./commands/cluster_control/cluster_control.ts")).stopZooKeeperQuorum,
  },
  "rolling-restart": {
    summary: "Restarts all daemons, one at a time; leadership moves once",
    scriptUsage: "rolling-restart.sh [--zookeeper] [--force] [-D key=value]... [-z cluster-id]",
    notes: [
      "Restarts the standbys, then the leader after a switchover, then the workers. Each daemon must recover within",
      "MASTERD_RESTART_TIMEOUT seconds (60, plus the stop and ready timeouts of the command).",
      "Stops at the first failure. Repeat -D and -z of start-cluster.",
      "",
      ...HOST_NOTES,
    ],
    options: {
      "zookeeper": { kind: "flag", summary: "Restarts the ZooKeeper servers first" },
      "force": {
        kind: "flag",
        summary:
          "Restarts an unhealthy cluster, without its unreachable daemons; may lose unsaved files",
      },
      ...COMMON,
    },
    examples: [["rolling-restart", "Apply a changed configuration after a deployment"]],
    load: async () =>
      (await import("./commands/rolling_restart/rolling_restart.ts")).rollingRestart,
  },
};
