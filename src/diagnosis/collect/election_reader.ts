import {
  isZkError,
  joinPath,
  retryOnConnectionLoss,
  type Stat,
  statIfAllowed,
  type Watcher,
  type ZooKeeper,
} from "#zookeeper";
import { inParallel } from "../../base/async/in_parallel.ts";
import { isForeign, isPublisher } from "../../election/candidates.ts";
import { readHistory } from "../../election/history_node.ts";
import { parseObject } from "../../base/json_document.ts";
import { latchQueue } from "../../election/latch_order.ts";
import type { ElectionLayout } from "../../election/layout.ts";
import { isRemoval, readMaintenance } from "../../election/maintenance.ts";
import { readProgramStop } from "../../election/program/records.ts";
import { isRetired } from "../../election/retirement.ts";
import { formatSessionId } from "../../zookeeper/relay/session_text.ts";
import type { ElectionFacts, OpenClaim, Refusal, Registration } from "../snapshot.ts";
import { shortText } from "../../base/text/printable.ts";
import { readClaims } from "../../election/claims.ts";

/** The candidates, registrations and past leaders of an election. */
export type Candidates =
  & Required<
    Pick<ElectionFacts, "queue" | "registrations" | "history" | "refusals">
  >
  & Pick<ElectionFacts, "maintenance" | "removals" | "programStop" | "isRetired" | "claims">;

/** More nodes than any cluster has; limits the reads if another program creates many nodes there. */
const MAX_READ = 200;
const PARALLEL_READS = 20;
/** Bytes kept of each node; much more than a registration needs. */
const MAX_DATA = 10_000;

/**
 * Reads the candidates of an election repeatedly with one session. The content of latch nodes and
 * registrations never changes, so each node is read only once.
 */
export class ElectionReader {
  readonly #zk: ZooKeeper;
  readonly #layout: ElectionLayout;
  // Shared by all reads: a new watcher for each read would stay registered until the next change.
  readonly #watch = (): void => this.#onChange?.();
  #onChange: (() => void) | undefined;
  #latchNodes: Nodes = new Map();
  #masterNodes: Nodes = new Map();

  constructor(zk: ZooKeeper, layout: ElectionLayout) {
    this.#zk = zk;
    this.#layout = layout;
  }

