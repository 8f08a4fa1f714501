import type { S3Encryption, S3Options } from "../../state/storage/options.ts";
import { parseEndpoint } from "../values/s3_endpoint.ts";
import { S3_KEYS as KEYS } from "./s3.ts";
import type { SettingResolver } from "../setting_resolver.ts";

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
