/** What is known about a host besides its name. */
export interface HostIdentity {
  /** Whether it is this machine. */
  isLocal: boolean;
  /** Addresses that no other host has; empty if they are not known. */
  addresses: readonly string[];
}

/** The workers of one host of conf/workers. */
export interface HostWorkers {
  /** The first spelling in conf/workers. */
  host: string;
  expected: number;
  registered: number;
  /** Other host names whose workers are assumed to run on this host. */
  assumed: readonly string[];
}

export interface WorkerCount {
  hosts: readonly HostWorkers[];
  /** Hosts that are not in conf/workers, and the number of their workers. */
  others: ReadonlyMap<string, number>;
  registered: number;
}

interface Row extends Omit<HostWorkers, "assumed"> {
  identity: HostIdentity;
  assumed: Set<string>;
}

/**
 * Counts workers by the hosts of conf/workers. A worker registers with its own host name, which may differ
 * from the one in conf/workers; then the addresses are compared. Only if one of them is unknown, too, the worker
 * is assumed to be one that is missing.
 */
export function countWorkers(
  expectedHosts: readonly string[],
  registeredHosts: readonly string[],
  identify: (host: string) => HostIdentity,
): WorkerCount {
  const rows = rowsOf(expectedHosts, identify);
  const index = indexOf(rows);
  const matches = new Map([...new Set(registeredHosts)].map((host) => {
    const identity = identify(host);
    const candidates = lookupKeys(host, identity).flatMap((key) => index.get(key) ?? []);
    return [host, { host, identity, candidates }];
  }));
  const unmatched = registeredHosts.map((host) => matches.get(host)!)
    .filter(({ candidates }) => !countFor(candidates));
  const others = new Map<string, number>();
  for (const { host, identity } of unmatched) {
    const row = rows.find((row) => lacksWorkers(row) && mayBeSameHost(identity, row.identity));
    if (row === undefined) others.set(host, (others.get(host) ?? 0) + 1);
    else {
      row.registered += 1;
      row.assumed.add(host);
    }
  }
  const hosts = rows.map(({ host, expected, registered, assumed }) => (
    { host, expected, registered, assumed: [...assumed] }
  ));
  return { hosts, others, registered: registeredHosts.length };
}

function rowsOf(
  hosts: readonly string[],
  identify: (host: string) => HostIdentity,
): Row[] {
  const rows: Row[] = [];
  const byName = new Map<string, Row>();
  let local: Row | undefined;
  for (const host of hosts) {
    const name = host.toLowerCase();
    const identity = identify(host);
    const known = byName.get(name) ?? (identity.isLocal ? local : undefined);
    const row = known ?? { host, identity, expected: 0, registered: 0, assumed: new Set<string>() };
    if (known === undefined) rows.push(row);
    if (identity.isLocal) local = row;
    byName.set(name, row);
    row.expected += 1;
  }
  return rows;
}

function indexOf(rows: readonly Row[]): ReadonlyMap<string, Row[]> {
  const index = new Map<string, Row[]>();
  for (const row of rows) {
    for (const key of indexKeys(row)) index.set(key, [...index.get(key) ?? [], row]);
  }
  return index;
}

/** Keys under which a host of conf/workers is found. */
function indexKeys({ host, identity }: Row): string[] {
  const label = firstLabel(host);
  return [...keysOf(host, identity), ...(label === undefined ? [] : [`label ${label}`])];
}

/** Keys to look up a worker's host, the most reliable first; names may be short or fully qualified. */
function lookupKeys(host: string, identity: HostIdentity): string[] {
  const [name, ...others] = keysOf(host, identity);
  const label = firstLabel(host);
  const short = label === undefined ? `label ${host.toLowerCase()}` : `name ${label}`;
  return [name!, short, ...others];
}

function keysOf(host: string, { isLocal, addresses }: HostIdentity): string[] {
  const found = addresses.map((address) => `address ${address}`);
  return [`name ${host.toLowerCase()}`, ...(isLocal ? ["local"] : []), ...found];
}

/** `w3` of `w3.example.org`; undefined for a short name or an address. */
function firstLabel(host: string): string | undefined {
  const isAddress = /^[\d.]+$/.test(host) || host.includes(":");
  const end = host.indexOf(".");
  return isAddress || end < 1 ? undefined : host.slice(0, end).toLowerCase();
}

/** Counts a worker for one of the rows, preferably one that lacks workers; false if there is no row. */
function countFor(candidates: readonly Row[]): boolean {
  const row = candidates.find(lacksWorkers) ?? candidates[0];
  if (row !== undefined) row.registered += 1;
  return row !== undefined;
}

function lacksWorkers({ expected, registered }: Pick<Row, "expected" | "registered">): boolean {
  return registered < expected;
}

/** Whether the addresses do not rule out that both are the same host. */
function mayBeSameHost(one: HostIdentity, other: HostIdentity): boolean {
  return one.addresses.length === 0 || other.addresses.length === 0;
}
