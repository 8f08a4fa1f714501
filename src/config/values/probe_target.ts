import type { ProbeTarget } from "../../supervisor/health/probe.ts";
import { parseArgv } from "./argv.ts";
import { ConfigError, invalidText, invalidValue } from "../../base/config_error.ts";
import { parseOrSuggest } from "../correction.ts";
import { formatAddress, readHostPort } from "./host_port.ts";
import { findAddresses } from "./loose_address.ts";

const FORMS = "write a port (8080, host:8080 or [::1]:8080; 1 to 65535), " +
  "a URL (http://localhost:8080/ready), or a command (exec: bin/is-ready --quiet)";

/** Parses a health check: a port, a URL or a command. */
export function parseProbeTarget(text: string): ProbeTarget {
  const trimmed = text.trim();
  const exec = /^exec:(.*)$/s.exec(trimmed);
  if (exec) return { kind: "command", argv: parseArgv(exec[1]!) };
  return /^https?:/i.test(trimmed) ? parseUrl(trimmed) : parseTcp(trimmed);
}

function parseUrl(text: string): ProbeTarget {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (url === undefined || !/^https?:\/\/./i.test(text)) throw invalidTarget(text);
  if (url.username !== "" || url.password !== "") {
    throw invalidValue(
      url.host,
      `the URL of ${url.host} contains a user or a password (not shown); write a URL without them, ` +
        "or a command (exec: …) that reads them from a file",
    );
  }
  return { kind: "http", url: url.href };
}

function parseTcp(text: string): ProbeTarget {
  return parseOrSuggest(text, readTcp, {
    form: "a port, a URL or a command",
    correct: (text) => {
      const addresses = findAddresses(text);
      const hasPort = addresses.length === 1 && addresses[0]!.port !== undefined;
      return hasPort ? addresses.map(formatAddress) : [];
    },
  });
}

function readTcp(text: string): ProbeTarget {
  try {
    const address = readHostPort(/^\d+$/.test(text) ? `localhost:${text}` : text);
    if (address.port > 0) return { kind: "tcp", ...address };
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
  }
  throw invalidTarget(text);
}

function invalidTarget(text: string): ConfigError {
  return invalidText(text, `is not a port, a URL or a command; ${FORMS}`);
}
