import type { EnvironmentVariable } from "../../../src/config/environment.ts";

/** The general meaning of the exit codes. The help of each command has the details. */
export const EXIT_CODES: readonly (readonly [code: number, meaning: string])[] = [
  [0, "Success."],
  [1, "The request failed or was rejected, a problem was found, or a daemon could not start."],
  [2, "Internal error."],
  [64, "Invalid command line."],
  [65, "A session file is invalid or writable by other users, or data is corrupt."],
  [69, "ZooKeeper, the storage or the leader cannot be reached."],
  [70, "An invariant is violated: a bug in masterd. The command is killed, as after a crash."],
  [71, "Processes of a command cannot be killed."],
  [74, "The storage is full, read-only or failed."],
  [75, "Temporary failure, for example a timeout or no leader. Check the result and try again."],
  [77, "A missing or invalid token, an unreadable key of ZooKeeper, or the wrong user."],
  [78, "Invalid configuration. Each error is reported with file and line."],
  [124, "A host did not respond in time."],
  [127, "A program is missing, for example masterd on another host."],
  [130, "Interrupted by SIGINT (Ctrl-C)."],
  [143, "Terminated by SIGTERM."],
  [255, "SSH failed."],
];

const AMAZON = "Used if the corresponding s3 key is not configured.";
const SCRIPTS = "Set by the scripts in bin for the daemons that they start.";
const FLINK_JVM =
  "With Flink: searched for the temporary directory and the ZooKeeper principal of its JVMs.";
const SYSTEMD = "Set by systemd for notifications from the daemon.";

/** The environment variables that masterd reads. */
export const ENVIRONMENT: Readonly<Record<EnvironmentVariable, string>> = {
  MASTERD_HOME:
    "Installation directory, where relative paths start (default: the parent directory of conf).",
  MASTERD_CONF_DIR: "Configuration directory.",
  MASTERD_BIN: "The binary that the scripts run (default: masterd in the installation directory).",
  MASTERD_SSH_PARALLEL: "Number of hosts that are called at the same time (default: 16).",
  MASTERD_SSH_TIMEOUT: "Seconds for one call of a host (default: 600).",
  MASTERD_SKIP_FENCE_CHECK:
    "If set, check-config and install-units do not check the fence devices, and check-config only warns of OCF resources.",
  MASTERD_RESTART_TIMEOUT: "Seconds for each daemon to recover in a rolling restart (default: 60).",
  MASTERD_START_TIMEOUT: "Seconds until a started daemon must be ready (default: 30).",
  MASTERD_STOP_TIMEOUT:
    "Seconds between SIGTERM and SIGKILL when a daemon is stopped (default: 40, plus the command's stop timeout).",
  MASTERD_LOCK_TIMEOUT:
    "Seconds to wait for another start or stop on the same host (default: 60, plus the command's stop timeout).",
  MASTERD_RELEASE_TIMEOUT: "Seconds for closing the session of a dead master (default: 15).",
  FLINK_IDENT_STRING: "Part of the names of PID and log files (default: the user).",
  FLINK_ENV_JAVA_OPTS: FLINK_JVM,
  FLINK_ENV_JAVA_OPTS_JM: FLINK_JVM,
  FLINK_ENV_JAVA_OPTS_TM: FLINK_JVM,
  JVM_ARGS: FLINK_JVM,
  JAVA_TOOL_OPTIONS: FLINK_JVM,
  JDK_JAVA_OPTIONS: FLINK_JVM,
  FLINK_TM_COMPUTE_NUMA: "With Flink: overrides taskmanager.compute.numa.",
  JAVA_HOME: "The Java of Apache ZooKeeper (default, and if it is missing: java on PATH).",
  JVMFLAGS: "Java options for Apache ZooKeeper, separated by blanks.",
  ZK_HEAP: "Heap of Apache ZooKeeper in megabytes (default: 256).",
  MASTERD_DAEMON_HOST: SCRIPTS,
  MASTERD_DAEMON_INSTANCE: SCRIPTS,
  MASTERD_DAEMON_OF_CLUSTER: SCRIPTS,
  MASTERD_ADD_HOST_OF_ALL: "Set by add-host --all for the other services.",
  MASTERD_DAEMON_VERSION: SCRIPTS,
  MASTERD_LOG_FILE: SCRIPTS,
  MASTERD_READY_FILE: SCRIPTS,
  MASTERD_SESSION_FILE: SCRIPTS,
  MASTERD_UNIT: "Set by the systemd units to their name.",
  MASTERD_UNIT_HOST: "Set by the units of install-units to the host for which they were written.",
  USER: "Under a user unit, the user who needs lingering.",
  NOTIFY_SOCKET: SYSTEMD,
  WATCHDOG_USEC: SYSTEMD,
  WATCHDOG_PID: SYSTEMD,
  MANAGERPID: SYSTEMD,
  SERVICE_RESULT:
    "Set by systemd for ExecStopPost=. After a crash, masterd release waits only briefly.",
  CREDENTIALS_DIRECTORY:
    "Set by systemd. A file in it that is named like a key for a secret sets that key.",
  FLINK_CONF_DIR: "Configuration directory if MASTERD_CONF_DIR is not set.",
  FLINK_PID_DIR: "Overrides env.pid.dir.",
  FLINK_LOG_DIR: "Overrides env.log.dir.",
  FLINK_SSH_OPTS: "Overrides env.ssh.opts.",
  MAX_LOG_FILE_NUMBER: "Overrides env.log.max.",
  ROOT_LOG_LEVEL: "Overrides env.log.level.",
  HIGH_AVAILABILITY: "Overrides high-availability.",
  CONTAINER_ID: "Set by YARN. Cluster ID if none is configured.",
  AWS_ACCESS_KEY_ID: AMAZON,
  AWS_SECRET_ACCESS_KEY: AMAZON,
  AWS_SESSION_TOKEN: AMAZON,
  AWS_PROFILE: AMAZON,
  AWS_SHARED_CREDENTIALS_FILE: AMAZON,
  AWS_REGION: AMAZON,
  AWS_DEFAULT_REGION: AMAZON,
  AWS_ENDPOINT_URL_S3: AMAZON,
  AWS_ENDPOINT_URL: AMAZON,
  HADOOP_CONF_DIR: "Directory of hdfs-site.xml if masterd.storage.hdfs.conf-dir is not set.",
  HADOOP_USER_NAME: "HDFS user name if masterd.storage.hdfs.user is not set.",
  ZOOKEEPER_HOME:
    "Directory of an Apache ZooKeeper to use instead of the shipped one. If set, masterd.zookeeper.server: auto selects apache for a new server.",
  HOME: "Home directory, used in error messages about paths.",
  NO_COLOR: "If set and not empty, disables colors.",
  TERM: "The value dumb disables colors.",
};

export const FILES: readonly (readonly [path: string, meaning: string])[] = [
  ["conf/flink-conf.yaml", "Configuration. If it does not exist, conf/config.yaml is read."],
  ["conf/masters", "Masters, one per line: host:web-ui-port."],
  ["conf/workers", "Workers, one host per line."],
  ["conf/witnesses", "Hosts that run only a ZooKeeper server, one per line. Optional."],
  [
    "conf/zoo.cfg",
    "Configuration of the ZooKeeper servers that bin/start-zookeeper-quorum.sh starts.",
  ],
  ["run", "PID files and session files."],
  ["log", "Logs of the daemons and output of their commands."],
];
