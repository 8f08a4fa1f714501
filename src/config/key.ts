import type { EnvironmentVariable } from "./environment.ts";

export interface ParseContext {
  /** The installation directory, where relative paths start. */
  readonly homeDir: string;
  /** The home directory of the user, for corrections that errors suggest. */
  readonly userHome?: string;
  /** Reports a valid value that is probably a mistake. */
  readonly warn?: (message: string) => void;
}

/** A configuration key that masterd uses. */
export interface Key<T> {
  readonly name: string;
  /** Equivalent names in other versions of Flink. */
  readonly otherNames?: readonly string[];
  /** Names of the setting in other programs. `name` and `otherNames` override them. */
  readonly foreignNames?: readonly string[];
  /** Deprecated names. They work, but cause a warning. */
  readonly oldNames?: readonly string[];
  /** The environment variable that overrides the file. */
  readonly environment?: EnvironmentVariable;
  /** Environment variables of other programs. If the key is not set, the first one that is set is used. */
  readonly fallbacks?: readonly EnvironmentVariable[];
  /** The default value, in the syntax of the file. */
  readonly default?: string;
  /** One sentence for `check-config` and the manual. */
  readonly description: string;
  /** The value must not be shown. */
  readonly isSensitive?: boolean;
  /** The value is the path of a file with a secret. */
  readonly isSecretFile?: boolean;
  /** Entries can also be written as separate keys: `key.entry: value`. */
  readonly isMap?: boolean;
  /** Throws a ConfigError that contains a correct example. */
  readonly parse: (text: string, context: ParseContext) => T;
  /** Like `parse`, for a value written as a list. Without it, `parse` gets the items joined with commas. */
  readonly parseItems?: (items: readonly string[]) => T;
  /** Formats the effective value if it can differ from the text in the file. */
  show?(value: T): string;
}

/** A key that always has a value. */
export interface DefaultedKey<T> extends Key<T> {
  readonly default: string;
}

/** The syntax of a value, and how it is shown. */
export type ValueType<T> = Pick<
  Key<T>,
  "parse" | "parseItems" | "show" | "isSensitive" | "isSecretFile"
>;

type Details<T> = Omit<Key<NoInfer<T>>, "name" | "parse">;

/** Defines a key. For most types of values, a parser is sufficient. */
export function defineKey<T, D extends Details<T>>(
  name: string,
  type: ValueType<T> | Key<T>["parse"],
  details: D,
): Key<T> & D {
  return { name, ...(typeof type === "function" ? { parse: type } : type), ...details };
}
