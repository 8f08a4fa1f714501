/**
 * Keeps the caller's settings for shells away from masterd's own, and passes them on to the operator's programs.
 * @module
 */

/** Carries the hidden settings to the other processes of masterd, as JSON. */
export const SHELL_SETTINGS_VARIABLE = "MASTERD_SHELL_SETTINGS";

const SETTING =
  /^(?:TMOUT|CDPATH|FUNCNEST|(?:GLOB|EXEC)IGNORE|POSIXLY_CORRECT|POSIX_PEDANTIC|BASH_(?:ENV|COMPAT|XTRACEFD|FUNC_[^=]+))$/;
/** Each Bash on the way replaces these with its own options, so they cannot reach a program as they were. */
const OPTIONS = ["SHELLOPTS", "BASHOPTS"];
/** Linux starts no program if one variable has 128 KiB. */
const MAX_BYTES = 120_000;

/** Removes the settings from the environment, so that no child process inherits them. */
export function hideShellSettings(): void {
  for (const name of OPTIONS) Deno.env.delete(name);
  const hidden = shellSettings();
  // Only long functions can remain for lack of space.
  const found = settingsAmong(Deno.env.toObject()).sort(([, a], [, b]) => a.length - b.length);
  for (const [name, value] of found) {
    hidden[name] = value;
    const text = JSON.stringify(hidden);
    if (new TextEncoder().encode(text).length > MAX_BYTES) return;
    Deno.env.set(SHELL_SETTINGS_VARIABLE, text);
    Deno.env.delete(name);
  }
}

/** The hidden variables, for a program of the operator. A shell that starts this program must withstand them. */
export function shellSettings(): Record<string, string> {
  try {
    return Object.fromEntries(
      settingsAmong(JSON.parse(Deno.env.get(SHELL_SETTINGS_VARIABLE) ?? "{}")),
    );
  } catch {
    // masterd has not written that.
    return {};
  }
}

function settingsAmong(variables: object): [name: string, value: string][] {
  return Object.entries(variables)
    .filter(([name, value]) => SETTING.test(name) && typeof value === "string");
}
