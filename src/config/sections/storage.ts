import type { KerberosLogin } from "../../auth/kerberos/login.ts";
import type { TlsFiles } from "../../net/tls/files.ts";
import type { HdfsOptions, StorageOptions } from "../../state/storage/options.ts";
import { invalidText } from "../../base/config_error.ts";
import { defineKey, type Key, type ParseContext } from "../key.ts";
import type { SettingResolver } from "../setting_resolver.ts";
import { parsePositiveDuration } from "../values/duration.ts";
import { formatHostPort, type HostPort, parseHostPorts } from "../values/host_port.ts";
import { warnOfListenAddress } from "../values/listen_address.ts";
import { parsePath, parseText, SECRET_FILE } from "../values/plain_values.ts";
import type { HighAvailabilityConfiguration } from "./high_availability.ts";
import type { KerberosConfiguration } from "./kerberos.ts";
import { resolveS3 } from "./s3.ts";

/** The access to the storage of the state. */
export const KEYS = {
  storageTimeout: defineKey("masterd.storage.timeout", parsePositiveDuration, {
    default: "30 s",
    description: "Time without progress after which a storage operation fails.",
  }),
  storageCaFile: defineKey("masterd.storage.tls.ca-file", parsePath, {
    description:
      "PEM file with the CAs or self-signed certificates of the S3 or HDFS servers. Default: the CAs of the host.",
  }),
  storageCertFile: defineKey("masterd.storage.tls.cert-file", parsePath, {
    description: "PEM file with a client certificate for the S3 or HDFS servers.",
  }),
  storageKeyFile: defineKey("masterd.storage.tls.key-file", SECRET_FILE, {
    description: "PEM file with the key of masterd.storage.tls.cert-file.",
  }),
  hdfsNameNodes: defineKey("masterd.storage.hdfs.namenodes", parseNameNodes, {
    description: "HTTP addresses of the HDFS NameNodes: host:port, separated by commas.",
    show: (nodes) => nodes.map(formatHostPort).join(","),
  }),
  hdfsConfDir: defineKey("masterd.storage.hdfs.conf-dir", parsePath, {
    fallbacks: ["HADOOP_CONF_DIR"],
    description:
      "Directory with core-site.xml and hdfs-site.xml, which contain the addresses of the NameNodes.",
  }),
  hadoopConfDir: defineKey("env.hadoop.conf.dir", parsePath, {
    oldNames: ["fs.hdfs.hadoopconf"],
    description:
      "Hadoop configuration directory, shared with Flink. masterd.storage.hdfs.conf-dir and HADOOP_CONF_DIR take precedence.",
  }),
  hdfsUser: defineKey("masterd.storage.hdfs.user", parseText, {
    fallbacks: ["HADOOP_USER_NAME"],
    description: "HDFS user name. Default: the user who runs masterd.",
  }),
  hdfsDelegationTokenFile: defineKey("masterd.storage.hdfs.delegation-token-file", SECRET_FILE, {
    description: "File with an HDFS delegation token.",
  }),
  hdfsGatewayPath: defineKey("masterd.storage.hdfs.gateway-path", parseGatewayPath, {
    description: "Path before /webhdfs/v1 in the URLs of a gateway such as Apache Knox.",
  }),
  hdfsPasswordFile: defineKey("masterd.storage.hdfs.password-file", SECRET_FILE, {
    description: "File with the password of masterd.storage.hdfs.user at the gateway.",
  }),
};

// Without the keys that can also be set for other programs: for those, a warning would be wrong.
const HDFS_KEYS: readonly Key<unknown>[] = [
  KEYS.hdfsNameNodes,
  KEYS.hdfsDelegationTokenFile,
  KEYS.hdfsGatewayPath,
  KEYS.hdfsPasswordFile,
];

export function resolveStorage(
  resolver: SettingResolver,
  { storageDir }: HighAvailabilityConfiguration,
  { login }: KerberosConfiguration,
): StorageOptions {
  const isHdfs = storageDir?.scheme.endsWith("hdfs") ?? false;
  if (!isHdfs) resolver.warnOfUnused(HDFS_KEYS, "an hdfs:// storageDir");
  return {
    timeoutMs: resolver.get(KEYS.storageTimeout),
    tls: resolveTls(resolver),
    s3: resolveS3(resolver, { isUsed: storageDir?.scheme === "s3" }),
    hdfs: resolveHdfs(resolver, { isHdfs, login }),
  };
}

function resolveTls(resolver: SettingResolver): TlsFiles | undefined {
  const files = {
    caFile: resolver.get(KEYS.storageCaFile),
    certFile: resolver.get(KEYS.storageCertFile),
    keyFile: resolver.get(KEYS.storageKeyFile),
  };
  return Object.values(files).some((path) => path !== undefined) ? files : undefined;
}

function resolveHdfs(
  resolver: SettingResolver,
  { isHdfs, login }: { isHdfs: boolean; login?: KerberosLogin },
): HdfsOptions {
  const options = {
    nameNodes: resolver.get(KEYS.hdfsNameNodes) ?? [],
    // This key can be set for Flink only. Without HDFS, do not report an invalid value.
    confDir: resolver.get(KEYS.hdfsConfDir) ??
      (isHdfs ? resolver.get(KEYS.hadoopConfDir) : undefined),
    user: resolver.get(KEYS.hdfsUser),
    delegationTokenFile: resolver.get(KEYS.hdfsDelegationTokenFile),
  };
  if (!isHdfs) return options;
  const gatewayPath = resolver.get(KEYS.hdfsGatewayPath);
  const passwordFile = resolver.get(KEYS.hdfsPasswordFile);
  const hasToken = options.delegationTokenFile !== undefined;
  if (hasToken && passwordFile !== undefined) {
    resolver.addProblem(
      KEYS.hdfsPasswordFile,
      `conflicts with ${KEYS.hdfsDelegationTokenFile.name}; remove one of the two`,
    );
  } else if (hasToken && login?.keytab !== undefined) {
    resolver.warn(
      KEYS.hdfsDelegationTokenFile,
      "is used instead of the keytab, and its token expires; remove it to let masterd get and renew tokens",
    );
  }
  const kerberos = hasToken || passwordFile !== undefined ? undefined : login;
  return { ...options, gatewayPath, passwordFile, kerberos };
}

function parseNameNodes(text: string, context: ParseContext): HostPort[] {
  const nodes = parseHostPorts(text, { suggestedPort: 9870 });
  warnOfListenAddress(nodes, context);
  return nodes;
}

function parseGatewayPath(text: string): string {
  const path = text.trim().replace(/(?:\/webhdfs(?:\/v1)?)?\/?$/, "");
  if (/^(?:\/[\w.~-]+)*$/.test(path)) return path;
  throw invalidText(text, "is not a path; write for example /gateway/default");
}
