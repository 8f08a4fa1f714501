import { formatHostPort } from "../config/values/host_port.ts";
import { normalHost } from "../net/locality.ts";
import { configuredWorkers, type Host, listedMasters } from "../hosts/host.ts";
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

/** `host:port` of a JobManager, `host-N` of a TaskManager. */
export function daemonName({ kind, host: { name: host }, instance }: FlinkDaemon): string {
  return kind === "jobmanager"
    ? formatHostPort({ host, port: instance })
    : `${normalHost(host)}-${instance}`;
}
