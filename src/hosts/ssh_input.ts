/**
 * Keeps the operator's SSH settings for interactive logins away from the calls of masterd. A terminal would corrupt the
 * files that pass through a call, and the other settings would drop its input or its command.
 * @module
 */

/** The values that a call needs. */
const NEEDED: Readonly<Record<string, readonly [value: string, ...harmless: string[]]>> = {
  requesttty: ["no", "false", "auto"],
  remotecommand: ["none"],
  stdinnull: ["no"],
  sessiontype: ["default"],
  forkafterauthentication: ["no"],
};
/** The flags of these settings. No option overrides a flag. */
const HARMFUL_FLAGS = /[tnNf]/g;
/** A group of flags, and then perhaps an option that has a value. */
const OPTION = /^-([^BbcDEeFIiJLlmOoPpQRSWw-]*)(.*)$/s;

/**
 * The options that correct the lines of `ssh -G`. They must precede all others. An older ssh rejects some of them, but
 * does not list those.
 */
export function correctionsOf(settings: readonly string[]): string[] {
  return Object.entries(NEEDED).flatMap(([name, values]) => {
    const value = settings.find((line) => line.startsWith(`${name} `))?.slice(name.length + 1);
    return value === undefined || values.includes(value) ? [] : ["-o", `${name}=${values[0]}`];
  });
}

/** `env.ssh.opts` without -t, -n, -N and -f. */
export function withoutHarmfulFlags(options: readonly string[]): string[] {
  let isValue = false;
  return options.flatMap((word) => {
    const [, flags, rest = ""] = !isValue && OPTION.exec(word) || [];
    isValue = rest.length === 1;
    if (flags === undefined) return [word];
    const kept = flags.replace(HARMFUL_FLAGS, "") + rest;
    return kept === "" ? [] : [`-${kept}`];
  });
}
