/**
 * `add-host --all`. ZooKeeper lists the services, but only their own directories have their configuration. So the
 * command finds each directory in the arguments of a running master, and runs itself there.
 * @module
 */
import { LONGEST_UNIT_WAIT_MS } from "../../../base/clock.ts";
import { EXIT_NOT_COMPLETED } from "../../../base/exit_codes.ts";
import { printable } from "../../../base/text/printable.ts";
import { quoted } from "../../../base/text/shell_word.ts";
import type { Configuration } from "../../../config/configuration.ts";
import type { HostPort } from "../../../config/values/host_port.ts";
import { refusal } from "../../../hosts/addition/placement.ts";
import { findDirectory, type ServiceDirectory } from "../../../hosts/addition/service_directory.ts";
import { clusterHosts } from "../../../hosts/deploy/deploy.ts";
import { OperationError } from "../../../hosts/errors.ts";
import { type Host, locateHosts } from "../../../hosts/host.ts";
import { includes } from "../../../hosts/init/placement.ts";
import type { Operation } from "../../../hosts/installation.ts";
import { openServerOperation } from "../../../hosts/servers/planned_restart.ts";
import { runShell } from "../../../hosts/ssh.ts";
import type { CommandContext } from "../../command_context.ts";
import { listOtherServices } from "./other_services.ts";

/** Tells a run for one of several services that it is no error if that service does not use the hosts. */
const OF_ALL = "MASTERD_ADD_HOST_OF_ALL";

interface AllServices extends Operation {
  readonly configuration: Configuration;
  /** The arguments of the command, without `--all`. */
  readonly args: readonly string[];
  readonly replaces?: string;
  readonly isDryRun: boolean;
  readonly hasOwnServers: boolean;
  /** Runs the command for the service of this directory. */
  readonly addHere: (options: { isDryRun: boolean }) => Promise<void>;
}

interface Service {
  readonly id: string;
  readonly hasOwnServers: boolean;
  readonly add: (options: { isDryRun: boolean }) => Promise<void>;
}

/** Whether this run is one of several. */
export function isOfAll({ options, environment }: CommandContext): boolean {
  return options.flag("all") || environment[OF_ALL] !== undefined;
}

/** Checks all services before it changes one. The one that runs ZooKeeper is first, because the others follow its servers. */
export async function addToAll(all: AllServices): Promise<void> {
  const { configuration, hasOwnServers, addHere, output, signal } = all;
  const own = { id: configuration.highAvailability.clusterId, hasOwnServers, add: addHere };
  const services = [own, ...await findOthers(all)]
    .toSorted((a, b) => Number(b.hasOwnServers) - Number(a.hasOwnServers));
  for (const { id, add } of services) {
    output.print(printable(`Checking the service ${id}.`));
    await add({ isDryRun: true });
  }
  if (all.isDryRun) return;
  // Until its turn, a service misses the server that was replaced.
  await using _ = await openServerOperation(configuration, { signal });
  for (const { id, add } of services) {
    output.print(printable(`Changing the service ${id}.`));
    await add({ isDryRun: false });
  }
}

async function findOthers(all: AllServices): Promise<Service[]> {
  const { configuration, output, signal } = all;
  const { running, stopped, obstacles } = await listOtherServices(configuration, signal);
  if (obstacles.length > 0) throw refusal(printable(obstacles.join("; ")));
  for (const id of stopped) {
    output.printError(printable(
      `[WARN] ${id} is skipped, because none of its masters runs. Start it, and repeat this command.`,
    ));
  }
  const services: Service[] = [];
  for (const { id, masters } of running) {
    const directory = await locate(masters, all);
    if (directory === undefined) {
      throw refusal(printable(
        `the directory of ${id} was not found on a host of this cluster, or belongs to another user. ` +
          "Run the command without --all in the directory of each service, first in the one that runs ZooKeeper",
      ));
    }
    services.push({
      ...directory,
      id,
      add: (options) => addIn(directory, { ...all, ...options, id }),
    });
  }
  return services;
}

/** Any client of ZooKeeper can register a master, so this logs in only to the hosts of conf. */
async function locate(
  masters: readonly HostPort[],
  all: AllServices,
): Promise<ServiceDirectory | undefined> {
  const known = await clusterHosts(all.configuration, all.installation);
  const places = (await locateHosts(masters)).flatMap((located, index) => {
    const host = located.isLocal
      ? located
      : known.find(({ name }) => includes([{ host: name }], { host: located.name }));
    return host ? [{ host, port: masters[index]!.port }] : [];
  });
  // The host that is replaced may be about to fail.
  const rank = ({ name, isLocal }: Host): number =>
    isLocal
      ? 0
      : all.replaces !== undefined && includes([{ host: all.replaces }], { host: name })
      ? 2
      : 1;
  for (const place of places.toSorted((a, b) => rank(a.host) - rank(b.host))) {
    const directory = await findDirectory(place, all);
    if (directory !== undefined) return directory;
  }
}

async function addIn(
  { host, program, confDir }: ServiceDirectory,
  { id, args, isDryRun, ssh, output, signal }: AllServices & { id: string },
): Promise<void> {
  const argv = [
    ...["env", "-u", "MASTERD_HOME", "-u", "MASTERD_CONF_DIR", "-u", "MASTERD_BIN", `${OF_ALL}=1`],
    ...[program, "add-host", ...args, ...isDryRun ? ["--dry-run"] : [], "--config-dir", confDir],
  ];
  const { failure } = await runShell(host, `cd / && ${argv.map(quoted).join(" ")}`, {
    // The command limits each of its steps.
    ssh: { ...ssh, timeoutMs: LONGEST_UNIT_WAIT_MS },
    onLine: (line, stream) => output[stream === "output" ? "print" : "printError"](line),
    signal,
  });
  if (failure === undefined) return;
  const place = printable(`${id} (${confDir} on ${host.name})`);
  if (isDryRun) throw refusal(`the service ${place} cannot be changed; see above`);
  throw new OperationError(
    `The service ${place} is not completely changed. Fix the problem above, and repeat this command.`,
    { exitCode: EXIT_NOT_COMPLETED },
  );
}
