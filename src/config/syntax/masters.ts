import { ConfigError, invalidText, type Problem } from "../../base/config_error.ts";
import { type HostLine, parseHostLines } from "./host_lines.ts";
import { normalHost } from "../../net/locality.ts";

/** A line of conf/masters. */
export interface MastersEntry extends Omit<HostLine, "port"> {
  /** Default: `rest.port`. */
  readonly webuiPort?: number;
}

/** Parses conf/masters. `defaultPort` is needed to detect duplicates of lines without a port. */
export function parseMasters(
  text: string,
  file: string,
  options: { defaultPort?: number; warn?: (problem: Problem) => void } = {},
): MastersEntry[] {
  const { defaultPort, warn } = options;
  const lineOfMaster = new Map<string, number>();
  const check = ({ host, port = defaultPort, line }: HostLine, written: string) => {
    // With port 0, each master uses a different free port.
    if (port === 0) return;
    const name = `${normalHost(host)}:${port ?? ""}`;
    const earlier = lineOfMaster.get(name);
    if (earlier === undefined) return void lineOfMaster.set(name, line);
    const fact = `is a duplicate of line ${earlier}; give each master of a host its own port`;
    throw invalidText(written, fact);
  };
  const lines = parseHostLines(text, file, { suggestedPort: defaultPort || 8081, check, warn });
  if (lines.length === 0) {
    const message = "lists no master; write one host:port per line, for example localhost:8081";
    throw new ConfigError([{ file, message }]);
  }
  return lines.map(({ port, ...master }) =>
    port === undefined ? master : { ...master, webuiPort: port }
  );
}
