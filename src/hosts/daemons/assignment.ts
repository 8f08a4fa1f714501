/**
 * Keeps a daemon from starting on a host to which the configuration does not give it, as on a copy of another host. Two
 * ZooKeeper servers with one ID corrupt the data.
 *
 * A name that is not one of this machine proves nothing, because NAT may lead here. So a name is only tested if there is
 * a reason to doubt it, and an ordinary start needs no name server.
 * @module
 */
import { type ResolveHost, resolveHost } from "#zookeeper";
import { abandonAfter } from "../../base/async/abortable.ts";
import { ConfigError, type Problem } from "../../base/config_error.ts";
import type { Environment } from "../../config/environment.ts";
import { localHostTest } from "../../config/local_host.ts";
import { loadMasters, loadWorkers, loadZooCfg } from "../../config/syntax/conf_file.ts";
import type { ZooCfg } from "../../config/zoo_cfg/zoo_cfg.ts";
import { isLoopback, isWildcard, normalHost } from "../../net/locality.ts";
import { hasMachineChanged, ownUnitHost, type UnitHost, unitHostOf } from "./unit_host.ts";

const LOOKUP_LIMIT_MS = 2000;
/** Not by their directory, because a server with its own user reads a copy. */
const FILES = { master: "conf/masters", worker: "conf/workers", server: "conf/zoo.cfg" } as const;

/** A daemon at its start. `host` is the name under which it would appear to others; a worker may have none. */
export type StartingDaemon =
  | { readonly kind: "master" | "worker"; readonly host: string | undefined }
  | { readonly kind: "server"; readonly host: string; readonly id: number };

/** The hosts of each file. Undefined if it cannot be read, which other checks report. */
export type HostLists = Readonly<Record<StartingDaemon["kind"], readonly string[] | undefined>>;

export interface AssignmentFacts {
  readonly lists: HostLists;
  readonly isInUnit: boolean;
  /** Only for a unit that install-units has written. */
  readonly unit?: { readonly recorded: UnitHost; readonly current: UnitHost };
  readonly isLocal: (host: string) => boolean;
  readonly resolve: ResolveHost;
}

type Place = { confDir: string; homeDir: string; environment: Environment };

/** A reason to refuse the start, unless one of these names leads to this machine. */
interface Doubt {
  readonly names: readonly string[];
  readonly reason: string;
  /** No address that arrives late in the boot can be the cause. */
  readonly isLasting?: boolean;
  /** A copy can keep the name of its original, so the name server has the last word. */
  readonly asksFirst?: boolean;
}

/** @throws {ConfigError} if this daemon belongs to another host */
export async function requireOwnDaemon(
  daemon: StartingDaemon,
  place: Place,
): Promise<void> {
  const { environment } = place;
  const recorded = ownUnitHost(environment);
  const isLocal = localHostTest();
  const { host } = daemon;
  // A caller that has logged in under this name knows best.
  const isKnown = host === undefined || isLocal(host) || host === environment.MASTERD_DAEMON_HOST;
  if (recorded === undefined && isKnown) return;
  const problem = await findMisplacement(daemon, {
    lists: await readHostLists(place),
    isInUnit: Boolean(environment.MASTERD_UNIT),
    unit: recorded && { recorded, current: unitHostOf(recorded.name) },
    isLocal,
    resolve: resolveHost,
  });
  if (problem !== undefined) throw new ConfigError([problem]);
}

/** @throws {ConfigError} if zoo.cfg gives this server to another host */
export async function requireOwnServer(
  { servers }: ZooCfg,
  id: number,
  place: Place,
): Promise<void> {
  const host = servers.find((server) => server.id === id)?.host;
  // The start itself rejects an unknown ID. With a file of its own, a server calls itself 0.0.0.0.
  if (host === undefined || isWildcard(host)) return;
  await requireOwnDaemon({ kind: "server", id, host }, place);
}

