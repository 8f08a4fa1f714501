import * as v from "valibot";
import { type Acl, isZkError, joinPath, orGone, parentPath, type ZooKeeper } from "#zookeeper";
import { abandonAfter } from "../../base/async/abortable.ts";
import { encodeJson, parseObject } from "../../base/json_document.ts";
import type { Logger } from "../../base/log/logger.ts";
import { orAbsent, tryParse, validItems } from "../../base/schema.ts";
import {
  isOperationMark,
  operationOf,
  type OperationScope,
} from "../../coordination/planned_operation.ts";
import type { SessionSource } from "../../coordination/services.ts";
import { nextVersion } from "../../zookeeper/wire/constants.ts";
import { Announced, NOTHING_ANNOUNCED } from "./changes.ts";
import { NotifyEvent, randomToken } from "./event.ts";
import { MAX_WAITING } from "./outbox.ts";
import { followByEachSession, type Watching, watchUntil } from "../../election/watch_loop.ts";

const FORMAT = 1;
const REQUEST_LIMIT_MS = 2000;
/** A crash changes the list of members. Reading it must not compete with the requests of the failover. */
const READ_DELAY_MS = 200;

export type NotifyRecord = v.InferOutput<typeof NotifyRecord>;
const NotifyRecord = v.object({
  /** Starts the ID of the next event, and changes with `announced`. Masters that lose ZooKeeper all know it. */
  token: v.pipe(v.string(), v.regex(/^\w{1,40}$/)),
  announced: Announced,
  /** The token with which masters last reported the lack of a leader alone, once that is part of `announced`. */
  leaderlessToken: orAbsent(v.string()),
  /** Events that are not finished, in their order, and the member that delivers each. */
  pending: validItems(v.object({ member: v.string(), event: NotifyEvent }), MAX_WAITING),
});

export function newRecord(): NotifyRecord {
  return { token: randomToken(), announced: NOTHING_ANNOUNCED, pending: [] };
}

export function encodeRecord(record: NotifyRecord): Uint8Array {
  return encodeJson({ format: FORMAT, ...record, pending: record.pending.slice(-MAX_WAITING) });
}

/** Replaces invalid data by a new record. Throws for the format of a newer version, which must not be overwritten. */
export function decodeRecord(data: Uint8Array): NotifyRecord {
  const document = parseObject(data);
  if (typeof document.format === "number" && document.format !== FORMAT) {
    throw new Error("The record of notifications was written by another version of masterd");
  }
  return tryParse(NotifyRecord, document) ?? newRecord();
}

/** The record as one session has read it. */
export interface RecordView {
  zk: ZooKeeper;
  record: NotifyRecord;
  version: number;
  /** The sessions of masters with a notify command, as names of ephemeral nodes. */
  members: readonly string[];
  /** The member of this session. */
  own: string;
  /** What an operator is restarting or moving, if anything. */
  operation: OperationScope | undefined;
}

/** The `host:port` of a member. */
export function masterOf(member: string): string {
  return member.slice(0, member.lastIndexOf("@"));
}

export interface SharedRecordOptions {
  source: SessionSource;
  path: string;
  acl: readonly Acl[];
  /** `host:port`. */
  master: string;
  logger: Logger;
}

/** The node in which masters agree who reports an event: the one whose conditional write succeeds. */
export class SharedRecord {
  readonly #options: SharedRecordOptions;
  #view: RecordView | undefined;

  constructor(options: SharedRecordOptions) {
    this.#options = options;
  }

  /** Undefined without a connection, and if the record cannot be read. */
  get view(): RecordView | undefined {
    return this.#view?.zk.state.kind === "connected" ? this.#view : undefined;
  }

  /** Keeps this master a member and `view` current, until the signal aborts. */
  async follow(signal: AbortSignal): Promise<void> {
    const { source, logger } = this.#options;
    const settleMs = () => READ_DELAY_MS;
    const follow = (zk: ZooKeeper, signal: AbortSignal) =>
      watchUntil(zk, (round) => this.#read(zk, round), { settleMs, signal }).catch((error) => {
        if (!signal.aborted) this.#view = undefined;
        throw error;
      });
    const failure = "cannot read the record of notifications; duplicates are possible";
    await followByEachSession({ source, follow, failure, logger }, signal);
  }

  /** Lets the others take over from a master that keeps running without a notify command. */
  async leave(): Promise<void> {
    const { path, logger } = this.#options;
    if (this.#view === undefined) return;
    const { zk, own } = this.#view;
    const remove = (signal: AbortSignal) => orGone(zk.delete(joinPath(path, own), { signal }));
    await abandonAfter(remove, { act: "Writing to ZooKeeper", timeoutMs: REQUEST_LIMIT_MS })
      .catch((error) => logger.warn("cannot leave the masters that notify", { error }));
  }

  /** Whether ZooKeeper confirms that this master delivers the event next. After a freeze, `view` is out of date. */
  async isNext({ id }: NotifyEvent, signal: AbortSignal): Promise<boolean> {
    if (this.view === undefined) return false;
    const { zk, own } = this.view;
    const read = async (signal: AbortSignal) => {
      const [first] = decodeRecord((await zk.getData(this.#options.path, { signal })).data).pending;
      return first?.member === own && first.event.id === id;
    };
    // The event stays in the record, and follow() reports what is wrong with that.
    return await abandonAfter(read, {
      act: "Reading from ZooKeeper",
      timeoutMs: REQUEST_LIMIT_MS,
      signal,
    }).catch(() => false);
  }

  /** Returns false if another master has written first. If this rejects, the next read shows the outcome. */
  async write(view: RecordView, record: NotifyRecord, signal: AbortSignal): Promise<boolean> {
    const { zk, version } = view;
    const set = (signal: AbortSignal) =>
      zk.setData(this.#options.path, encodeRecord(record), { version, signal });
    try {
      await abandonAfter(set, { act: "Writing to ZooKeeper", timeoutMs: REQUEST_LIMIT_MS, signal });
    } catch (error) {
      if (isZkError(error, "BadVersion", "NoNode")) return false;
      throw error;
    }
    if (this.#view?.zk === zk && this.#view.version === version) {
      this.#view = { ...this.#view, record, version: nextVersion(version) };
    }
    return true;
  }

  async #read(zk: ZooKeeper, options: Watching): Promise<void> {
    const { path, master } = this.#options;
    const { signal } = options;
    await zk.connected({ signal });
    const own = `${master}@${zk.credentials.id.toString(16)}`;
    while (true) {
      // In this order, the member of a pending event is missing only if it has left.
      const node = await orGone(zk.getData(path, options));
      const children = (await orGone(zk.getChildren(path, options)))?.children ?? [];
      const members = children.filter((child) => !isOperationMark(child));
      if (node !== undefined && members.includes(own)) {
        const record = decodeRecord(node.data);
        const operation = operationOf(children);
        this.#view = { zk, record, version: node.stat.version, members, own, operation };
        return;
      }
      await this.#join(zk, own, signal);
    }
  }

  async #join(zk: ZooKeeper, member: string, signal: AbortSignal): Promise<void> {
    const { path, acl } = this.#options;
    const unlessExists = (error: unknown) => {
      if (!isZkError(error, "NodeExists")) throw error;
    };
    await zk.createPath(parentPath(path), { acl, signal });
    await zk.create(path, encodeRecord(newRecord()), { acl, signal }).catch(unlessExists);
    await zk.create(joinPath(path, member), new Uint8Array(), { mode: "ephemeral", acl, signal })
      .catch(unlessExists);
  }
}
