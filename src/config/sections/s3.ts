import { defaulted, optional } from "../key.ts";
import { parseBoolean, parsePath, parseSecret, parseText } from "../values/plain_values.ts";
import { parseEndpoint } from "../values/s3_endpoint.ts";

/** The names of an S3 setting in Flink's Hadoop plug-in, which accepts `s3a.*` and `fs.s3a.*`. */
const hadoopNames = (...names: readonly string[]) =>
  ["s3a.", "fs.s3a."].flatMap((prefix) => names.map((name) => prefix + name));

/** The settings of an s3:// storage. */
export const S3_KEYS = {
  s3Endpoint: optional({
    name: "s3.endpoint",
    foreignNames: hadoopNames("endpoint"),
    fallbacks: ["AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"],
    description: "URL of the S3 server. Default: the Amazon S3 server of the region.",
    parse: (text) => parseEndpoint(text),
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
  s3UsesTls: optional({
    name: "s3.connection.ssl.enabled",
    foreignNames: [...hadoopNames("connection.ssl.enabled"), "s3.ssl.enabled"],
    description: "Whether an s3.endpoint without a scheme uses HTTPS. Default: true.",
    parse: parseBoolean,
  }),
  s3Fips: optional({
    name: "s3.endpoint.fips",
    foreignNames: hadoopNames("endpoint.fips"),
    description: "Whether the FIPS endpoint of the Amazon region is used. Default: false.",
    parse: parseBoolean,
  }),
  s3CredentialsFile: optional({
    name: "masterd.storage.s3.credentials-file",
    fallbacks: ["AWS_SHARED_CREDENTIALS_FILE"],
    description:
      "File with S3 credentials, read for each request. Default: .aws/credentials in the home directory.",
    isSecretFile: true,
    parse: parsePath,
  }),
  s3Profile: optional({
    name: "masterd.storage.s3.profile",
    fallbacks: ["AWS_PROFILE"],
    description: "Profile in the file with S3 credentials. Default: default.",
    parse: parseText,
  }),
  s3Encryption: optional({
    name: "s3.encryption.algorithm",
    foreignNames: [
      ...hadoopNames("encryption.algorithm", "server-side-encryption-algorithm"),
      "s3.server-side-encryption-algorithm",
    ],
    description:
      "Server-side encryption of the state: AES256, SSE-KMS, DSSE-KMS or SSE-C. Default: that of the bucket.",
    parse: parseText,
  }),
  s3EncryptionKey: optional({
    name: "s3.encryption.key",
    foreignNames: [
      ...hadoopNames("encryption.key", "server-side-encryption.key"),
      "s3.server-side-encryption.key",
    ],
    description: "ID of the KMS key, or for SSE-C 32 bytes in base64.",
    isSensitive: true,
    parse: parseText,
  }),
} as const;
