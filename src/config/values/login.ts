import { invalidText, invalidValue } from "../../base/config_error.ts";
import { parsePort } from "./host_port.ts";

/** The ssh user and port in the line of a host. */
export interface Login {
  readonly user?: string;
  readonly sshPort?: number;
}

/** Splits `user@address`, and parses the options that follow the address. */
export function parseLogin(
  text: string,
  options: readonly string[],
): { address: string; login: Login } {
  const sshPort = parseSshPort(options);
  const port = sshPort === undefined ? {} : { sshPort };
  const at = text.indexOf("@");
  if (at < 0) return { address: text, login: port };
  return { address: text.slice(at + 1), login: { user: parseUser(text.slice(0, at)), ...port } };
}

// The user becomes an argument of ssh, which would interpret a leading dash as an option.
function parseUser(user: string): string {
  if (/^[\w.][\w.-]{0,252}$/.test(user)) return user;
  throw invalidText(user, `is not a user; write a name of letters, digits, ".", "-" and "_"`);
}

function parseSshPort(options: readonly string[]): number | undefined {
  const ports = options.map((option) => {
    const value = /^ssh-port=(.*)$/.exec(option)?.[1];
    if (value !== undefined) return parsePort(value, { min: 1 });
    throw invalidText(
      option,
      "is not a valid option; write ssh-port=22, or priority=10 for a master",
    );
  });
  if (ports.length > 1) {
    throw invalidValue(options.join(" "), "ssh-port is given more than once");
  }
  return ports[0];
}
