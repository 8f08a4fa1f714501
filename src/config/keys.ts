import { ACCESS_KEYS } from "./sections/access.ts";
import { parseAuthorizations } from "./values/authorization.ts";
import { COMMAND_KEYS } from "./sections/leader_command.ts";
import { parsePositiveDuration } from "./values/duration.ts";
import { parseHighAvailabilityMode } from "./values/high_availability.ts";
import { parseHost } from "./values/host_port.ts";
import { HTTP_KEYS } from "./sections/http.ts";
import { KERBEROS_KEYS } from "./sections/kerberos.ts";
import { defaulted, optional, type ParseContext } from "./key.ts";
import { warnOfListenAddress } from "./values/listen_address.ts";
import { parseLogLevel } from "./values/log_level.ts";
import { parseBoolean, parseChoice, parseInteger, parsePath } from "./values/plain_values.ts";
import { parseFixedPort, parsePortRange } from "./values/port_range.ts";
import { parseQuorum } from "./values/quorum.ts";
import { checkSshOptions, parseSshOptions } from "./values/ssh_option_syntax.ts";
import { SERVICE_KEYS } from "./sections/service.ts";
import { STATE_KEYS } from "./sections/storage.ts";
import { parseStorageUrl } from "./values/storage_url.ts";
import { parseZnodePath } from "./values/znode_path.ts";
import { ZOOKEEPER_SECURITY_KEYS } from "./sections/zookeeper_security_keys.ts";

const listenHost = (text: string) => parseHost(text.trim());

/** Parses a host to which other hosts connect. */
function reachableHost(text: string, context: ParseContext): string {
  const host = parseHost(text.trim());
  warnOfListenAddress([{ host }], context);
  return host;
}

