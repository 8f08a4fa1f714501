import type { Declaration } from "../../command.ts";
import { COMMON, HELP, text } from "../../common_options.ts";
import { HOST_ACCESS } from "../../permissions.ts";

export const RUN: Declaration = {
  name: "run",
  task: "daemons",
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
    "zookeeper": text(
      "HOST:PORT,...",
      "ZooKeeper servers (default: high-availability.zookeeper.quorum)",
    ),
    "zookeeper-port": text("PORT", "Port on the loopback addresses (default: a free one)"),
    "session-file": text(
      "FILE",
      "File for `masterd release` (default: a new one in the directory for temporary files)",
      "file",
    ),
    "config-dir": COMMON["config-dir"]!,
    "property": COMMON["property"]!,
    ...HELP,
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
  permissions: HOST_ACCESS,
  usesLibc: true,
  load: async () => (await import("./run.ts")).run,
};
