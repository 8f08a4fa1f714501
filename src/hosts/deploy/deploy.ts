import { hasConfFile } from "../../config/syntax/conf_file.ts";
import type { Configuration } from "../../config/configuration.ts";
import { OperationError } from "../errors.ts";
import {
  configuredMasters,
  configuredServers,
  configuredWorkers,
  distinctHosts,
  type Host,
} from "../host.ts";
import type { Installation, Operation } from "../installation.ts";
import { Deployment } from "./deployment.ts";
import { PARTS, readManifest } from "./manifest.ts";

export interface DeployOptions {
  readonly mode?: "deploy" | "dry-run" | "rollback";
  /** Switches the hosts that are ready, even if others have failed. */
  readonly isPartial?: boolean;
}

/** Copies the local installation to other hosts, and prints the result of each. */
export async function deployTo(
  hosts: readonly Host[],
  operation: Operation,
  { mode = "deploy", isPartial }: DeployOptions = {},
): Promise<{ exitCode: number; hasSwitched: boolean }> {
  const { installation, signal } = operation;
  const problem = await whyNotDeployable(installation);
  if (problem !== undefined) throw new OperationError(problem);
  const manifest = () =>
    readManifest(installation.homeDir, { parts: PARTS, version: installation.version, signal });
  await using deployment = new Deployment(hosts, operation);
  try {
    if (mode === "rollback") await deployment.stagePrevious();
    else if (mode === "dry-run") await deployment.preview(await manifest());
    else await deployment.stage(await manifest());
    await deployment.switch({ isPartial, isDryRun: mode === "dry-run" });
    if (mode === "deploy") await deployment.prune();
  } finally {
    deployment.printSummary();
  }
  const hasSwitched = deployment.targets.some(({ progress }) => progress.kind === "switched");
  return { exitCode: deployment.exitCode, hasSwitched };
}

/** Why the local installation cannot be copied to other hosts; undefined if it can. */
export async function whyNotDeployable(
  installation: Installation,
): Promise<string | undefined> {
  const { homeDir, confDir } = installation;
  if (installation.package) {
    return `This masterd belongs to a package. Only ${confDir} can be deployed, without --dry-run and --rollback.`;
  }
  if (!await hasBinary(homeDir)) {
    return `There is no binary ${homeDir}/masterd. In a source tree, run make dist and deploy from the unpacked tarball.`;
  }
  const real = (path: string) => Deno.realPath(path).catch(() => path);
  if (await real(confDir) === await real(`${homeDir}/conf`)) return undefined;
  return `Only ${homeDir}/conf can be deployed, but the configuration directory is ${confDir}.`;
}

export function hasBinary(homeDir: string): Promise<boolean> {
  return Deno.stat(`${homeDir}/masterd`).then(
    ({ isFile, mode }) => isFile && (mode! & 0o111) !== 0,
    () => false,
  );
}

/** The hosts in conf/masters, conf/workers and conf/zoo.cfg. The first line of a remote host sets its login. */
export async function clusterHosts(
  configuration: Configuration,
  installation: Pick<Installation, "homeDir" | "confDir">,
): Promise<Host[]> {
  const daemons = [
    ...await configuredMasters(configuration),
    ...await configuredWorkers(installation),
    ...(await hasConfFile(installation.confDir, "zoo.cfg")
      ? await configuredServers(installation)
      : []),
  ];
  const hosts = distinctHosts(daemons.map(({ host }) => host));
  // Another SSH port may lead to another machine.
  return hosts.filter((host, index) =>
    host.isLocal ||
    !hosts.slice(0, index).some((first) =>
      !first.isLocal && first.name.toLowerCase() === host.name.toLowerCase() &&
      (host.sshPort === undefined || host.sshPort === first.sshPort)
    )
  );
}
