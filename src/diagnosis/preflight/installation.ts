import type { Problem } from "../../base/config_error.ts";
import type { LoadedConfiguration } from "../../config/read_configuration.ts";
import type { HostLine } from "../../config/syntax/host_lines.ts";
import type { MastersEntry } from "../../config/syntax/masters.ts";
import type { WorkersEntry } from "../../config/syntax/workers.ts";
import type { ZooCfg } from "../../config/zoo_cfg/zoo_cfg.ts";
import type { Key } from "../../config/key.ts";

/** A configuration, and where its keys are set. */
export type Loaded = Pick<LoadedConfiguration, "configuration" | "places">;

/** The files of a configuration directory. A file that is missing or cannot be read counts as empty. */
export interface Installation {
  readonly loaded: Loaded;
  readonly masters: readonly MastersEntry[];
  readonly workers: readonly WorkersEntry[];
  readonly witnesses?: readonly HostLine[];
  readonly zooCfg?: ZooCfg;
  /** The base directory of relative paths. */
  readonly homeDir: string;
  /** Names of the files, for messages: `conf/masters`. */
  readonly mastersFile: string;
}

/** The result of a check: `problems` prevent a start, `warnings` do not. */
export interface Findings {
  readonly problems: readonly Problem[];
  readonly warnings: readonly Problem[];
}

/** Joins the findings of several checks in their order. */
export function joinFindings(findings: readonly Partial<Findings>[]): Findings {
  return {
    problems: findings.flatMap(({ problems = [] }) => problems),
    warnings: findings.flatMap(({ warnings = [] }) => warnings),
  };
}

/** A problem at the place where a key is set. */
export function problemAt(
  { places }: Pick<Loaded, "places">,
  { name: key }: Key<unknown>,
  facts: Pick<Problem, "value" | "message">,
): Problem {
  return { ...places.get(key), key, ...facts };
}
