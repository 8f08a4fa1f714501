import { defineKey } from "../key.ts";
import type { SettingResolver } from "../setting_resolver.ts";
import { parseBoolean, parsePath, SECRET_FILE } from "../values/plain_values.ts";

/** The settings for tokens and other secrets. */
export const KEYS = {
  tokenFile: defineKey("masterd.token-file", SECRET_FILE, {
    description:
      "File with the tokens that masters accept, and that workers and the CLI send: lines of name, roles and token. Changes need no restart.",
  }),
  anonymousRead: defineKey("masterd.anonymous-read", parseBoolean, {
    default: "true",
    description:
      "Whether status, events and metrics can be read without a token. Health checks never need one.",
  }),
  secretsDir: defineKey("masterd.secrets-dir", parsePath, {
    description: "Directory with one file per secret, named like its key, such as s3.secret-key.",
  }),
};

export function resolveTokens(
  resolver: SettingResolver,
) {
  const { tokenFile, anonymousRead } = KEYS;
  const access = {
    tokenFile: resolver.get(tokenFile),
    isReadProtected: !resolver.get(anonymousRead),
    secretsDir: resolver.get(KEYS.secretsDir),
  };
  if (access.isReadProtected && !resolver.isSet(tokenFile)) {
    resolver.addProblem(
      anonymousRead,
      `false requires tokens; set ${tokenFile.name}, for example conf/tokens`,
    );
  }
  return access;
}
