/**
 * The wait of `maintenance off --wait`. `ssh HOST reboot` returns while the daemons of that host still run, so it is not
 * enough that they are there.
 * @module
 */
import { isZkError, type ZooKeeper } from "#zookeeper";
import { isTimeoutError } from "../../../base/async/abortable.ts";
import { poll } from "../../../base/async/delay.ts";
import { monotonicNow } from "../../../base/clock.ts";
import { duration, listed } from "../../../base/text/phrases.ts";
import { printable } from "../../../base/text/printable.ts";
import { formatAddress, formatHost } from "../../../config/values/host_port.ts";
import { openZooKeeper } from "../../../coordination/command_session.ts";
import { ClusterCollector } from "../../../diagnosis/collect/cluster_collector.ts";
import { loadConfiguredCluster } from "../../../diagnosis/collect/configured_cluster.ts";
import { remainderWithout } from "../../../diagnosis/ensemble/majority.ts";
import { findMaintenance, isRemoval } from "../../../election/maintenance.ts";
import { readMaintenanceState, readProcessesOn } from "../../../election/maintenance_change.ts";
import { StateError } from "../../../state/errors.ts";
import { findServices } from "./find_services.ts";
import type { Request } from "./one_service.ts";
import { askServersOn } from "./quorum.ts";

/** A service that uses the host. Only for another one than the configured, `masterHosts` stands in for conf/masters. */
type User = Request & { id?: string; masterHosts?: readonly string[] };

/** What runs on the host at one moment. */
export interface Sighting {
  /** The daemons that are not back, as phrases. */
  missing: readonly string[];
  /** Its registered masters. `hasRebooted`: since the maintenance began. */
  masters: readonly { process: string; hasRebooted: boolean }[];
  isInMaintenance: boolean;
}

/** Longer than the delay of `shutdown -r`, and than the time for which programs can usually hold up a shutdown. */
const REBOOT_MS = 90_000;
const INTERVAL_MS = 1000;
const READ_LIMIT_MS = 5000;

/** Follows the sightings of one wait, and knows whether the daemons could be those from before a reboot. */
export class ReturnJudge {
  #first: Sighting | undefined;
  #wasMissing = false;

  /** `unproven`: all daemons run, but nothing shows that they have been away. */
  judge(sighting: Sighting): "missing" | "unproven" | "back" {
    const { missing, masters, isInMaintenance } = sighting;
    const first = this.#first ??= sighting;
    this.#wasMissing ||= missing.length > 0;
    if (missing.length > 0) return "missing";
    const isNew = ({ process, hasRebooted }: Sighting["masters"][number]): boolean =>
      hasRebooted || !first.masters.some((one) => one.process === process);
    // Servers and workers do not tell their boot, so a host without a master must be seen away.
    const hasReturned = masters.length > 0 ? masters.every(isNew) : this.#wasMissing;
    return hasReturned || !isInMaintenance ? "back" : "unproven";
  }
}

/** Returns what is still missing after `waitMs`, or undefined if the host is back. Changes nothing. */
export async function waitForHost(request: Request, waitMs: number): Promise<string | undefined> {
  const { name, context, signal } = request;
  const [judge, start] = [new ReturnJudge(), monotonicNow()];
  const rebootMs = Math.min(REBOOT_MS, waitMs);
  await using lookout = new Lookout(request);
  let told: string | undefined;
  const tell = (text: string): void => {
    if (text !== told) context.printError(printable(told = text));
  };
  const look = async (): Promise<string | undefined> => {
    const sighting = await lookout.look();
    const state = typeof sighting === "string" ? "missing" : judge.judge(sighting);
    if (state === "back") return undefined;
    if (state === "unproven" && monotonicNow() - start >= rebootMs) {
      return void tell(`no reboot of ${name} was seen, and its daemons are running`);
    }
    const awaited = typeof sighting === "string" ? sighting : listed(sighting.missing) ||
      `a reboot of ${name} to begin, for at most ${duration(rebootMs)}`;
    tell(`waiting for ${awaited}`);
    return awaited;
  };
  return await poll(look, (awaited) => awaited === undefined, {
    timeoutMs: waitMs,
    intervalMs: INTERVAL_MS,
    signal,
  });
}

