import { formatHost, type HostPort, parseHostPort } from "../../config/values/host_port.ts";
import type { LeaderAddress } from "../../election/leadership.ts";
import type { ConfiguredMaster } from "./configured_cluster.ts";
import { answering, isAt, masterName, type MasterSnapshot, nameOf } from "../snapshot.ts";
import { isSameName } from "../text.ts";
import type { MasterStatus } from "./master_status.ts";

/** Where a master should answer. */
export interface MasterPlace {
  /** Its line in conf/masters, if there is one. */
  expected: ConfiguredMaster | undefined;
  host: string;
  /** The ports on which it may answer; empty if unknown. */
  ports: readonly number[];
  isRegistered: boolean;
}

/**
 * Returns a place for each line of conf/masters, in their order, then one for each other master that is
 * registered or published. A line without a fixed port gets a registered master of its host.
 */
export function masterPlaces(
  expected: readonly ConfiguredMaster[],
  known: { registered: readonly HostPort[]; leader: HostPort | undefined },
): MasterPlace[] {
  const left = new Map(known.registered.map((place) => [keyOf(place), place]));
  const isFixed = ({ ports }: ConfiguredMaster) => ports.length === 1;
  const take = (place: HostPort) => left.delete(keyOf(place));
  const fixed = new Map(
    expected.filter(isFixed).map((master): [ConfiguredMaster, MasterPlace] => {
      const { host, ports } = master;
      const isRegistered = take({ host, port: ports[0]! });
      return [master, { expected: master, host, ports, isRegistered }];
    }),
  );
  const places = expected.map((master) => {
    const place = fixed.get(master);
    if (place !== undefined) return place;
    const found = [...left.values()].find(({ host }) => isSameName(host, master.host));
    if (found !== undefined) take(found);
    const ports = found === undefined ? master.ports : [found.port];
    return { expected: master, host: master.host, ports, isRegistered: found !== undefined };
  });
  return [...places, ...otherPlaces([...left.values()], places, known.leader)];
}

function otherPlaces(
  registered: readonly HostPort[],
  places: readonly MasterPlace[],
  leader: HostPort | undefined,
): MasterPlace[] {
  const others = registered.map((place) => otherPlace(place, true));
  if (leader === undefined) return others;
  const isKnown = [...places, ...others].some(({ host, ports }) =>
    isSameName(host, leader.host) && ports.includes(leader.port)
  );
  return isKnown ? others : [...others, otherPlace(leader, false)];
}

function otherPlace({ host, port }: HostPort, isRegistered: boolean): MasterPlace {
  return { expected: undefined, host, ports: [port], isRegistered };
}

/** Parses the names that masters wrote into ZooKeeper; skips invalid ones. */
export function parsePlaces(candidates: readonly string[]): HostPort[] {
  return candidates.flatMap((participant) => {
    try {
      const place = parseHostPort(participant);
      return place.port === 0 ? [] : [place];
    } catch {
      return []; // another program may have written it
    }
  });
}

/** The address of the published leader; undefined if invalid: another program may have written it. */
export function leaderPlace(
  details: Pick<LeaderAddress, "host" | "webuiPort"> | undefined,
): HostPort | undefined {
  return details && parsePlaces([masterName(details)])[0];
}

function keyOf({ host, port }: HostPort): string {
  return `${formatHost(host.toLowerCase())}:${port}`;
}

/** Assigns each line of conf/masters at most one master, and each master one place. */
export function assignPlaces(masters: readonly MasterSnapshot[]): MasterSnapshot[] {
  return withoutDuplicates(withMoved(masters));
}

/** Assigns a master on another port to a line of the same host where no master answers. */
function withMoved(masters: readonly MasterSnapshot[]): MasterSnapshot[] {
  const moved = new Set<MasterSnapshot>();
  const settled = masters.map((master) => {
    const { expected, isRegistered, answer } = master;
    if (expected === undefined || isRegistered || answer.kind === "master") return master;
    const found = masters.find((other) =>
      other.expected === undefined && other.answer.kind === "master" && !moved.has(other) &&
      isSameName(other.host, master.host)
    );
    if (found === undefined) return master;
    moved.add(found);
    return { ...found, expected, isListed: true };
  });
  return settled.filter((master) => !moved.has(master));
}

/** Keeps one place for a process that answers at two; prefers the name that it reports itself. */
function withoutDuplicates(masters: readonly MasterSnapshot[]): MasterSnapshot[] {
  const owners = new Map<string, MasterSnapshot>();
  for (const master of answering({ masters })) {
    const key = processOf(master.status);
    if (!owners.has(key) || isAt(master, master.status.node)) owners.set(key, master);
  }
  return masters.map((master) => {
    if (master.answer.kind !== "master") return master;
    const owner = owners.get(processOf(master.answer.status))!;
    if (owner.host === master.host && owner.port === master.port) return master;
    const fact = `the master ${nameOf(owner)} answers there`;
    return { ...master, answer: { kind: "foreign", fact } };
  });
}

function processOf({ node }: MasterStatus): string {
  const { host, webuiPort, pid, startedAt } = node;
  return [host, webuiPort, pid, startedAt].join(" ");
}
