/** Decides what `add-host` changes in conf: the lists of hosts, the servers and the quorum. It has no effects. */
import { KEYS } from "../../config/keys.ts";
import { formatHost, formatHostPort, splitHostPort } from "../../config/values/host_port.ts";
import { OperationError } from "../errors.ts";
import { confFiles } from "../init/conf_texts.ts";
import type { Existing } from "../init/existing.ts";
import type { GeneratedFile } from "../init/generated_files.ts";
import {
  distinct,
  hadOwnServers,
  type Hosts,
  includes,
  placeHosts,
  placeServers,
} from "../init/placement.ts";
import { changed, type Changes, type ListedHost, type Settings } from "../init/request.ts";

export interface AdditionRequest {
  readonly host: ListedHost;
  readonly isWitness: boolean;
  /** The host whose place it takes, as conf spells it. */
  readonly replaces?: string;
  /** For a service that uses the servers of another one: the hosts of these servers. */
  readonly ensemble?: readonly string[];
}

/** The content of conf after the addition. */
export interface Placement extends Hosts {
  readonly settings: Settings;
  readonly zooSettings: Settings;
}

type ServerChanges = { quorum: readonly string[]; lines: Changes };

const ENSEMBLE_SIZE = 3;

/** Returns conf as it is if the host already has its place. */
export function placeAddedHost(request: AdditionRequest, old: Existing): Placement {
  const hosts = request.replaces === undefined
    ? withHost(request, old)
    : withSuccessor(request, old);
  const { quorum, lines } = !hadOwnServers(old)
    ? followEnsemble(request, old)
    : request.replaces === undefined
    ? addServers(request, old, hosts)
    : replaceServer(request, old);
  const isSame = quorum.join() === quorumOf(old).join();
  const chroot = /\/.*/.exec(old.settings.get(KEYS.quorum.name) ?? "")?.[0] ?? "";
  return {
    ...hosts,
    settings: changed(old.settings, isSame ? [] : [[KEYS.quorum.name, quorum.join() + chroot]]),
    zooSettings: changed(old.zooSettings, lines),
  };
}

/** Gives a server an ID that no server has had, because IDs only rise. */
export function renumberServer(id: number, old: Existing): Placement {
  const line = old.zooSettings.get(`server.${id}`);
  const lines: Changes = [[`server.${id}`, undefined], [`server.${nextId(old)}`, line]];
  return { ...old, zooSettings: changed(old.zooSettings, lines) };
}

