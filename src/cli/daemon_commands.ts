import type { Command } from "./command.ts";
import { COMMON, JSON_OUTPUT } from "./common_options.ts";

/** The daemons, and the command that closes the ZooKeeper session of a dead one. */
export const DAEMON_COMMANDS: Readonly<Record<string, Command>> = {
  "jobmanager": {
    summary: "Runs a master",
    options: {
      "host": {
        kind: "text",
        short: "h",
        placeholder: "HOST",
        summary: "Name of this master in conf/masters (default: the first entry for this host)",
      },
      "webui-port": {
        kind: "text",
        short: "r",
        placeholder: "PORT",
        summary: "Web UI port (default: the first free port in conf/masters)",
      },
      ...COMMON,
    },
    examples: [
      [
        "jobmanager --host master1 --webui-port 8081",
        "Run the master master1:8081 in the foreground",
      ],
      ["jobmanager -D env.log.level=DEBUG", "Override a configuration key"],
    ],
    load: async () => (await import("./commands/jobmanager/jobmanager.ts")).jobmanager,
  },
  "taskmanager": {
    summary: "Runs a worker",
    options: COMMON,
    examples: [
      ["taskmanager", "Run a worker in the foreground"],
    ],
    load: async () => (await import("./commands/taskmanager/taskmanager.ts")).taskmanager,
  },
  "forward": {
    summary: "Forwards a local port to the program of the current leader",
    notes: [
      "Connects each TCP client to the service address that the leader publishes (masterd.jobmanager.address).",
      "When the leader changes, open connections are closed, and new ones wait for the next leader for up to",
      "masterd.forward.hold-timeout. Workers do the same with masterd.taskmanager.forward.",
      "",
      "Exit codes:",
      "   0  stopped by SIGTERM or SIGINT",
      "   1  cannot start, for example because the port is in use",
      "  64  invalid command line",
      "  78  invalid configuration",
    ],
    options: {
      "listen": {
        kind: "text",
        placeholder: "[IP:]PORT",
        summary: "Address for clients (default IP: 127.0.0.1)",
      },
      ...COMMON,
    },
    examples: [
      [
        "forward --listen 127.0.0.1:7001",
        "Let programs on this host reach the leader at port 7001",
      ],
    ],
    load: async () => (await import("./commands/forward/forward.ts")).forward,
  },
  "run": {
    summary: "Runs a program that uses ZooKeeper, and closes its sessions when it dies",
    notes: [
      "For programs that elect their own leader in ZooKeeper, such as Flink and Kafka. If the program dies, another",
      "one takes over immediately instead of after the session timeout. The program connects to ZooKeeper through",
      "masterd: to the addresses in {zookeeper}, which is replaced in its arguments, or in the environment variable",
      "MASTERD_ZOOKEEPER. There is one loopback address per server: 127.0.0.1, 127.0.0.2 and so on.",
      "",
      "With masterd.zookeeper.tls.enabled, masterd adds TLS to these connections. With --zookeeper, the settings for",
      "TLS and SASL are read only if --config-dir or -D is given.",
      "",
      "The program runs in the foreground and receives the signals for masterd. When it exits, the remaining",
      "processes that it started are killed.",
      "",
      "The exit code is that of the program (128 + N after signal N), or:",
      "   1  cannot start, for example because the port is in use",
      "  64  invalid command line",
      "  78  invalid configuration",
      " 127  the program does not exist or is not executable",
    ],
    options: {
      "zookeeper": {
        kind: "text",
        placeholder: "HOST:PORT,...",
        summary: "ZooKeeper servers (default: high-availability.zookeeper.quorum)",
      },
      "zookeeper-port": {
        kind: "text",
        placeholder: "PORT",
        summary: "Port on the loopback addresses (default: a free one)",
      },
      "session-file": {
        kind: "text",
        placeholder: "FILE",
        values: "file",
        summary:
          "File for `masterd release` (default: a new one in the directory for temporary files)",
      },
      "config-dir": COMMON["config-dir"]!,
      "property": COMMON["property"]!,
      "help": COMMON["help"]!,
      "": {
        kind: "rest",
        placeholder: "PROGRAM...",
        summary: "The program and its arguments",
      },
    },
    examples: [
      [
        "run --zookeeper zk1,zk2 -- kafka-server-start.sh my.properties --override zookeeper.connect={zookeeper}",
        "Run a Kafka broker",
      ],
      [
        "run --zookeeper zk1,zk2 --zookeeper-port 2281 -- bin/jobmanager.sh start-foreground",
        "Run a Flink JobManager whose configuration contains the addresses 127.0.0.1:2281,127.0.0.2:2281",
      ],
    ],
    load: async () => (await import("./commands/run/run.ts")).run,
  },
  "zookeeper": {
    summary: "Runs the embedded ZooKeeper server with conf/zoo.cfg",
    notes: [
      "For development, tests and clusters on one host: a single server without replication. If zoo.cfg",
      "contains several servers, use Apache ZooKeeper; bin/zookeeper.sh starts it.",
      "",
      "Exit codes:",
      "   0  stopped by SIGTERM or SIGINT",
      "   1  cannot start: the port or the data directory is in use",
      "  65  the data is corrupt; acknowledged writes may be lost",
      "  74  writing data failed",
      "  78  invalid configuration, or the data directory belongs to another server",
    ],
    options: {
      "peer-id": {
        kind: "text",
        placeholder: "N",
        summary: "Server ID: the N of server.N (default: that of the only server, or 0)",
      },
      ...COMMON,
    },
    examples: [
      ["zookeeper", "Run the server in the foreground"],
    ],
    load: async () => (await import("./commands/zookeeper/zookeeper.ts")).zookeeper,
  },
  "release": {
    summary: "Closes the ZooKeeper session of a dead daemon for immediate failover",
    notes: [
      "Uses only the session file, not the configuration. Kills remaining processes of the daemon's command",
      "first, and runs its after-stop hook. It is safe to run this command late or repeatedly.",
      "",
      "Exit codes:",
      "   0  the session is closed, or there is no session file",
      "  65  not a session file, or other users can write to it",
      "  69  ZooKeeper cannot be reached",
      "  71  the daemon's command may be alive, its after-stop hook fails, or its virtual IP address remains",
      "  75  the daemon is running; nothing was changed",
    ],
    options: {
      "session-file": {
        kind: "text",
        placeholder: "FILE",
        values: "file",
        summary: "Session file of the daemon (MASTERD_SESSION_FILE)",
      },
      "workload": {
        kind: "text",
        placeholder: "ID",
        summary: "First kill the processes of the command with this MASTERD_WORKLOAD_ID",
      },
      ...JSON_OUTPUT,
      "help": COMMON["help"]!,
    },
    examples: [
      [
        "release --session-file run/masterd-jobmanager-8081.session",
        "Start the failover immediately after a master was killed",
      ],
    ],
    load: async () => (await import("./commands/release/release.ts")).release,
  },
  "guard": {
    summary: "Runs a command for a daemon and kills it when the daemon dies",
    isInternal: true,
    options: {
      "session-file": {
        kind: "text",
        placeholder: "FILE",
        values: "file",
        summary: "Session to close after the daemon died",
      },
      "sasl": { kind: "flag", summary: "Keeps the permission to use Kerberos for that session" },
      "drop-net-admin": {
        kind: "flag",
        summary: "Runs the command without the capability to change addresses",
      },
      "user": { kind: "text", placeholder: "JSON", summary: "Runs the command as this user" },
      "unset": {
        kind: "list",
        placeholder: "NAME",
        summary: "Runs the command without this variable",
      },
      "help": COMMON["help"]!,
    },
    examples: [
      ["guard", "Read requests from standard input; started by masterd only"],
    ],
    load: async () => (await import("./commands/guard/guard.ts")).guard,
  },
};
