/** What `add-host` checks before it edits conf: the edited files, the hosts, and what only the operator can provide. */
import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { ConfigError } from "../../../base/config_error.ts";
import { listed } from "../../../base/text/phrases.ts";
import { quoted } from "../../../base/text/shell_word.ts";
import type { Configuration } from "../../../config/configuration.ts";
import { KEYS } from "../../../config/keys.ts";
import { checkFencing } from "../../../diagnosis/preflight/fencing.ts";
import { type AdditionRequest, hostsIn, refusal } from "../../../hosts/addition/placement.ts";
import type { Host } from "../../../hosts/host.ts";
import type { Existing } from "../../../hosts/init/existing.ts";
import type { GeneratedFile } from "../../../hosts/init/generated_files.ts";
import type { InspectedHost } from "../../../hosts/init/host_checks.ts";
import type { HostNeeds } from "../../../hosts/init/host_facts.ts";
import { hostNeeds } from "../../../hosts/init/host_needs.ts";
import { clientPortOf, distinct, hadOwnServers, includes } from "../../../hosts/init/placement.ts";
import type { Operation } from "../../../hosts/installation.ts";
import { requireSafeUnits } from "../../../hosts/program_units/protection.ts";
import { findUnits } from "../../../hosts/units/unit.ts";
import { isLoopback } from "../../../net/locality.ts";
import { deviceFileOf } from "../../../supervisor/fencing/device_file.ts";
import type { CommandContext } from "../../command_context.ts";
import { findDirectories } from "../../configuration_files.ts";
import { checkHosts, validate } from "../init/checks.ts";

export interface AdditionCheck extends Operation {
  readonly request: AdditionRequest;
  /** The configuration before the edit, and its files. */
  readonly configuration: Configuration;
  readonly old: Existing;
  readonly context: CommandContext;
}

/** Throws if the cluster could not run with these files. Returns the new host, if it was inspected. */
export async function checkAddition(
  files: readonly GeneratedFile[],
  check: AdditionCheck,
): Promise<InspectedHost | undefined> {
  const { request, old, context, signal } = check;
  const directories = findDirectories(context);
  const clientPort = clientPortOf({ settings: new Map() }, old);
  requireNetworkNames(check);
  await using cleanup = new AsyncDisposableStack();
  const { loaded, configuration, needs, masters } = await validate(files, {
    ...{ ...directories, clientPort, cleanup, context },
    ...{ extendsConf: true, mayStayOpen: false, warned: new Set<string>() },
  });
  const isNew = ({ name }: Host): boolean => includes([request.host], { host: name });
  const own = masters.map(({ host }) => host).filter(isNew);
  if (own.length > 0) {
    requireSharedStorage(check);
    await requireDeviceFile(check);
    const { problems = [] } = await checkFencing(loaded, signal);
    if (problems.length > 0) throw new ConfigError(problems.map(({ message }) => ({ message })));
  }
  if (context.options.flag("skip-checks")) return undefined;
  const inspected = await checkHosts(await besideDaemons(needs, { ...check, clientPort }), {
    ...check,
    confDir: directories.confDir,
    draftDir: configuration.confDir,
    closing: "closed",
  });
  requireEmptyServers(inspected, check);
  if (own.length > 0) await requireSafeUnits(configuration, { ...check, hosts: own });
  return inspected.find(({ host }) => isNew(host));
}

function requireNetworkNames({ request, old }: AdditionCheck): void {
  const local = hostsIn(old).find(({ host }) => isLoopback(host));
  if (local === undefined || isLoopback(request.host.host)) return;
  throw refusal(
    `conf names ${local.host}, which is a different machine on each host. ` +
      "Stop the cluster, and run masterd init with the names of all hosts",
  );
}

/** The default storage of a single host is a directory of its installation, which no other master could read. */
function requireSharedStorage({ configuration, old, installation }: AdditionCheck): void {
  const { scheme, path = "" } = configuration.highAvailability.storageDir ?? {};
  const { homeDir } = installation;
  const isLocal = scheme === "file" && resolve(homeDir, path).startsWith(join(homeDir, "/"));
  if (!isLocal || distinct(old.masters).length > 1 || isLoopback(old.masters[0]!.host)) return;
  throw refusal(
    `the state is in ${path}, which only one host can read. First run masterd stop-cluster, ` +
      `start-zookeeper-quorum and state move zookeeper:, set ${KEYS.storageDir.name}: "zookeeper:", ` +
      "and run masterd start-cluster",
  );
}

async function requireDeviceFile(
  { request: { host }, configuration }: AdditionCheck,
): Promise<void> {
  if (configuration.fencing === undefined) return;
  const path = await deviceFileOf(host.host, configuration.confDir);
  if (existsSync(path)) return;
  throw refusal(
    `no master could fence ${host.host}. Write the options of its device into ${quoted(path)}, ` +
      "as for the other hosts, and repeat this command",
  );
}

/** The hosts of a running cluster differ from those of `init`: their daemons have the ports and directories. */
async function besideDaemons(
  needs: readonly HostNeeds[],
  check: AdditionCheck & { clientPort: number },
): Promise<HostNeeds[]> {
  const { request: { replaces }, configuration, old, installation } = check;
  const before = await hostNeeds(configuration, { ...installation, clientPort: check.clientPort });
  const hasUnits = (await findUnits(installation)).some(({ systemd }) =>
    systemd.scope === "system"
  );
  const all = needs.map((one): HostNeeds => {
    const isSuccessor = replaces !== undefined &&
      includes([{ host: replaces }], { host: one.host.name });
    const former = isSuccessor ? undefined : before.find(({ host }) => host.key === one.host.key);
    const isOpen = (port: number) => former?.ports.some((other) => other.port === port);
    return {
      ...one,
      usesUnits: one.usesUnits || hasUnits,
      // The host that is replaced may have the address, and is not inspected.
      virtualIps: replaces === undefined ? one.virtualIps : undefined,
      ports: one.ports.map((port) => isOpen(port.port) ? { ...port, isOwn: true } : port),
      isMember: former !== undefined,
      isUnchanged: one.ports.every(({ port }) => isOpen(port)) && former !== undefined,
    };
  });
  // The zoo.cfg of a service that uses other servers may be the example.
  return hadOwnServers(old)
    ? all
    : all.filter(({ host }) => !isLoopback(host.name) || host.isLocal);
}

/** A new server with data of its own could be elected, and would then overwrite that of the cluster. */
function requireEmptyServers(hosts: readonly InspectedHost[], { old }: AdditionCheck): void {
  const places = hosts.filter(({ host, server }) =>
    server && !includes(old.servers, { host: host.name })
  )
    .flatMap(({ host, storedData, dataDirs = [] }) =>
      storedData.filter(({ path }) => dataDirs.includes(path)).map(({ path }) =>
        `${path} on ${host.name}`
      )
    );
  if (places.length === 0) return;
  throw refusal(
    `a new ZooKeeper server would start with the data in ${listed(places)}. ` +
      "Move version-2 and myid out of there, and repeat this command",
  );
}
