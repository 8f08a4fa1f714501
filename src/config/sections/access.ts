import { defaulted, optional } from "../key.ts";
import { parseBoolean, parsePath } from "../values/plain_values.ts";

/** The settings for tokens and other secrets. */
export const ACCESS_KEYS = {
  tokenFile: optional({
    name: "masterd.token-file",
    description:
      "File with the tokens that masters accept, and that workers and the CLI send: lines of name, roles and token. Changes need no restart.",
    isSecretFile: true,
    parse: parsePath,
  }),
  anonymousRead: defaulted({
    name: "masterd.anonymous-read",
    default: "true",
    description:
      "Whether status, events and metrics can be read without a token. Health checks never need one.",
    parse: parseBoolean,
  }),
  secretsDir: optional({
    name: "masterd.secrets-dir",
    description: "Directory with one file per secret, named like its key, such as s3.secret-key.",
    parse: parsePath,
  }),
} as const;