/** All configuration keys of masterd. */
export const KEYS = {
  highAvailability: defaulted({
    name: "high-availability",
    otherNames: ["high-availability.type"],
    oldNames: ["recovery.mode"],
    environment: "HIGH_AVAILABILITY",
    default: "NONE",
    description:
      "High availability mode: NONE, ZOOKEEPER, or the path or URL of a module that elects the leader.",
    parse: (text, context) => parseHighAvailabilityMode(text, context),
  }),
  clusterId: defaulted({
    name: "high-availability.cluster-id",
    oldNames: [
      "high-availability.zookeeper.path.namespace",
      "recovery.zookeeper.path.namespace",
    ],
    default: "/default",
    description:
      "Cluster ID. Separates clusters that share a ZooKeeper ensemble and a storage directory.",
    parse: parseZnodePath,
  }),
  storageDir: optional({
    name: "high-availability.storageDir",
    oldNames: ["high-availability.zookeeper.storageDir", "recovery.zookeeper.storageDir"],
    description:
      "Storage of the state that a new leader recovers: a path, an hdfs:// or s3:// URL, or zookeeper: for small state without a shared disk.",
    parse: parseStorageUrl,
    show: ({ url }) => url,
  }),
  jobmanagerPort: defaulted({
    name: "high-availability.jobmanager.port",
    oldNames: ["recovery.jobmanager.port"],
    default: "0",
    description:
      "Ports and port ranges for connections from workers. A master uses the first free port; 0 means any free port.",
    parse: parsePortRange,
  }),
  quorum: optional({
    name: "high-availability.zookeeper.quorum",
    oldNames: ["recovery.zookeeper.quorum"],
    description: "Addresses of the ZooKeeper servers: host:port, separated by commas.",
    parse: (text, context) => {
      const quorum = parseQuorum(text);
      warnOfListenAddress(quorum.servers, context);
      return quorum;
    },
    show: ({ connectString }) => connectString,
  }),
  root: defaulted({
    name: "high-availability.zookeeper.path.root",
    oldNames: ["recovery.zookeeper.path.root"],
    default: "/flink",
    description: "Parent znode of all clusters.",
    parse: parseZnodePath,
  }),
  sessionTimeout: defaulted({
    name: "high-availability.zookeeper.client.session-timeout",
    oldNames: ["recovery.zookeeper.client.session-timeout"],
    default: "60 s",
    description: "ZooKeeper session timeout. The server can set a shorter one.",
    parse: parsePositiveDuration,
  }),
  connectionTimeout: defaulted({
    name: "high-availability.zookeeper.client.connection-timeout",
    oldNames: ["recovery.zookeeper.client.connection-timeout"],
    default: "15 s",
    description: "Timeout for connecting to a ZooKeeper server before the next server is tried.",
    parse: parsePositiveDuration,
  }),
  acl: defaulted({
    name: "high-availability.zookeeper.client.acl",
    default: "open",
    description:
      "Access to the znodes of the cluster: open (everyone) or creator (only the identity that created them).",
    parse: (text) => parseChoice(text, { open: "open" as const, creator: "creator" as const }),
  }),
  authorization: optional({
    name: "high-availability.zookeeper.client.authorization",
    description: "ZooKeeper credentials: scheme:credential, separated by commas.",
    isSensitive: true,
    isMap: true,
    parse: parseAuthorizations,
  }),
  tolerateSuspendedConnections: defaulted({
    name: "high-availability.zookeeper.client.tolerate-suspended-connections",
    default: "true",
    description:
      "Whether a leader that is disconnected from ZooKeeper keeps leadership until its lease expires. If false, it loses leadership immediately, as in Flink.",
    parse: parseBoolean,
  }),
  failsafe: defaulted({
    name: "masterd.failsafe",
    default: "false",
    description:
      "Whether the leader continues without ZooKeeper while all other masters promise not to take over.",
    parse: parseBoolean,
  }),
  rpcAddress: defaulted({
    name: "jobmanager.rpc.address",
    default: "localhost",
    description: "Host of the master if high-availability is NONE.",
    parse: reachableHost,
  }),
  rpcPort: defaulted({
    name: "jobmanager.rpc.port",
    default: "6123",
    description: "Port of the master for connections from workers if high-availability is NONE.",
    parse: parseFixedPort,
  }),
  bindHost: optional({
    name: "jobmanager.bind-host",
    description:
      "Address on which a master accepts connections from workers. Default: all addresses.",
    parse: listenHost,
  }),
  restPort: defaulted({
    name: "rest.port",
    oldNames: ["web.port", "jobmanager.web.port"],
    default: "8081",
    description:
      "Web UI port of masters without a port in conf/masters. The first free port of a range is used. " +
      "If it is set with `-D`, it takes precedence over conf/masters.",
    parse: parsePortRange,
  }),
  restBindPort: optional({
    name: "rest.bind-port",
    description:
      "Ports and port ranges for the web UI. Takes precedence over conf/masters and rest.port.",
    parse: parsePortRange,
  }),
  restAddress: optional({
    name: "rest.address",
    description: "Published host name of the web UI. Default: the host of the master.",
    parse: reachableHost,
  }),
  restBindAddress: optional({
    name: "rest.bind-address",
    oldNames: ["web.address", "jobmanager.web.address"],
    description: "Address on which the web UI accepts connections. Default: all addresses.",
    parse: listenHost,
  }),
  taskmanagerHost: optional({
    name: "taskmanager.host",
    description: "Host name under which a worker registers. Default: the host name of the machine.",
    parse: reachableHost,
  }),
  registrationTimeout: optional({
    name: "taskmanager.registration.timeout",
    oldNames: ["taskmanager.maxRegistrationDuration"],
    description: "Time without a registered leader after which a worker exits. Default: no limit.",
    parse: parsePositiveDuration,
  }),
  heartbeatInterval: defaulted({
    name: "heartbeat.interval",
    default: "10 s",
    description: "Interval between heartbeats of a worker.",
    parse: parsePositiveDuration,
  }),
  heartbeatTimeout: defaulted({
    name: "heartbeat.timeout",
    default: "50 s",
    description: "Time without a heartbeat after which the leader removes a worker.",
    parse: parsePositiveDuration,
  }),
  registrationInitialTimeout: optional({
    name: "cluster.registration.initial-timeout",
    description:
      "Timeout of a worker's first registration request. Default: 10 s, but not more than the maximum timeout.",
    parse: parsePositiveDuration,
  }),
  registrationMaxTimeout: defaulted({
    name: "cluster.registration.max-timeout",
    default: "30 s",
    description:
      "Maximum timeout of a registration request. The timeout doubles with each request.",
    parse: parsePositiveDuration,
  }),
  registrationErrorDelay: defaulted({
    name: "cluster.registration.error-delay",
    default: "10 s",
    description: "Delay before a worker retries a failed registration.",
    parse: parsePositiveDuration,
  }),
  registrationRefusedDelay: defaulted({
    name: "cluster.registration.refused-registration-delay",
    default: "30 s",
    description: "Delay before a worker retries a registration that the leader rejected.",
    parse: parsePositiveDuration,
  }),
  shutdownTimeout: defaulted({
    name: "cluster.services.shutdown-timeout",
    default: "30 s",
    description:
      "Graceful shutdown timeout. Unless it is set, the stop timeout of the command is added.",
    parse: parsePositiveDuration,
  }),
  pidDir: defaulted({
    name: "env.pid.dir",
    environment: "FLINK_PID_DIR",
    default: "run",
    description: "Directory for PID files. A relative path starts at the installation directory.",
    parse: parsePath,
  }),
  logDir: defaulted({
    name: "env.log.dir",
    environment: "FLINK_LOG_DIR",
    default: "log",
    description: "Directory for log files. A relative path starts at the installation directory.",
    parse: parsePath,
  }),
  logMax: defaulted({
    name: "env.log.max",
    environment: "MAX_LOG_FILE_NUMBER",
    default: "10",
    description: "Number of old log files to keep.",
    parse: (text) => parseInteger(text, { min: 0, max: 10_000 }),
  }),
  logLevel: defaulted({
    name: "env.log.level",
    environment: "ROOT_LOG_LEVEL",
    default: "INFO",
    description:
      "Lowest severity to log: DEBUG, INFO, WARN, ERROR, or OFF for none. TRACE and ALL mean DEBUG, FATAL means ERROR.",
    parse: parseLogLevel,
  }),
  sshOpts: defaulted({
    name: "env.ssh.opts",
    environment: "FLINK_SSH_OPTS",
    default: "",
    description: "Options for ssh connections to other hosts, quoted as in a shell.",
    parse: parseSshOptions,
    parseItems: checkSshOptions,
  }),
  ...ACCESS_KEYS,
  ...ZOOKEEPER_SECURITY_KEYS,
  ...COMMAND_KEYS,
  ...KERBEROS_KEYS,
  ...HTTP_KEYS,
  ...SERVICE_KEYS,
  ...STATE_KEYS,
} as const;