  /** Reads all nodes. Until the next read, `onChange` is called when one of them changes. */
  async read(signal: AbortSignal, onChange?: () => void): Promise<Candidates> {
    this.#onChange = onChange;
    return await retryOnConnectionLoss(() => this.#read(signal), { signal });
  }

  async #read(signal: AbortSignal): Promise<Candidates> {
    const { latch, masters, connectionInfo, history: historyPath } = this.#layout;
    const options = { watch: this.#watch, signal };
    const refusals: Refusal[] = [];
    const [latchNames, masterNames, information, history, maintenance, programStop, claims] =
      await Promise
        .all([
          this.#children(latch, refusals, options),
          this.#children(masters, refusals, options),
          statIfAllowed(this.#zk, connectionInfo, options).then((stat) =>
            stat === "denied" ? undefined : stat
          ),
          permitted(
            "read",
            historyPath,
            refusals,
            () => readHistory(this.#zk, historyPath, options),
          ),
          readMaintenance(this.#zk, { layout: this.#layout, ...options }),
          readProgramStop(this.#zk, { layout: this.#layout, ...options }),
          this.#openClaims(refusals, options),
        ]);
    const places = latchQueue(latchNames).candidates.slice(0, MAX_READ);
    this.#latchNodes = await this.#readNew(latch, places, this.#latchNodes, refusals, signal);
    const known = masterNames.slice(0, MAX_READ);
    this.#masterNodes = await this.#readNew(masters, known, this.#masterNodes, refusals, signal);
    const sessions = new Set(this.#masterNodes.values().map((node) => node?.stat.ephemeralOwner));
    const queue = places.flatMap((name) => {
      const node = this.#latchNodes.get(name);
      if (node === undefined) return [];
      const { data, stat: { czxid: epoch, ephemeralOwner: owner } } = node;
      const path = joinPath(latch, name);
      const text = data && new TextDecoder().decode(data);
      return [{
        participant: shortText(text ?? "") || path,
        path,
        epoch,
        ...(owner === 0n ? {} : { session: formatSessionId(owner) }),
        isMaster: owner !== 0n && sessions.has(owner),
        isPublished: isPublisher(owner, information?.ephemeralOwner),
        ...(owner !== 0n && text !== undefined && isForeign(text) ? { isForeign: true } : {}),
      }];
    });
    const registrations = newestRegistrations([...this.#masterNodes.values()]);
    const mark = masterNames.length === 0 &&
      await permitted("read", masters, [], () => this.#zk.getData(masters, { signal }));
    return {
      ...(mark && isRetired(mark) && { isRetired: true }),
      queue,
      registrations,
      history: history ?? [],
      refusals,
      ...Object.groupBy(maintenance, (entry) => isRemoval(entry) ? "removals" : "maintenance"),
      ...(programStop && { programStop }),
      ...(claims.length > 0 && { claims }),
    };
  }

  async #openClaims(
    refusals: Refusal[],
    options: { watch: Watcher; signal: AbortSignal },
  ): Promise<OpenClaim[]> {
    const { claims: path } = this.#layout;
    const all = await permitted("read", path, refusals, () => readClaims(this.#zk, path, options));
    return (all ?? []).filter(({ claim }) => !claim.settledBy).slice(0, MAX_READ)
      .map(({ claim }) => ({
        participant: claim.participant,
        unreleased: claim.unreleased?.reason,
      }));
  }

  async #children(
    path: string,
    refusals: Refusal[],
    options: { watch: Watcher; signal: AbortSignal },
  ): Promise<readonly string[]> {
    // exists() also watches for the creation of the node; getChildren() fails without it.
    if (await statIfAllowed(this.#zk, path, options) === undefined) return [];
    const list = () => this.#zk.getChildren(path, options);
    return (await permitted("list", path, refusals, list))?.children ?? [];
  }

  async #readNew(
    parent: string,
    names: readonly string[],
    known: Nodes,
    refusals: Refusal[],
    signal: AbortSignal,
  ): Promise<Nodes> {
    const found = new Map<string, Node | undefined>();
    await inParallel(names, PARALLEL_READS, async (name) => {
      const path = joinPath(parent, name);
      found.set(name, known.get(name) ?? await this.#readNode(path, refusals, signal));
    });
    return found;
  }

  async #readNode(
    path: string,
    refusals: Refusal[],
    signal: AbortSignal,
  ): Promise<Node | undefined> {
    const count = refusals.length;
    const node = await permitted("read", path, refusals, () => this.#zk.getData(path, { signal }));
    if (node !== undefined) return { data: node.data.slice(0, MAX_DATA), stat: node.stat };
    if (refusals.length === count) return undefined;
    const stat = await permitted("read", path, [], () => this.#zk.exists(path, { signal }));
    return stat && { data: undefined, stat };
  }
}

/** Without permission to read it, `data` is undefined. */
type Node = { data: Uint8Array | undefined; stat: Stat };
/** Nodes by name; undefined if the node has disappeared. */
type Nodes = ReadonlyMap<string, Node | undefined>;

/** Returns undefined if the node does not exist, or without permission; then adds a refusal. */
async function permitted<T>(
  act: string,
  path: string,
  refusals: Refusal[],
  read: () => Promise<T>,
): Promise<T | undefined> {
  try {
    return await read();
  } catch (error) {
    if (isZkError(error, "NoAuth")) refusals.push({ act, path });
    else if (!isZkError(error, "NoNode")) throw error;
  }
}

// A restarted master is registered twice until its former session ends.
function newestRegistrations(nodes: readonly (Node | undefined)[]): Registration[] {
  const newest = new Map<string, { czxid: bigint; registration: Registration }>();
  for (const node of nodes) {
    const registration = node && parseRegistration(node);
    if (registration === undefined) continue;
    const { stat: { czxid } } = node!;
    const other = newest.get(registration.participant);
    if (other === undefined || other.czxid < czxid) {
      newest.set(registration.participant, { czxid, registration });
    }
  }
  return [...newest.values()].map(({ registration }) => registration).sort(byParticipant);
}

function parseRegistration({ data, stat }: Node): Registration | undefined {
  const { participant, version, pid, startedAt, memberId, bootId } = parseObject(
    data ?? new Uint8Array(),
  );
  const name = textOf(participant);
  // No master creates a persistent node.
  if (stat.ephemeralOwner === 0n || name === null) return undefined;
  return {
    participant: name,
    session: formatSessionId(stat.ephemeralOwner),
    version: textOf(version),
    pid: typeof pid === "number" && Number.isSafeInteger(pid) ? pid : null,
    startedAt: textOf(startedAt),
    ...(typeof memberId === "string" && typeof bootId === "string" && { memberId, bootId }),
  };
}

function byParticipant(one: Registration, other: Registration): number {
  return one.participant < other.participant ? -1 : 1;
}

function textOf(value: unknown): string | null {
  return typeof value === "string" && value !== "" ? shortText(value) : null;
}
