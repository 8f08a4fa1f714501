import { parseDuration, parsePositiveDuration } from "./duration.ts";
import { parseEntryNames } from "./entry_list.ts";
import { formatHostPort, parseHostPorts } from "./host_port.ts";
import { defaulted, optional } from "./key.ts";
import { warnOfListenAddress } from "./listen_address.ts";
import { parseMemorySize } from "./memory_size.ts";
import { parseBoolean, parseInteger, parsePath, parseSecret, parseText } from "./plain_values.ts";
import { parseEndpoint } from "./s3_endpoint.ts";
import { parseSavedPaths } from "./saved_files.ts";

/** The names of an S3 setting in Flink's Hadoop plug-in, which accepts `s3a.*` and `fs.s3a.*`. */
const hadoopNames = (...names: readonly string[]) =>
  ["s3a.", "fs.s3a."].flatMap((prefix) => names.map((name) => prefix + name));

/** The settings of the state and its storage. */
export const STATE_KEYS = {
  storageTimeout: defaulted({
    name: "masterd.storage.timeout",
    default: "30 s",
    description: "Time without progress after which a storage operation fails.",
    parse: parsePositiveDuration,
  }),
  zookeeperMaxSize: defaulted({
    name: "masterd.storage.zookeeper.max-size",
    default: "32 mb",
    description:
      "Maximum size of all state in the storage zookeeper:, including old versions. Every ZooKeeper server keeps it in memory.",
    parse: (text) => parseMemorySize(text, { minBytes: 1024 * 1024 }),
  }),
  s3Endpoint: optional({
    name: "s3.endpoint",
    foreignNames: hadoopNames("endpoint"),
    fallbacks: ["AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"],
    description: "URL of the S3 server. Default: the Amazon S3 server of the region.",
    parse: parseEndpoint,
  }),
  s3Region: optional({
    name: "s3.endpoint.region",
    otherNames: ["s3.region"],
    foreignNames: hadoopNames("endpoint.region", "region"),
    fallbacks: ["AWS_REGION", "AWS_DEFAULT_REGION"],
    description: "Region of the S3 bucket.",
    parse: parseText,
  }),
  s3AccessKey: optional({
    name: "s3.access-key",
    otherNames: ["s3.access.key"],
    foreignNames: hadoopNames("access-key", "access.key"),
    fallbacks: ["AWS_ACCESS_KEY_ID"],
    description: "S3 access key ID.",
    isSensitive: true,
    parse: parseSecret,
  }),
  s3SecretKey: optional({
    name: "s3.secret-key",
    otherNames: ["s3.secret.key"],
    foreignNames: hadoopNames("secret-key", "secret.key"),
    fallbacks: ["AWS_SECRET_ACCESS_KEY"],
    description: "S3 secret access key.",
    isSensitive: true,
    parse: parseSecret,
  }),
  s3SessionToken: optional({
    name: "s3.session-token",
    otherNames: ["s3.session.token"],
    foreignNames: hadoopNames("session-token", "session.token"),
    fallbacks: ["AWS_SESSION_TOKEN"],
    description: "S3 session token for temporary credentials.",
    isSensitive: true,
    parse: parseSecret,
  }),
  s3PathStyle: defaulted({
    name: "s3.path.style.access",
    otherNames: ["s3.path-style-access"],
    foreignNames: hadoopNames("path.style.access", "path-style-access"),
    default: "false",
    description:
      "Whether URLs contain the bucket in the path instead of the host name. Most S3 servers other than Amazon S3 need this.",
    parse: parseBoolean,
  }),
  hdfsNameNodes: optional({
    name: "masterd.storage.hdfs.namenodes",
    description: "HTTP addresses of the HDFS NameNodes: host:port, separated by commas.",
    parse: (text, context) => {
      const nodes = parseHostPorts(text, { suggestedPort: 9870 });
      warnOfListenAddress(nodes, context);
      return nodes;
    },
    show: (nodes) => nodes.map(formatHostPort).join(","),
  }),
  hdfsConfDir: optional({
    name: "masterd.storage.hdfs.conf-dir",
    fallbacks: ["HADOOP_CONF_DIR"],
    description:
      "Directory with core-site.xml and hdfs-site.xml, which contain the addresses of the NameNodes.",
    parse: parsePath,
  }),
  hadoopConfDir: optional({
    name: "env.hadoop.conf.dir",
    oldNames: ["fs.hdfs.hadoopconf"],
    description:
      "Hadoop configuration directory, shared with Flink. masterd.storage.hdfs.conf-dir and HADOOP_CONF_DIR take precedence.",
    parse: parsePath,
  }),
  hdfsUser: optional({
    name: "masterd.storage.hdfs.user",
    fallbacks: ["HADOOP_USER_NAME"],
    description: "HDFS user name. Default: the user who runs masterd.",
    parse: parseText,
  }),
  hdfsDelegationTokenFile: optional({
    name: "masterd.storage.hdfs.delegation-token-file",
    description: "File with an HDFS delegation token.",
    isSecretFile: true,
    parse: parsePath,
  }),
  stateHistory: defaulted({
    name: "masterd.state.history",
    default: "3",
    description: "Number of versions to keep of each state entry, including the newest.",
    parse: (text) => parseInteger(text, { min: 1, max: 1000 }),
  }),
  stateRequired: defaulted({
    name: "masterd.state.required",
    default: "",
    description:
      "State entries that must be intact before a new leader starts its command, separated by commas.",
    parse: parseEntryNames,
  }),
  stateMaxSize: defaulted({
    name: "masterd.state.max-size",
    default: "256 mb",
    description: "Maximum size of a state entry. The storage zookeeper: allows at most 4 mb.",
    parse: (text) => parseMemorySize(text, { minBytes: 1 }),
  }),
  stateCollectGrace: defaulted({
    name: "masterd.state.collect-grace",
    default: "1 h",
    description:
      "Minimum age of unreferenced data in the storage before the leader deletes it. With the storage zookeeper:, the default is 0.",
    parse: (text) => parseDuration(text),
  }),
  stateRecoverTimeout: defaulted({
    name: "masterd.state.recover-timeout",
    default: "10 s",
    description: "Timeout for checking the state before a new leader starts its command.",
    parse: parsePositiveDuration,
  }),
  files: optional({
    name: "masterd.jobmanager.files",
    description:
      "Files and directories that follow the leader, separated by commas: restored before its command starts, and saved when they change.",
    parse: parseSavedPaths,
    show: (paths) => [...paths.values()].join(", "),
  }),
  filesInterval: defaulted({
    name: "masterd.jobmanager.files-interval",
    default: "1 s",
    description: "Interval between checks of masterd.jobmanager.files for changes.",
    parse: parsePositiveDuration,
  }),
} as const;
