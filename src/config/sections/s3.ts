import type { S3Encryption, S3Options } from "../../state/storage/options.ts";
import { defineKey } from "../key.ts";
import type { SettingResolver } from "../setting_resolver.ts";
import { parseBoolean, parseText, SECRET, SECRET_FILE } from "../values/plain_values.ts";
import { parseEndpoint } from "../values/s3_endpoint.ts";

/** The names of an S3 setting in Flink's Hadoop plug-in, which accepts `s3a.*` and `fs.s3a.*`. */
const hadoopNames = (...names: readonly string[]) =>
  ["s3a.", "fs.s3a."].flatMap((prefix) => names.map((name) => prefix + name));

/** The settings of an s3:// storage. */
export const KEYS = {
  s3Endpoint: defineKey("s3.endpoint", (text) => parseEndpoint(text), {
    foreignNames: hadoopNames("endpoint"),
    fallbacks: ["AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"],
    description: "URL of the S3 server. Default: the Amazon S3 server of the region.",
  }),
  s3Region: defineKey("s3.endpoint.region", parseText, {
    otherNames: ["s3.region"],
    foreignNames: hadoopNames("endpoint.region", "region"),
    fallbacks: ["AWS_REGION", "AWS_DEFAULT_REGION"],
    description: "Region of the S3 bucket.",
  }),
  s3AccessKey: defineKey("s3.access-key", SECRET, {
    otherNames: ["s3.access.key"],
    foreignNames: hadoopNames("access-key", "access.key"),
    fallbacks: ["AWS_ACCESS_KEY_ID"],
    description: "S3 access key ID.",
  }),
  s3SecretKey: defineKey("s3.secret-key", SECRET, {
    otherNames: ["s3.secret.key"],
    foreignNames: hadoopNames("secret-key", "secret.key"),
    fallbacks: ["AWS_SECRET_ACCESS_KEY"],
    description: "S3 secret access key.",
  }),
  s3SessionToken: defineKey("s3.session-token", SECRET, {
    otherNames: ["s3.session.token"],
    foreignNames: hadoopNames("session-token", "session.token"),
    fallbacks: ["AWS_SESSION_TOKEN"],
    description: "S3 session token for temporary credentials.",
  }),
  s3PathStyle: defineKey("s3.path.style.access", parseBoolean, {
    otherNames: ["s3.path-style-access"],
    foreignNames: hadoopNames("path.style.access", "path-style-access"),
    default: "false",
    description:
      "Whether URLs contain the bucket in the path instead of the host name. Most S3 servers other than Amazon S3 need this.",
  }),
  s3UsesTls: defineKey("s3.connection.ssl.enabled", parseBoolean, {
    foreignNames: [...hadoopNames("connection.ssl.enabled"), "s3.ssl.enabled"],
    description: "Whether an s3.endpoint without a scheme uses HTTPS. Default: true.",
  }),
  s3Fips: defineKey("s3.endpoint.fips", parseBoolean, {
    foreignNames: hadoopNames("endpoint.fips"),
    description: "Whether the FIPS endpoint of the Amazon region is used. Default: false.",
  }),
  s3CredentialsFile: defineKey("masterd.storage.s3.credentials-file", SECRET_FILE, {
    fallbacks: ["AWS_SHARED_CREDENTIALS_FILE"],
    description:
      "File with S3 credentials, read for each request. Default: .aws/credentials in the home directory.",
  }),
  s3Profile: defineKey("masterd.storage.s3.profile", parseText, {
    fallbacks: ["AWS_PROFILE"],
    description: "Profile in the file with S3 credentials. Default: default.",
  }),
  s3Encryption: defineKey("s3.encryption.algorithm", parseText, {
    foreignNames: [
      ...hadoopNames("encryption.algorithm", "server-side-encryption-algorithm"),
      "s3.server-side-encryption-algorithm",
    ],
    description:
      "Server-side encryption of the state: AES256, SSE-KMS, DSSE-KMS or SSE-C. Default: that of the bucket.",
  }),
  s3EncryptionKey: defineKey("s3.encryption.key", parseText, {
    foreignNames: [
      ...hadoopNames("encryption.key", "server-side-encryption.key"),
      "s3.server-side-encryption.key",
    ],
    description: "ID of the KMS key, or for SSE-C 32 bytes in base64.",
    isSensitive: true,
  }),
};