/** The files that differ from the existing ones. An empty list needs no file. */
export async function filesOf(placement: Placement, old: Existing): Promise<GeneratedFile[]> {
  return (await confFiles(placement, old, { isSecure: false })).filter(({ text, before, isKept }) =>
    !isKept && (before !== undefined || /^[^#\n]/m.test(text))
  );
}

/** The hosts that conf names, each with its login. */
export function hostsIn(old: Existing): ListedHost[] {
  const { masters, workers = [], witnesses } = old;
  const servers = hadOwnServers(old) ? old.servers : quorumOf(old).map(splitHostPort);
  return distinct([...masters, ...workers, ...witnesses, ...servers.map(({ host }) => ({ host }))]);
}

/** The server of this cluster on a host. */
export function serverOn(host: string, old: Existing): Existing["servers"][number] | undefined {
  return hadOwnServers(old) ? old.servers.find((one) => includes([one], { host })) : undefined;
}

function withHost({ host, isWitness }: AdditionRequest, old: Existing): Hosts {
  const { masters, workers = [], witnesses } = old;
  const line = { ...usualLogin(host, old), ...definedOf(host) };
  if (isWitness) {
    const isListed = includes([...masters, ...workers, ...witnesses], host) || !hadOwnServers(old);
    return { ...old, witnesses: isListed ? witnesses : [...witnesses, line] };
  }
  const isSame = (one: ListedHost) => includes([one], host) && one.port === (host.port ?? one.port);
  if (masters.some(isSame)) return old;
  const next = [...masters, { port: masters[0]?.port, ...line }];
  const placed = placeHosts({ masters: next, settings: new Map() }, old, old.settings);
  return { ...placed, masters: next };
}

/** That of the host's own line in another list, or else the user that all masters have. */
function usualLogin(host: ListedHost, old: Existing): Pick<ListedHost, "user" | "sshPort"> {
  const own = hostsIn(old).find((one) => includes([one], host));
  if (own) return { user: own.user, sshPort: own.sshPort };
  const [first, ...others] = old.masters;
  const common = <Key extends "user" | "sshPort">(key: Key): ListedHost[Key] | undefined =>
    others.every((one) => one[key] === first?.[key]) ? first?.[key] : undefined;
  return { user: common("user"), sshPort: common("sshPort") };
}

function withSuccessor({ host, isWitness, replaces }: AdditionRequest, old: Existing): Hosts {
  const isOld = (one: ListedHost): boolean => includes([one], { host: replaces! });
  if (isWitness && [...old.masters, ...old.workers ?? []].some(isOld)) {
    throw refusal(`${replaces} is no witness. Omit --witness, or remove it with remove-host first`);
  }
  const { port, priority, ...login } = definedOf(host);
  const usual = usualLogin(host, old);
  const replaceIn = (list: readonly ListedHost[], own = {}): ListedHost[] =>
    !isOld(host) && includes(list, host)
      ? list.filter((one) => !isOld(one))
      : list.map((one) => isOld(one) ? { ...one, ...usual, ...login, ...own } : one);
  const masters = replaceIn(old.masters, definedOf({ port, priority }));
  const workers = replaceIn(old.workers ?? []);
  const witnesses = replaceIn(old.witnesses)
    .filter((one) => !includes([one], host) || !includes([...masters, ...workers], host));
  return { masters, workers, witnesses };
}

function addServers(
  { host, isWitness }: AdditionRequest,
  old: Existing,
  hosts: Hosts,
): ServerChanges {
  const same = { quorum: quorumOf(old), lines: [] };
  if (old.servers.length >= ENSEMBLE_SIZE) {
    if (!isWitness || serverOn(host.host, old)) return same;
    const model = old.servers.find(({ isObserver }) => !isObserver)!;
    return {
      quorum: [...same.quorum, addressOn(host.host, old)],
      lines: [[`server.${nextId(old)}`, lineOn(host.host, model, old)]],
    };
  }
  // A server may have a host of its own, which is in no list.
  const all = { ...hosts, workers: [...hosts.workers ?? [], ...old.servers] };
  if (distinct([...all.masters, ...all.workers, ...all.witnesses]).length < ENSEMBLE_SIZE) {
    if (!isWitness) return same;
    throw refusal("a witness needs two other hosts. Add a second master first");
  }
  const placed = placeServers({ masters: hosts.masters, settings: new Map() }, old, all);
  if (placed === undefined) return same;
  return {
    quorum: placed.quorum.split(","),
    lines: [...placed.lines, ["quorumListenOnAllIPs", "true"]],
  };
}

function replaceServer(
  { host: { host }, replaces }: AdditionRequest,
  old: Existing,
): ServerChanges {
  const server = serverOn(replaces!, old);
  if (server === undefined) return { quorum: quorumOf(old), lines: [] };
  const own = serverOn(host, old);
  if (own !== undefined && own !== server) {
    throw refusal(`${host} already has ZooKeeper server ${own.id}. Name a host without a server`);
  }
  return {
    quorum: replaceInQuorum(replaces!, host, old),
    lines: [[`server.${server.id}`, lineOn(host, server, old)]],
  };
}

/** The quorum changes only after the installation that runs the servers has changed them. */
function followEnsemble(
  { host, replaces, ensemble = [] }: AdditionRequest,
  old: Existing,
): ServerChanges {
  const members = ensemble.map((host) => ({ host }));
  const quorum = quorumOf(old);
  const listed = quorum.map(splitHostPort);
  if (!includes(members, host) || includes(listed, host)) return { quorum, lines: [] };
  if (replaces !== undefined && !includes(members, { host: replaces })) {
    return { quorum: replaceInQuorum(replaces, host.host, old), lines: [] };
  }
  const added = members.filter((one) => !includes(listed, one));
  return { quorum: [...quorum, ...added.map(({ host }) => addressOn(host, old))], lines: [] };
}

function replaceInQuorum(former: string, host: string, old: Existing): string[] {
  return quorumOf(old).map((address) => {
    const { port, ...one } = splitHostPort(address);
    if (!includes([one], { host: former })) return address;
    return port === undefined ? formatHost(host) : formatHostPort({ host, port });
  });
}

function addressOn(host: string, old: Existing): string {
  const { port } = splitHostPort(quorumOf(old)[0]!);
  return port === undefined ? formatHost(host) : formatHostPort({ host, port });
}

/** The line of `model` for another host. Its name can occur again after a semicolon, as the address for clients. */
function lineOn(host: string, model: Existing["servers"][number], old: Existing): string {
  const prefix = `${formatHost(model.host)}:`.toLowerCase();
  return old.zooSettings.get(`server.${model.id}`)!.split(";").map((part) =>
    part.toLowerCase().startsWith(prefix)
      ? `${formatHost(host)}:${part.slice(prefix.length)}`
      : part
  ).join(";");
}

function quorumOf({ settings }: Existing): string[] {
  return settings.get(KEYS.quorum.name)?.replace(/\/.*/, "").split(/[\s,]+/).filter(Boolean) ?? [];
}

function nextId({ servers }: Existing): number {
  return Math.max(...servers.map(({ id }) => id)) + 1;
}

function definedOf<T extends object>(line: T): T {
  return Object.fromEntries(Object.entries(line).filter(([, value]) => value !== undefined)) as T;
}

export function refusal(reason: string): OperationError {
  return new OperationError(`Nothing was changed, because ${reason}.`);
}
