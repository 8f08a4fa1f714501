import { findConfFile, workersFile } from "./syntax/conf_file.ts";
import { parseHostLines } from "./syntax/host_lines.ts";
import type { Login } from "./values/login.ts";
import { normalHost } from "../net/locality.ts";

export type SshHost = Login & { readonly host: string };

/** Reads the hosts in conf/masters, conf/workers and conf/witnesses with their ssh logins, by `normalHost()`, if these exist. */
export async function loadSshHosts(
  confDir: string,
  files = ["masters", "workers", "witnesses"],
): Promise<Map<string, SshHost>> {
  const hosts = new Map<string, SshHost>();
  for (const name of files) {
    const found = await findConfFile(
      confDir,
      name === "workers" ? await workersFile(confDir) : name,
    );
    if (found === undefined) continue;
    const lines = parseHostLines(found.text, found.file, { suggestedPort: 8081 });
    for (const { port: _port, line: _line, ...host } of lines) {
      const known = hosts.get(normalHost(host.host));
      // If a host is listed several times, its first user and its first port are used.
      hosts.set(normalHost(host.host), { ...host, ...known });
    }
  }
  return hosts;
}
