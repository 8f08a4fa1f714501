import type { Problem } from "../config_error.ts";
import { parseHostLines } from "./host_lines.ts";
import type { Login } from "../values/login.ts";

/** A line of conf/workers: one worker on that host. */
export interface WorkersEntry extends Login {
  readonly host: string;
  readonly line: number;
}

/** Parses conf/workers. A host that is listed N times runs N workers. */
export function parseWorkers(
  text: string,
  file: string,
  options: { warn?: (problem: Problem) => void } = {},
): WorkersEntry[] {
  return parseHostLines(text, file, options);
}
