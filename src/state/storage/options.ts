import type { KerberosLogin } from "../../auth/kerberos/login.ts";
import type { TlsFiles } from "../../net/tls/files.ts";

/** The storage directory of the state. */
export interface StorageLocation {
  scheme: "file" | "hdfs" | "webhdfs" | "swebhdfs" | "s3" | "zookeeper";
  /** The whole URL, `hdfs://namenode:8020/flink/recovery`. */
  url: string;
  /** Absolute path, not percent-encoded, without a trailing slash. */
  path: string;
}

/** Blobs in the cluster's own ZooKeeper ensemble. */
export const ZOOKEEPER_LOCATION: StorageLocation = {
  scheme: "zookeeper",
  url: "zookeeper:",
  path: "/",
};

/** The largest blob in ZooKeeper. Blobs are held in memory while they are transferred. */
export const MAX_ZOOKEEPER_BLOB_BYTES = 4 * 1024 * 1024;

/** Server-side encryption with a key of the server, or with our own 256 bits in base64. */
export type S3Encryption =
  | { algorithm: "AES256" | "aws:kms" | "aws:kms:dsse"; keyId?: string }
  | { algorithm: "customer"; key: string };

/** Access to S3 object stores. */
export interface S3Options {
  /** `http://host:port` or `https://…`; by default Amazon's endpoint of the region. */
  endpoint?: string;
  region?: string;
  accessKey?: string;
  secretKey?: string;
  sessionToken?: string;
  /** Used if there is no access key. */
  credentialsFile?: string;
  profile?: string;
  encryption?: S3Encryption;
  /** True: Amazon's endpoint is the FIPS endpoint of the region. */
  isFips?: boolean;
  /** True: the bucket is part of the URL's path instead of its host name. */
  pathStyle: boolean;
}

/** Access to HDFS NameNodes. */
export interface HdfsOptions {
  /** HTTP addresses, tried in turn. If empty, Hadoop's configuration is used. */
  nameNodes: readonly { host: string; port: number }[];
  /** Directory of core-site.xml and hdfs-site.xml. */
  confDir?: string;
  /** User name for clusters without authentication (`user.name`). */
  user?: string;
  /** File that contains a delegation token. */
  delegationTokenFile?: string;
  /** File with the password of the user, for a gateway such as Apache Knox. */
  passwordFile?: string;
  /** The part of a gateway's URLs before `/webhdfs/v1`. */
  gatewayPath?: string;
  /** Used if a server asks for Kerberos. Not set together with a token or password file. */
  kerberos?: KerberosLogin;
}

export interface StorageOptions {
  /** Time without progress after which an attempt fails. */
  timeoutMs: number;
  tls?: TlsFiles;
  s3: S3Options;
  hdfs: HdfsOptions;
}
