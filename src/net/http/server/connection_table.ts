export interface ConnectionLimits {
  readonly maxConnections: number;
  readonly maxConnectionsPerAddress: number;
}

/** So many idle connections of an address may be new ones, whose request is about to arrive. */
const SPARED_IDLE = 16;

/** Both sets have the connection first whose state changed longest ago. */
interface Client<C> {
  all: Set<C>;
  idle: Set<C>;
}

/**
 * The connections of a port. At a limit, an old connection gives way to the new one: rejecting the new one
 * would let idle connections lock out health checks, also those from the same proxy.
 */
export class ConnectionTable<C extends { readonly address: string }> {
  readonly #limits: ConnectionLimits;
  readonly #clients = new Map<string, Client<C>>();
  #size = 0;

  constructor(limits: ConnectionLimits) {
    this.#limits = limits;
  }

  /** Adds an idle connection. Returns the one that was removed for it and must be closed. */
  add(connection: C): C | undefined {
    const displaced = this.#displacedBy(connection.address);
    if (displaced !== undefined) this.delete(displaced);
    const client = this.#clients.get(connection.address) ?? { all: new Set(), idle: new Set() };
    this.#clients.set(connection.address, client);
    client.all.add(connection);
    client.idle.add(connection);
    this.#size++;
    return displaced;
  }

  setIdle(connection: C, isIdle: boolean): void {
    const client = this.#clients.get(connection.address);
    if (!client?.all.delete(connection)) return;
    client.all.add(connection);
    if (isIdle) client.idle.add(connection);
    else client.idle.delete(connection);
  }

  delete(connection: C): void {
    const client = this.#clients.get(connection.address);
    if (!client?.all.delete(connection)) return;
    client.idle.delete(connection);
    if (client.all.size === 0) this.#clients.delete(connection.address);
    this.#size--;
  }

  list(which: "all" | "idle"): C[] {
    return this.#clients.values().flatMap((client) => client[which]).toArray();
  }

  #displacedBy(address: string): C | undefined {
    let client = this.#clients.get(address);
    if (client === undefined || client.all.size < this.#limits.maxConnectionsPerAddress) {
      if (this.#size < this.#limits.maxConnections) return undefined;
      client = this.#clients.values().reduce((most, it) => it.all.size > most.all.size ? it : most);
    }
    const [oldest] = client.idle.size > SPARED_IDLE ? client.idle : client.all;
    return oldest;
  }
}
