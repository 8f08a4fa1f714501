import { formatProblem } from "../../base/config_error.ts";
import { listed } from "../../base/text/phrases.ts";
import type { Configuration } from "../../config/configuration.ts";
import type { LoadedConfiguration } from "../../config/read_configuration.ts";
import { findDisks } from "../../os/disk_space.ts";
import { type PreflightOptions, runPreflight } from "../preflight/preflight.ts";
import { checkProtection } from "../preflight/security_warnings.ts";
import type { HostCheck, MasterSnapshot } from "../snapshot.ts";

const LOW_SPACE_MIB = 64;

/** Checks what the masters of this host need, and its configuration. */
export async function checkHost(
  loaded: LoadedConfiguration,
  masters: readonly MasterSnapshot[],
  { omit, ...options }: PreflightOptions & { omit: (note: string) => void },
): Promise<HostCheck> {
  const { configuration } = loaded;
  const missing = masters.filter(({ isLocal, isListed, answer }) =>
    isLocal && isListed && answer.kind !== "master"
  );
  const { env: { pidDir, logDir }, highAvailability: { storageDir } } = configuration;
  const paths = [pidDir, logDir, ...(storageDir?.scheme === "file" ? [storageDir.path] : [])];
  const disks = await findDisks(paths, options);
  if (disks.length === 0) {
    omit(`the file systems of ${listed(paths)} were not checked (df has failed, or hangs)`);
  }
  const skipsCapabilities = masters.some(({ isLocal, answer }) =>
    isLocal && answer.kind === "master" &&
    (answer.status.virtualIps !== undefined || answer.status.startsAtBoot)
  );
  const { problems, warnings } = await runPreflight(loaded, { ...options, skipsCapabilities });
  // What a master of this host reports has a finding of its own.
  const reported = masters.flatMap(({ isLocal, configuration }) =>
    isLocal ? [...configuration?.unusable ?? [], ...configuration?.expiring ?? []] : []
  );
  return {
    name: Deno.hostname(),
    takenPorts: takenPorts(configuration, missing),
    fullRanges: fullRanges(configuration, missing.length),
    fullDisks: disks.filter(({ freeMiB }) => freeMiB < LOW_SPACE_MIB),
    warnings: [...problems, ...loaded.warnings, ...warnings].map(formatProblem)
      .filter((warning) => !reported.some((fact) => warning.includes(fact))),
    unprotected: checkProtection(loaded).map(formatProblem),
  };
}

type Ports = Pick<Configuration, "highAvailability" | "jobmanager" | "rest">;

/**
 * Finds web UI ports that other programs use, although a master of this host that is not running needs
 * them. Registered masters are skipped: they may use their port themselves even if they do not answer.
 */
export function takenPorts(
  { rest }: Ports,
  missing: readonly MasterSnapshot[],
): HostCheck["takenPorts"] {
  if ((rest.bindPort ?? rest.portRange) !== undefined) return [];
  return missing.filter(({ isRegistered }) => !isRegistered).flatMap(({ name }) => {
    const port = Number(/:(\d+)$/.exec(name)?.[1] ?? 0);
    return port === 0 || isFree(port, rest.bindAddress) ? [] : [{ master: name, port }];
  });
}

/** Finds port ranges with fewer free ports than the masters that must still start need. */
export function fullRanges(
  { highAvailability: { mode, jobmanagerPort }, jobmanager, rest }: Ports,
  needed: number,
): HostCheck["fullRanges"] {
  if (needed === 0) return [];
  const rpc = mode.kind === "none"
    ? { key: "jobmanager.rpc.port", range: String(jobmanager.rpcPort), ports: [jobmanager.rpcPort] }
    : {
      key: "high-availability.jobmanager.port",
      range: jobmanagerPort.text,
      ports: jobmanagerPort.ports(),
    };
  const ranges = [
    { ...rpc, host: jobmanager.bindHost },
    ...(rest.bindPort === undefined ? [] : [{
      key: "rest.bind-port",
      range: rest.bindPort.text,
      ports: rest.bindPort.ports(),
      host: rest.bindAddress,
    }]),
  ];
  return ranges.flatMap(({ key, range, ports, host }) => {
    const free = countFree(ports, { needed, host });
    return free >= needed ? [] : [{ key, range, needed, free }];
  });
}

/** Stops counting at `needed`. */
function countFree(
  ports: Iterable<number>,
  { needed, host }: { needed: number; host: string | undefined },
): number {
  let free = 0;
  for (const port of ports) {
    if (port === 0) return needed;
    if (isFree(port, host)) free += 1;
    if (free === needed) break;
  }
  return free;
}

/** Whether a server can use the port; binds it for a moment. */
function isFree(port: number, hostname = "0.0.0.0"): boolean {
  try {
    Deno.listen({ hostname, port }).close();
    return true;
  } catch (error) {
    // The master may run as another user, with permission for addresses that this user cannot bind.
    return !(error instanceof Deno.errors.AddrInUse);
  }
}
