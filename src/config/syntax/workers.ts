import type { Problem } from "../../base/config_error.ts";
import { type HostLine, parseHostLines } from "./host_lines.ts";

/** A line of conf/workers: one worker on that host. */
export type WorkersEntry = Omit<HostLine, "port">;

/** Parses conf/workers. A host that is listed N times runs N workers. */
export function parseWorkers(
  text: string,
  file: string,
  options: { warn?: (problem: Problem) => void } = {},
): WorkersEntry[] {
  return parseHostLines(text, file, options);
}
