import type { Logger } from "../../../base/log/logger.ts";
import { splitLines } from "../../../base/text/text_file.ts";
import { readSecretFile, SecretFileError } from "../../../auth/secret_file.ts";
import { StorageError } from "../errors.ts";
import type { S3Options } from "../options.ts";

export interface Credentials {
  accessKey: string;
  secretKey: string;
  sessionToken: string | undefined;
}

/** Returns the credentials for one request. */
export type CredentialSource = () => Promise<Credentials>;

/**
 * Uses the keys, or else reads the file each time. While the file is unusable, for example during its replacement, the
 * previous credentials stay in use.
 * @throws {StorageError} `misconfigured`
 */
export function credentialSource(options: S3Options, logger: Logger): CredentialSource {
  const { accessKey, credentialsFile, profile = "default" } = options;
  if (accessKey || credentialsFile === undefined) {
    const fixed = credentialsOf(options);
    return () => Promise.resolve(fixed);
  }
  let previous: Credentials | undefined;
  let isReported = false;
  return async () => {
    try {
      previous = await readProfile(credentialsFile, profile);
      isReported = false;
    } catch (error) {
      if (!(error instanceof SecretFileError)) throw error;
      const reason = `No credentials for S3 in ${error.path}: ${error.reason}`;
      if (previous === undefined) throw new StorageError("misconfigured", reason);
      if (!isReported) logger.warn("previous S3 credentials stay in use", { reason });
      isReported = true;
    }
    return previous;
  };
}

/** @throws {StorageError} `misconfigured` if a key is missing */
export function credentialsOf({ accessKey, secretKey, sessionToken }: S3Options): Credentials {
  if (!accessKey) throw missing("s3.access-key", "AWS_ACCESS_KEY_ID");
  if (!secretKey) throw missing("s3.secret-key", "AWS_SECRET_ACCESS_KEY");
  return { accessKey, secretKey, sessionToken: sessionToken || undefined };
}

function missing(key: string, variable: string): StorageError {
  return new StorageError(
    "misconfigured",
    `No credentials for S3: ${key} is not set, nor is ${variable} in the environment, ` +
      "nor masterd.storage.s3.credentials-file",
  );
}

/** @throws {SecretFileError} */
export async function readProfile(path: string, profile: string): Promise<Credentials> {
  const values = parseProfile(await readSecretFile(path), profile);
  const [accessKey, secretKey, sessionToken] = [
    "access_key_id",
    "secret_access_key",
    "session_token",
  ]
    .map((name) => values.get(`aws_${name}`) || undefined);
  const invalid = (fact: string) => new SecretFileError(path, `the profile ${profile} ${fact}`);
  if (values.size === 0) throw invalid("is missing or empty");
  // With role_arn, the keys are not those of the role.
  if (accessKey === undefined || secretKey === undefined || values.has("role_arn")) {
    throw invalid(
      "needs aws_access_key_id and aws_secret_access_key; for a role or SSO, " +
        "write the file with aws configure export-credentials --format env",
    );
  }
  if (/[^\x21-\x7e]/.test([accessKey, secretKey, sessionToken].join(""))) {
    throw invalid("has a key with spaces or special characters");
  }
  return { accessKey, secretKey, sessionToken };
}

/** Reads Amazon's INI format. Lines before the first section count, too, so that environment files work. */
function parseProfile(text: string, profile: string): Map<string, string> {
  const values = new Map<string, string>();
  let section = profile;
  for (const raw of splitLines(text)) {
    const line = raw.split(/\s[#;]/, 1)[0]!.trim();
    section = /^\[(?:profile\s)?(.*)\]$/.exec(line)?.[1]?.trim() ?? section;
    const [, name, value] = /^(?:export\s+)?(\w+)\s*=(.*)$/.exec(line) ?? [];
    if (section !== profile || name === undefined) continue;
    values.set(name.toLowerCase(), value!.trim().replace(/^(["'])(.*)\1$/, "$2"));
  }
  return values;
}
