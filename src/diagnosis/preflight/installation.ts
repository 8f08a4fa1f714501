import type { Problem } from "../../config/config_error.ts";
import type { LoadedConfiguration } from "../../config/read_configuration.ts";
import type { MastersEntry } from "../../config/syntax/masters.ts";
import type { WorkersEntry } from "../../config/syntax/workers.ts";
import type { ZooCfg } from "../../config/zoo_cfg/zoo_cfg.ts";

/** The files of a configuration directory. A file that is missing or cannot be read counts as empty. */
export interface Installation {
  readonly loaded: Pick<LoadedConfiguration, "configuration" | "places">;
  readonly masters: readonly MastersEntry[];
  readonly workers: readonly WorkersEntry[];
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
export function joinFindings(findings: readonly Findings[]): Findings {
  return {
    problems: findings.flatMap(({ problems }) => problems),
    warnings: findings.flatMap(({ warnings }) => warnings),
  };
}
