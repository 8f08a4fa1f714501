/** Reads conf/fence/HOST. Any part of a mistyped line can be a password, so messages name lines by their numbers. */
import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { readSecretFile, SecretFileError } from "../../auth/secret_file.ts";
import { splitLines } from "../../base/text/text_file.ts";

export const FENCE_DIRECTORY = "fence";

export interface AgentOption {
  readonly name: string;
  readonly value: string;
  readonly line: number;
}

const REFUSED: readonly (readonly [RegExp, string])[] = [
  [/^(action|option|operation|io_fencing)$/i, "masterd chooses the action"],
  [/^delay$/i, "only the leader fences, so it would only prolong an outage"],
  [/^(help|version)$/i, "the agent would report success without switching"],
];
/** With these, agents write passwords to syslog or to a file. */
const IGNORED = /^(verbose|debug)([_-](level|file))?$/;
const PUBLIC =
  /^(ip|ipaddr|ipport|port|plug|username|login|lanplus|cipher|auth|privlvl|method|retry_on)$|[_-](file|path|script|timeout|wait)$/;
const SWITCH = /^([01]|yes|no|on|off|true|false)$/i;
/** What quoting and wrapping add to a text, or remove from it. */
const DECORATION = /[\s'"\\]/g;
/** An output that was cut can contain any part of a secret. Shorter parts also occur by chance. */
const FRAGMENT = 4;

/** The file of a host, in any letter case. */
export async function deviceFileOf(host: string, confDir: string): Promise<string> {
  const directory = join(confDir, FENCE_DIRECTORY);
  const names: string[] = await readdir(directory).catch(() => []);
  const similar = names.find((name) => name.toLowerCase() === host.toLowerCase());
  return join(directory, names.includes(host) ? host : similar ?? host);
}

/**
 * `hosts` are those of all masters, no two of which can have the same device.
 * @throws {SecretFileError}
 */
export async function readDeviceFile(
  host: string,
  { confDir, hosts = [] }: { confDir: string; hosts?: readonly string[] },
): Promise<AgentOption[]> {
  const path = await deviceFileOf(host, confDir);
  const options = parseOptions(await readSecretFile(path), path);
  for (const other of hosts.filter((one) => one.toLowerCase() !== host.toLowerCase())) {
    const theirs = await readDeviceFile(other, { confDir }).catch(() => []);
    if (linesOf(theirs).sort().join("\n") !== linesOf(options).sort().join("\n")) continue;
    throw new SecretFileError(path, `${other} has the same options; name each host's own device`);
  }
  return options;
}

/** As the agent reads them. */
export function linesOf(options: readonly AgentOption[]): string[] {
  return options.map(({ name, value }) => `${name}=${value}`);
}

function parseOptions(text: string, path: string): AgentOption[] {
  const options = splitLines(text).flatMap((content, index): AgentOption[] => {
    if (/^\s*([#;]|$)/.test(content)) return [];
    const line = index + 1;
    const refusal = (fact: string): Error => new SecretFileError(path, `line ${line} ${fact}`);
    if (/[\0\ufffd]/.test(content)) throw refusal("is not UTF-8 text; save the file as UTF-8");
    const [, written, rest = ""] = /^\s*([a-z][\w-]*)\s*=(.*)$/i.exec(content) ?? [];
    if (written === undefined) throw refusal("must have the form name=value, such as ip=10.0.1.1");
    // fence_azure_arm has names such as tenantId.
    const name = /^[a-z]/.test(written) ? written : written.toLowerCase();
    const [, reason] = REFUSED.find(([pattern]) => pattern.test(name)) ?? [];
    if (reason) throw refusal(`sets ${name}; remove it, because ${reason}`);
    // A password may contain what looks like a comment.
    const value = (PUBLIC.test(name) ? rest.replace(/\s#.*/, "") : rest).trim();
    if (value === "") throw refusal("has no value; fill it in, or remove it");
    return IGNORED.test(name) ? [] : [{ name, value, line }];
  });
  if (options.length > 0) return options;
  throw new SecretFileError(path, "it has no options; write those of the agent as name=value");
}

/** Replaces each word of an agent's output that has a part of a secret with the number of its line. */
export function maskSecrets(output: string, options: readonly AgentOption[]): string {
  const words = output.split(/\s+/).filter(Boolean);
  const bare = words.map((word) => word.replace(DECORATION, ""));
  const wordAt = bare.flatMap((word, index) => Array<number>(word.length).fill(index));
  const text = bare.join("");
  for (const { value, line } of options.filter(mayBeSecret)) {
    const secret = value.replace(DECORATION, "");
    const length = Math.min(secret.length, FRAGMENT);
    const continues = (from: number, to: number): boolean =>
      wordAt[from] === wordAt[to] && /^\w\w$/.test(text[from]! + text[to]);
    for (let start = 0, end = length; end <= text.length; start++, end++) {
      if (!secret.includes(text.slice(start, end))) continue;
      if (length < FRAGMENT && (continues(start, start - 1) || continues(end - 1, end))) continue;
      for (const index of wordAt.slice(start, end)) words[index] = `[line ${line}]`;
    }
  }
  return words.filter((word, index) => word !== words[index - 1]).join(" ");
}

/** A harmless option can be followed by others on its line, or contain a login. */
function mayBeSecret({ name, value }: AgentOption): boolean {
  return PUBLIC.test(name) ? /[\s=]|:.*@/.test(value) : !SWITCH.test(value) || /pas|pw/.test(name);
}
