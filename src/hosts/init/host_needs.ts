import { join, resolve } from "node:path";
import type { Configuration } from "../../config/configuration.ts";
import { requiredFiles } from "../../config/required_files/required_files.ts";
import { OWN_HOST } from "../../config/sections/service.ts";
import { loadZooCfg } from "../../config/syntax/conf_file.ts";
import type { InstalledPackage } from "../../os/own_program.ts";
import {
  configuredServers,
  configuredWorkers,
  distinctHosts,
  type Host,
  listedMasters,
} from "../host.ts";
import { SERVER_USER } from "../units/unit_file.ts";
import type { HostNeeds } from "./host_facts.ts";
import { findShippedJars } from "../../zookeeper_daemon/shipped_jars.ts";
import { guardedProcess } from "../../supervisor/command_options.ts";

/** Programs that the scripts and the deployment use, and their Debian packages. */
export const TOOLS: ReadonlyMap<string, string> = new Map([
  ["flock", "util-linux"],
  ["setsid", "util-linux"],
  ["xargs", "findutils"],
  ["grep", "grep"],
  ["tar", "tar"],
  ["gzip", "gzip"],
]);

/** What a configuration needs from each of its hosts. */
export async function hostNeeds(
  configuration: Configuration,
  options: {
    homeDir: string;
    clientPort: number;
    package?: InstalledPackage;
    usesUnits?: boolean;
    hasPackageUser?: boolean;
  },
): Promise<HostNeeds[]> {
  const { homeDir, clientPort } = options;
  const { confDir, env, highAvailability, jobmanager, taskmanager, zookeeper } = configuration;
  const masters = await listedMasters(configuration);
  const workers = await configuredWorkers(configuration);
  const servers = await configuredServers({ confDir, homeDir });
  const { dataDir, dataLogDir, isSecure, servers: lines } = await loadZooCfg(confDir, { homeDir });
  const names = new Set([
    ...masters.map(({ host }) => host.name),
    ...zookeeper.servers.map(({ host }) => host),
  ]);
  const storage = highAvailability.storageDir;
  const files = requiredFiles(configuration, homeDir)
    .filter(({ kind, provision }) => kind !== "program" && provision === undefined)
    .flatMap(({ path }) => unlessDeployed(resolve(homeDir, path), homeDir));
  const check = configuration.hostCheck?.target;
  const { watchdog, fencing } = configuration;
  const isShipped = await findShippedJars(homeDir) !== undefined;
  const isEnsemble = servers.length > 1;
  const hostsOf = (daemons: readonly { host: Host }[]): Host[] => daemons.map(({ host }) => host);
  const clients = hostsOf([...masters, ...workers]);
  const [rpcPort = 0, nextRpcPort] = highAvailability.jobmanagerPort.ports();
  const workerPort = {
    port: rpcPort,
    // The master skips the used ports of a range.
    remedy: nextRpcPort === undefined ? "change high-availability.jobmanager.port" : undefined,
    clients: hostsOf(workers),
  };
  const remedy = "choose another with --zookeeper-port, or use that ZooKeeper with --zookeeper";
  const serverPorts = (id: number): HostNeeds["ports"] => [
    { port: clientPort, clients, remedy },
    ...lines.filter((line) => isEnsemble && line.id === id)
      .flatMap(({ peerPort, electionPort }) => [peerPort, electionPort])
      .map((port) => ({ port, clients: hostsOf(servers), remedy, isForServers: true })),
  ];
  return distinctHosts([...clients, ...hostsOf(servers)]).map((host) => {
    const isHere = (daemon: { host: Host }) => daemon.host.key === host.key;
    const server = servers.find(isHere);
    const storageDir = masters.some(isHere) && storage?.scheme === "file"
      ? storage.path
      : undefined;
    const commands = [
      masters.some(isHere) && jobmanager.command ? guardedProcess(jobmanager.command) : undefined,
      masters.some(isHere) && check?.kind === "command" ? check : undefined,
      workers.some(isHere) ? taskmanager.command : undefined,
    ];
    const programs = commands.flatMap((command) =>
      command ? unlessDeployed(command.argv[0], homeDir) : []
    );
    if (options.package) programs.push(join(options.package.directory, "masterd"));
    const directories = [env.pidDir, env.logDir, storageDir, server && join(homeDir, "state")];
    return {
      host,
      homeDir,
      package: options.package,
      usesUnits: options.usesUnits,
      changesUser: jobmanager.command?.user !== undefined &&
        !(taskmanager.command && workers.some(isHere)),
      needsNoCommand: !commands.some(Boolean) &&
        (check !== undefined || ![...masters, ...workers].some(isHere)),
      names: [...names],
      ports: [
        ...masters.filter(isHere).map(({ port }) => ({
          port,
          remedy: "choose another with HOST:PORT",
          clients,
        })),
        ...masters.some(isHere) ? [workerPort] : [],
        ...server ? serverPorts(server.id) : [],
      ],
      servicePort: masters.some(isHere) ? servicePortOf(configuration) : undefined,
      isPortGuessed: configuration.service.address?.port === undefined,
      dataDirs: server &&
        [
          dataDir ?? join(homeDir, "state", `zookeeper-${server.id}`),
          ...dataLogDir ? [dataLogDir] : [],
        ],
      existingServers: servers.length === 0 ? zookeeper.servers : [],
      directories: [...new Set([homeDir, ...directories.filter((path) => path !== undefined)])],
      programs: [...new Set([...TOOLS.keys(), ...programs])],
      // The checks of the configuration cover the files of this host.
      files: masters.some(isHere) && !host.isLocal ? files : [],
      virtualIps: masters.some(isHere) ? configuration.service.virtualIps : [],
      ...fencing && masters.some(isHere) &&
        { fenceAgent: unlessDeployed(fencing.agent, homeDir)[0] },
      ...watchdog && masters.some(isHere) &&
        { watchdog: { ...watchdog, masterCount: masters.filter(isHere).length } },
      server: server &&
        {
          id: server.id,
          ...isSecure && { isSecure },
          kind: isEnsemble || isSecure ? "apache" : zookeeper.server,
          isInEnsemble: isEnsemble,
          isShipped,
          user: isSecure ? SERVER_USER : options.hasPackageUser ? "masterd" : undefined,
        },
      storageDir,
    };
  });
}

/** The published port. A virtual IP address needs none, and then that of the health check is the best guess. */
export function servicePortOf(
  { service: { address, virtualIps }, jobmanager }: Configuration,
): number | undefined {
  // Another host in the address is a proxy, which may use any port of the masters.
  if (!virtualIps?.length) return address?.host.includes(OWN_HOST) ? address.port : undefined;
  const check = jobmanager.command?.ready;
  if (address?.port !== undefined || check?.kind !== "http") {
    return address?.port ?? (check?.kind === "tcp" ? check.port : undefined);
  }
  const { port, protocol } = new URL(check.url);
  return Number(port || (protocol === "https:" ? 443 : 80));
}

/** The program or file, unless the deployment copies it to the host. */
function unlessDeployed(program: string, homeDir: string): string[] {
  const path = program.includes("/") ? resolve(homeDir, program) : program;
  const isDeployed = ["masterd", "bin", "conf"].some((name) =>
    `${path}/`.startsWith(join(homeDir, name, "/"))
  );
  return isDeployed ? [] : [path];
}