/** Keeps a session for the wait. The reboot can end it, and with a single server, ZooKeeper itself. */
class Lookout implements AsyncDisposable {
  readonly #request: Request;
  #zk: ZooKeeper | undefined;
  #users: readonly User[] | undefined;

  constructor(request: Request) {
    this.#request = request;
  }

  /** Returns a phrase if ZooKeeper does not answer. */
  async look(): Promise<Sighting | string> {
    const { configuration: { zookeeper }, context: { options }, signal } = this.#request;
    try {
      const zk = this.#zk ??= await openZooKeeper(zookeeper, { timeoutMs: READ_LIMIT_MS, signal });
      const users = this.#users ??= options.flag("all")
        ? (await findServices(zk, this.#request)).services
        : [this.#request];
      return await sight(zk, this.#request, users);
    } catch (error) {
      signal.throwIfAborted();
      const isOutage = error instanceof StateError || isTimeoutError(error) ||
        isZkError(error, "SessionExpired", "ConnectionLoss");
      if (!isOutage) throw error;
      await this[Symbol.asyncDispose]();
      return error instanceof StateError ? `ZooKeeper (${error.message})` : "ZooKeeper";
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#zk?.close();
    this.#zk = undefined;
  }
}

async function sight(zk: ZooKeeper, request: Request, users: readonly User[]): Promise<Sighting> {
  const servers = await askServersOn(request);
  const all = (await Promise.all(users.map((user) => sightService(zk, user))))
    .filter((one) => one !== undefined);
  const down = all.length > 0 ? remainderWithout(servers).down : [];
  return {
    missing: [
      ...all.flatMap(({ missing }) => missing),
      ...down.map(({ name }) => `the ZooKeeper server ${name}`),
    ],
    masters: all.flatMap(({ masters }) => masters),
    isInMaintenance: all.some(({ isInMaintenance }) => isInMaintenance),
  };
}

/** Undefined for a removed host, which is not expected back. */
async function sightService(zk: ZooKeeper, user: User): Promise<Sighting | undefined> {
  const { name, id, masterHosts } = user;
  const isThere = (address: string): boolean => findMaintenance([{ name }], address) !== undefined;
  const limited = { ...user, timeoutMs: READ_LIMIT_MS };
  const entries = (await readMaintenanceState(zk, limited)).entries.filter((one) =>
    isThere(one.name)
  );
  if (entries.some(isRemoval)) return undefined;
  const running = await readProcessesOn(zk, name, limited);
  const own = masterHosts ? undefined : await loadConfiguredCluster(user.configuration);
  const expected = own
    ? own.masters.filter(({ host, linePort: port }) => isThere(formatAddress({ host, port })))
      .length
    // If none of its masters could be asked, the entry still shows that one ran there.
    : masterHosts!.filter(isThere).length || entries.filter(({ boot }) => boot).length;
  const lacksMaster = new Set(running.map(({ participant }) => participant)).size < expected;
  const lacksWorker = own?.workerHosts.map(formatHost).some(isThere) && await isWorkerMissing(user);
  const place = `${id ? `of ${id} ` : ""}on ${name}`;
  return {
    missing: [
      ...lacksMaster ? [`the master ${place}`] : [],
      ...lacksWorker ? [`the worker ${place}`] : [],
    ],
    masters: running.map(({ participant, process, boot }) => {
      const before = findMaintenance(entries, participant)?.boot;
      return { process, hasRebooted: Boolean(before && boot) && before !== boot };
    }),
    isInMaintenance: entries.length > 0,
  };
}

/** Without a leader, no worker can register. There may be none until this maintenance ends. */
async function isWorkerMissing({ name, configuration, signal }: Request): Promise<boolean> {
  await using collector = await ClusterCollector.open(configuration, { signal });
  const { workers } = await collector.collect({ limitMs: READ_LIMIT_MS, signal });
  return workers?.hosts.some(({ host, registered, expected }) =>
    findMaintenance([{ name }], formatHost(host)) && registered < expected
  ) ?? false;
}
