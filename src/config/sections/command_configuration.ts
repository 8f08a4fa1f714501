import type { Argv, CommandOptions } from "../../supervisor/command_options.ts";
import type { RestartOptions } from "../../supervisor/restart_policy.ts";
import { invalidText } from "../../base/config_error.ts";
import type { DefaultedKey, Key } from "../key.ts";
import type { SettingResolver } from "../setting_resolver.ts";
import { argvWarnings } from "../values/argv_warnings.ts";

/** As in systemd. */
export const STOP_TIMEOUT_MS = 90_000;

/** A command that a node keeps running. */
export interface CommandConfiguration extends Readonly<Omit<CommandOptions, "cwd" | "relay">> {
  readonly restart: Readonly<RestartOptions>;
  /** The variables with secrets that it inherits; all by default. */
  readonly secrets?: readonly string[];
}

/** The longest time that a planned stop can take. */
export function longestStopMs(
  command: Pick<CommandConfiguration, "stopTimeoutMs" | "cleanup"> | undefined,
): number {
  return (command?.stopTimeoutMs ?? 0) + (command?.cleanup?.timeoutMs ?? 0);
}

export function resolveDelays(
  resolver: SettingResolver,
  initial: DefaultedKey<number>,
  max: DefaultedKey<number>,
): Pick<RestartOptions, "initialDelayMs" | "maxDelayMs"> {
  const initialDelayMs = resolver.get(initial);
  const maxDelayMs = resolver.get(max);
  if (initialDelayMs > maxDelayMs) {
    const message = `the maximum delay, ${maxDelayMs} ms, is shorter than the initial one, ` +
      `${initialDelayMs} ms; write at least that`;
    resolver.addConflict([max, initial], message);
  }
  return { initialDelayMs, maxDelayMs };
}

export function warnOfArguments(
  resolver: SettingResolver,
  key: Key<unknown>,
  argv: Argv | undefined,
): void {
  for (const message of argv ? argvWarnings(argv) : []) resolver.warn(key, message);
}

const STOP_SIGNALS = [
  "TERM",
  "INT",
  "QUIT",
  "HUP",
  "USR1",
  "USR2",
  "WINCH",
  "PWR",
  "KILL",
] as const;

export function parseStopSignal(text: string): Deno.Signal {
  return parseSignal(text, "stop", STOP_SIGNALS);
}

export function parseReloadSignal(text: string): Deno.Signal {
  return parseSignal(text, "reload", STOP_SIGNALS.filter((name) => name !== "KILL"));
}

function parseSignal(
  text: string,
  purpose: string,
  names: readonly typeof STOP_SIGNALS[number][],
): Deno.Signal {
  const given = text.trim().toUpperCase().replace(/^SIG/, "");
  const name = names.find((name) => name === given);
  if (name !== undefined) return `SIG${name}`;
  throw invalidText(text, `is not a ${purpose} signal; write one of SIG${names.join(", SIG")}`);
}
