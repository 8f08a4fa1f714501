import { ConfigError, invalidText, type Problem } from "../config_error.ts";
import { parseHostLines } from "./host_lines.ts";
import { normalHost } from "../values/locality.ts";
import type { Login } from "../values/login.ts";

/** A line of conf/masters. */
export interface MastersEntry extends Login {
  readonly host: string;
  /** Default: `rest.port`. */
  readonly webuiPort?: number;
  /** Higher is preferred. Default: 0. */
  readonly priority?: number;
  readonly line: number;
}

/** Parses conf/masters. `defaultPort` is needed to detect duplicates of lines without a port. */
export function parseMasters(
  text: string,
  file: string,
  options: { defaultPort?: number; warn?: (problem: Problem) => void } = {},
): MastersEntry[] {
  const { defaultPort, warn } = options;
  const lineOfMaster = new Map<string, number>();
  const lines = parseHostLines(text, file, {
    suggestedPort: defaultPort || 8081,
    check: ({ port = defaultPort, ...master }, written) =>
      rejectDuplicate(lineOfMaster, { ...master, port }, written),
    warn,
  });
  if (lines.length === 0) {
    const message = "lists no master; write one host:port per line, for example localhost:8081";
    throw new ConfigError([{ file, message }]);
  }
  return lines.map(({ port, ...master }) =>
    port === undefined ? master : { ...master, webuiPort: port }
  );
}

function rejectDuplicate(
  lineOfMaster: Map<string, number>,
  master: { host: string; port?: number; line: number },
  written: string,
): void {
  // With port 0, each master uses a different free port.
  if (master.port === 0) return;
  const name = `${normalHost(master.host)}:${master.port ?? ""}`;
  const earlier = lineOfMaster.get(name);
  if (earlier === undefined) {
    lineOfMaster.set(name, master.line);
    return;
  }
  throw invalidText(
    written,
    `is a duplicate of line ${earlier}; give each master of a host its own port`,
  );
}
