/** Matches names of settings and options whose values must stay secret. */
export const SECRET_NAME =
  /password|passwd|secret|token|api-?key|access-?key|account\.key|encryption\.key|service-key|credential|basic-auth|auth-params|jaas\.config|http-headers/i;

// The value of an option such as `--token-file` or `--token-ttl` is a path or a number, not a secret.
const PATH_OR_NUMBER =
  /(?:file|path|dir|directory|url|uri|env|name|id|ttl|timeout|expiry|length|limit|count|max-?tokens)$/i;

/** Whether an argument contains a secret, or is an option with the next argument as its secret value. */
export function containsSecret(word: string, next: string | undefined): boolean {
  if (/^[A-Za-z][\w+.-]*:\/\/[^/\s:@]*:[^/\s@]+@/.test(word)) return true;
  const [, dashes = "", name = "", value] = /^(-*)([\w.-]+)(?:=(.*))?$/s.exec(word) ?? [];
  if (!SECRET_NAME.test(name) || PATH_OR_NUMBER.test(name)) return false;
  if (value !== undefined) return value !== "";
  return dashes !== "" && next !== undefined && !next.startsWith("-");
}

/** Whether an environment variable contains a secret, or leads to one. masterd sets its own for the command. */
export function isSecretVariable(name: string): boolean {
  if (name.startsWith("MASTERD_")) return false;
  return SECRET_NAME.test(name.replaceAll("_", "-")) ||
    /^KRB5.*NAME$|^SSH_AUTH_SOCK$|_(KEY|PASS|PWD)$/.test(name);
}
