import { invalidValue } from "../config_error.ts";
import { parseDuration, parsePositiveDuration } from "../values/duration.ts";
import { parseEntryNames } from "../values/entry_list.ts";
import { formatHostPort, parseHostPorts } from "../values/host_port.ts";
import { defaulted, optional } from "../key.ts";
import { warnOfListenAddress } from "../values/listen_address.ts";
import { parseMemorySize } from "../values/memory_size.ts";
import { parseInteger, parsePath, parseText } from "../values/plain_values.ts";
import { S3_KEYS } from "./s3.ts";
import { parseSavedPaths } from "../values/saved_files.ts";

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
  storageCaFile: optional({
    name: "masterd.storage.tls.ca-file",
    description:
      "PEM file with the CAs or self-signed certificates of the S3 or HDFS servers. Default: the CAs of the host.",
    parse: parsePath,
  }),
  storageCertFile: optional({
    name: "masterd.storage.tls.cert-file",
    description: "PEM file with a client certificate for the S3 or HDFS servers.",
    parse: parsePath,
  }),
  storageKeyFile: optional({
    name: "masterd.storage.tls.key-file",
    description: "PEM file with the key of masterd.storage.tls.cert-file.",
    isSecretFile: true,
    parse: parsePath,
  }),
  ...S3_KEYS,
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
  hdfsGatewayPath: optional({
    name: "masterd.storage.hdfs.gateway-path",
    description: "Path before /webhdfs/v1 in the URLs of a gateway such as Apache Knox.",
    parse: parseGatewayPath,
  }),
  hdfsPasswordFile: optional({
    name: "masterd.storage.hdfs.password-file",
    description: "File with the password of masterd.storage.hdfs.user at the gateway.",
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

function parseGatewayPath(text: string): string {
  const path = text.trim().replace(/(?:\/webhdfs(?:\/v1)?)?\/?$/, "");
  if (/^(?:\/[\w.~-]+)*$/.test(path)) return path;
  throw invalidValue(
    text,
    `${JSON.stringify(text)} is not a path; write for example /gateway/default`,
  );
}