const AMAZON = /\.amazonaws\./i;

/** Resolves the access to S3. If the storage is another one, the keys may be set for Flink. */
export function resolveS3(resolver: SettingResolver, { isUsed }: { isUsed: boolean }): S3Options {
  const isPlain = isUsed && resolver.get(KEYS.s3UsesTls) === false;
  const options = {
    endpoint: resolver.get({
      ...KEYS.s3Endpoint,
      parse: (text) => parseEndpoint(text, isPlain && !AMAZON.test(text) ? "http" : "https"),
    }),
    region: resolver.get(KEYS.s3Region),
    accessKey: resolver.get(KEYS.s3AccessKey),
    secretKey: resolver.get(KEYS.s3SecretKey),
    sessionToken: resolver.get(KEYS.s3SessionToken),
    pathStyle: resolver.get(KEYS.s3PathStyle),
  };
  if (!isUsed) return options;
  checkCredentials(resolver);
  return {
    ...options,
    credentialsFile: resolver.get(KEYS.s3CredentialsFile),
    profile: resolver.get(KEYS.s3Profile),
    isFips: resolver.get(KEYS.s3Fips),
    encryption: resolveEncryption(resolver, options),
  };
}

/** Problems are warnings, because the values can be right for Flink, which shares these keys. */
function resolveEncryption(
  resolver: SettingResolver,
  { endpoint }: S3Options,
): S3Encryption | undefined {
  const key = resolver.get(KEYS.s3EncryptionKey);
  const ignore = (advice: string) =>
    void resolver.warn(
      KEYS.s3Encryption,
      `has no effect, so masterd does not ask the S3 server to encrypt the state; ${advice}`,
    );
  switch (resolver.get(KEYS.s3Encryption)?.toUpperCase()) {
    case undefined:
      return void resolver.warnOfUnused([KEYS.s3EncryptionKey], KEYS.s3Encryption.name);
    case "NONE":
      return undefined;
    case "AES256":
    case "SSE-S3":
      return { algorithm: "AES256" };
    case "SSE-KMS":
      return { algorithm: "aws:kms", keyId: key };
    case "DSSE-KMS":
      return { algorithm: "aws:kms:dsse", keyId: key };
    case "SSE-C":
      if (endpoint?.startsWith("http:")) return ignore("SSE-C requires an https:// endpoint");
      if (key !== undefined && /^[A-Za-z0-9+/]{43}=$/.test(key)) {
        return { algorithm: "customer", key };
      }
      return ignore(`SSE-C requires 32 bytes in base64 in ${KEYS.s3EncryptionKey.name}`);
    default:
      return ignore("write AES256, SSE-KMS, DSSE-KMS or SSE-C");
  }
}

function checkCredentials(resolver: SettingResolver): void {
  const hasAccessKey = resolver.isSet(KEYS.s3AccessKey);
  const hasSecretKey = resolver.isSet(KEYS.s3SecretKey);
  const fileKey = [KEYS.s3CredentialsFile, KEYS.s3Profile].find((key) => resolver.isSet(key));
  if (hasAccessKey && fileKey !== undefined) {
    resolver.warn(
      fileKey,
      `has no effect, because ${KEYS.s3AccessKey.name} is set; remove one of the two`,
    );
  }
  if (hasAccessKey && hasSecretKey) return;
  const [missing, given] = hasAccessKey
    ? [KEYS.s3SecretKey, KEYS.s3AccessKey]
    : [KEYS.s3AccessKey, KEYS.s3SecretKey];
  if (resolver.isSet(given)) {
    return resolver.addProblem(
      missing,
      `is missing, but ${given.name} is set; write both or neither`,
    );
  }
  if (resolver.isSet(KEYS.s3CredentialsFile)) return;
  // Not an error: the daemons can have environment variables that `masterd check-config` does not have.
  resolver.warn(
    missing,
    "is missing, but an s3:// storageDir requires it; write it and s3.secret-key, or set for the daemons " +
      "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY",
  );
}
