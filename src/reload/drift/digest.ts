/**
 * Digests that anybody may read. One that depends on a password would let its readers test guesses, so whatever may be
 * a secret is left out. Masters of different releases compare them: a change of these rules looks like drift.
 * @module
 */
import { createHash } from "node:crypto";

/** Not nginx's `proxy_pass` and its relatives. */
const SECRET_WORD =
  /(?<!proxy_|cgi_|uwsgi_|grpc_|by)pass|pwd|secret|token|key|auth|credential|bearer|psk|webhook/i;
const SECRET_FILE = /\.(env|pem|crt|p12|pfx|jks)$|netrc$/i;
const LOGIN = /:[^\s:/]{1,256}@|:\/\/[^\s@]{1,256}@/g;
/** As in `mysql -pX`, `redis-cli -a X` and `curl -u ann:X`, but not a port. */
const SHORT_OPTION = /(?<=^|\s)(-[apPuw]|--user)(?![ =]?\d{1,5}(\s|$))[ =]?("[^"]*"|'[^']*'|\S+)/g;
/** Enough to tell versions apart, and too little to identify a random secret that was not recognized. */
const DIGITS = 6;

export function digestOf(text: string): string {
  return createHash("sha256").update(text).digest("hex").slice(0, DIGITS);
}

/** The arguments of a command without what may be a secret. */
export function publicWords(words: readonly string[]): string[] {
  return words.map((word, index) => {
    const previous = words[index - 1] ?? "";
    const isSecret = /^(-[apPuw]|--user)$/.test(previous)
      ? !/^\d{1,5}$/.test(word)
      : /^[\w.-]+$/.test(previous) && SECRET_WORD.test(previous);
    return isSecret ? "" : publicLine(word);
  });
}

/** The content of a file without what may be a secret; undefined if all of it may be one. */
export function publicText(name: string, text: string): string | undefined {
  if (SECRET_WORD.test(name) || SECRET_FILE.test(name) || text.includes("PRIVATE KEY")) {
    return undefined;
  }
  // The value of a secret may continue on lines that are indented further.
  let secretIndent = Infinity;
  return text.split("\n").flatMap((line) => {
    const indent = line.search(/\S/);
    if (indent < 0 || indent > secretIndent) return [];
    secretIndent = SECRET_WORD.test(line) && !/^\s*#/.test(line) ? indent : Infinity;
    return publicLine(line);
  }).join("\n");
}

function publicLine(line: string): string {
  return line.replace(LOGIN, "@").replace(SHORT_OPTION, "$1").split(SECRET_WORD, 1)[0]!;
}

/** Whether an option announces a file with a secret, as `--password-file` does. */
export function isSecretOption(word: string): boolean {
  return word.startsWith("-") && SECRET_WORD.test(word);
}