/** Why a daemon must not start here. With `mayPass`, its unit tries again. */
export async function findMisplacement(
  daemon: StartingDaemon,
  facts: AssignmentFacts,
): Promise<Problem | undefined> {
  for (const doubt of doubtsAbout(daemon, facts)) {
    const place = await locate(doubt, facts);
    // Outside a unit, somebody has just asked for this start, perhaps with a name that only SSH knows.
    if (place === "here" || place === "unknown" && !facts.isInUnit) continue;
    const title = daemon.kind === "server"
      ? `ZooKeeper server ${daemon.id}`
      : `The ${daemon.kind} of ${daemon.host ?? facts.unit?.recorded.name}`;
    const message =
      `${title} was not started, because ${doubt.reason}. To give this host its own ` +
      "daemons, list it in conf, and run masterd apply; " +
      "without SSH, run masterd install-units --local --start here";
    return { message, mayPass: place === "unknown" || !doubt.isLasting };
  }
}

function* doubtsAbout(daemon: StartingDaemon, facts: AssignmentFacts): Generator<Doubt> {
  const { lists, unit } = facts;
  const { kind, host } = daemon;
  const other = host === undefined ? undefined : findOwnName(host, facts);
  if (other) {
    const reason = `this host is ${other.name} in ${FILES[other.kind]}, and not ${host}`;
    yield { names: [host!], reason, isLasting: true };
  }
  if (unit === undefined) return;
  const { recorded, current } = unit;
  const listed = daemon.kind === "server" ? [daemon.host] : lists[kind];
  const isRenamed = recorded.hostname !== current.hostname;
  // The name alone may change during the boot, as with DHCP.
  const isLasting = isRenamed && recorded.machine !== current.machine;
  if (listed !== undefined && !includes(listed, recorded.name)) {
    const reason = `${FILES[kind]} no longer gives it to this host`;
    yield { names: listed, reason, isLasting };
  }
  // Any line gives a host a worker without a name.
  const names = host === undefined ? listed ?? [recorded.name] : [host];
  if (hasMachineChanged(recorded, current)) {
    const reason = `its unit was written for ${recorded.name}, and this host has another ` +
      `${isRenamed ? "name" : "machine ID"}, like a copy of it`;
    yield { names, reason, isLasting, asksFirst: host !== undefined };
  }
  if (recorded.isAddress && !current.isAddress) {
    yield { names, reason: `this host does not have the address ${recorded.name}` };
  }
}

/** A name of this machine in a file that also lists `host`, and so means another host by that. */
function findOwnName(
  host: string,
  { lists, isLocal }: AssignmentFacts,
): { name: string; kind: keyof HostLists } | undefined {
  for (const kind of ["server", "master", "worker"] as const) {
    const hosts = lists[kind] ?? [];
    const name = includes(hosts, host) && hosts.find((one) => !isLoopback(one) && isLocal(one));
    if (name) return { name, kind };
  }
}

async function locate(
  { names, asksFirst }: Doubt,
  { isLocal, resolve }: AssignmentFacts,
): Promise<"here" | "elsewhere" | "unknown"> {
  const hasOwnName = names.some(isLocal);
  if (hasOwnName && !asksFirst) return "here";
  const limit = { act: "Looking up a host", timeoutMs: LOOKUP_LIMIT_MS };
  // Debian maps the name of a host to a loopback address, and a copy keeps that line. So it says nothing.
  const answers = await Promise.all(
    names.map((name) =>
      abandonAfter(() => resolve(name), limit)
        .then((addresses) => addresses.filter((one) => !isLoopback(one)), () => [])
    ),
  );
  if (answers.flat().some(isLocal)) return "here";
  if (answers.every(({ length }) => length > 0)) return "elsewhere";
  return hasOwnName ? "here" : "unknown";
}

/** Reads conf/masters, conf/workers and conf/zoo.cfg. */
export async function readHostLists(
  { confDir, homeDir }: { confDir: string; homeDir: string },
): Promise<HostLists> {
  const hostsOf = (lines: Promise<readonly { host: string }[]>) =>
    lines.then((all) => all.map(({ host }) => host), () => undefined);
  return {
    master: await hostsOf(loadMasters(confDir)),
    worker: await hostsOf(loadWorkers(confDir)),
    server: await hostsOf(loadZooCfg(confDir, { homeDir }).then(({ servers }) => servers)),
  };
}

/** Whether a list has a host, in any notation. */
export function includes(hosts: readonly string[], host: string): boolean {
  return hosts.some((one) => normalHost(one) === normalHost(host));
}
