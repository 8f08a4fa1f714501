import { formatHostPort, parseHost } from "../config/values/host_port.ts";
import { loadSshHosts } from "../config/logins.ts";
import { normalHost } from "../net/locality.ts";
import { configuredWorkers, type Host, listedMasters, locateHosts } from "../hosts/host.ts";
import type { FlinkKind } from "./distribution.ts";
import type { FlinkInstallation } from "./installation.ts";

/** A line of conf/masters or conf/workers. */
export interface FlinkDaemon {
  readonly kind: FlinkKind;
  readonly host: Host;
  /** The REST port of a JobManager, or the number of a TaskManager on its host. */
  readonly instance: number;
}

/** The JobManagers, then the TaskManagers. */
export async function configuredDaemons(
  { configuration, jobManagers }: FlinkInstallation,
): Promise<FlinkDaemon[]> {
  const [masters, workers] = await Promise.all([
    listedMasters(configuration),
    configuredWorkers(configuration),
  ]);
  return [
    ...masters.map(({ host }, index): FlinkDaemon => ({
      kind: "jobmanager",
      host,
      instance: jobManagers[index]!.port,
    })),
    ...workers.map((worker): FlinkDaemon => ({ ...worker, kind: "taskmanager" })),
  ];
}

/** The daemons with these names that `conf` does not list. Any ZooKeeper client may have written the names. */
export async function unlistedDaemons(
  running: readonly { kind: FlinkKind; name: string }[],
  { listed, confDir }: { listed: readonly FlinkDaemon[]; confDir: string },
): Promise<FlinkDaemon[]> {
  const known = new Set(listed.map(daemonName));
  const found = [...new Map(running.map(({ name, kind }) => [name, kind]))]
    .flatMap(([name, kind]) => known.has(name) ? [] : parseName(name, kind) ?? []);
  const logins = await loadSshHosts(confDir);
  const hosts = await locateHosts(
    found.map(({ host }) => ({ ...logins.get(normalHost(host)), host })),
  );
  return found.map((daemon, index) => ({ ...daemon, host: hosts[index]! }));
}

function parseName(
  name: string,
  kind: FlinkKind,
): { kind: FlinkKind; host: string; instance: number } | undefined {
  const pattern = kind === "jobmanager" ? /^([^-].*):(\d+)$/ : /^([^-].*)-(\d+)$/;
  const [, host = "", instance = 0] = pattern.exec(name) ?? [];
  try {
    return { kind, host: parseHost(host), instance: Number(instance) };
  } catch {
    return undefined;
  }
}

/** `host:port` of a JobManager, `host-N` of a TaskManager. */
export function daemonName({ kind, host: { name: host }, instance }: FlinkDaemon): string {
  return kind === "jobmanager"
    ? formatHostPort({ host, port: instance })
    : `${normalHost(host)}-${instance}`;
}
