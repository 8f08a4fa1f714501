import {
  getDataIfExists,
  isZkError,
  joinPath,
  orGone,
  retryOnConnectionLoss,
  statIfAllowed,
  type Watcher,
  type ZooKeeper,
} from "#zookeeper";
import { abandonAfter } from "../../base/async/abortable.ts";
import type { ZooKeeperConfiguration } from "../../config/configuration.ts";
import { encodeJson, parseObject } from "../../base/json_document.ts";
import { electionLayout } from "../../election/layout.ts";
import { createLogger, type Logger } from "../../base/log/logger.ts";
import { nodeAcl } from "../../coordination/zookeeper_access.ts";
import { watchUntil } from "../../election/watch_loop.ts";
import { currentUser, localUser } from "../../os/user_name.ts";

/** Who acts: the name of a token and an IP address, or a user and a host. */
export type Actor = {
  readonly by: string;
  readonly from: string;
  /** The header X-Forwarded-For, which is not verified. */
  readonly forwardedFor?: string;
};

/** An action that is performed in ZooKeeper, where no master sees who asks for it. */
export type AuditRecord = Actor & {
  readonly id: string;
  readonly action: string;
  /** By the clock of the actor. */
  readonly requestedAt: string;
  readonly detail?: string;
};

export interface RecordOptions {
  zookeeper: ZooKeeperConfiguration;
  /** The target or the reason. */
  detail?: string;
  /** The user of this process by default. */
  actor?: Actor;
  /** Whether the action has an effect on a cluster that has never run. Otherwise, a mistyped ID leaves no nodes. */
  createsCluster?: boolean;
  logger?: Logger;
  signal: AbortSignal;
}

const KEPT_RECORDS = 100;
const MAX_DETAIL = 300;
const RECORD_LIMIT_MS = 5000;
const RECORD_NAME = /^record-\d{10}$/;

/**
 * Leaves a record for the audit logs of the masters. It precedes the action, which may be interrupted or have an
 * unknown outcome. A failure is only logged, because it must not keep an operator from repairing the cluster.
 */
export async function recordAction(
  zk: ZooKeeper,
  action: string,
  options: RecordOptions,
): Promise<void> {
  const { logger = createLogger("audit"), signal } = options;
  const record: AuditRecord = {
    id: crypto.randomUUID(),
    action,
    ...options.actor ??
      {
        by: await localUser() ?? await currentUser() ?? `uid ${Deno.uid()}`,
        from: Deno.hostname(),
      },
    requestedAt: new Date().toISOString(),
    detail: options.detail?.slice(0, MAX_DETAIL),
  };
  try {
    await abandonAfter(
      // Readers recognize by its ID a record that was written twice.
      (signal) =>
        retryOnConnectionLoss(() => append(zk, record, { ...options, signal }), { signal }),
      { act: "Writing to ZooKeeper", timeoutMs: RECORD_LIMIT_MS, signal },
    );
  } catch (error) {
    signal.throwIfAborted();
    logger.warn("the action may be missing in the audit log", { action, error: error as Error });
  }
}

async function append(
  zk: ZooKeeper,
  record: AuditRecord,
  { zookeeper, createsCluster, signal }: RecordOptions,
): Promise<void> {
  const { audit } = electionLayout(zookeeper.namespace);
  const acl = nodeAcl(zookeeper);
  if (!await statIfAllowed(zk, audit, { signal })) {
    if (!createsCluster && !await statIfAllowed(zk, zookeeper.namespace, { signal })) return;
    await zk.createPath(audit, { acl, signal });
  }
  const data = encodeJson(record);
  await zk.create(joinPath(audit, "record-"), data, { mode: "persistentSequential", acl, signal });
  const { children } = await zk.getChildren(audit, { signal });
  for (const name of recordNames(children).slice(0, -KEPT_RECORDS)) {
    await orGone(zk.delete(joinPath(audit, name), { signal }));
  }
}

/**
 * Reports each record once, across sessions. The data of their parent names the last one that any master has
 * reported, so that a master that starts reports only those that were written while none was running.
 */
export class AuditRecordReader {
  readonly #path: string;
  readonly #onRecord: (record: AuditRecord) => void;
  #position: { parentId?: bigint; name: string } | undefined;
  #ids: readonly string[] = [];

  constructor(path: string, onRecord: (record: AuditRecord) => void) {
    this.#path = path;
    this.#onRecord = onRecord;
  }

  /** Runs until the session ends or the signal aborts. */
  async follow(zk: ZooKeeper, signal: AbortSignal): Promise<void> {
    await watchUntil(zk, (round) => this.#readNew(zk, round), { signal });
  }

  async #readNew(
    zk: ZooKeeper,
    options: { watch: Watcher; signal: AbortSignal },
  ): Promise<void> {
    const { signal } = options;
    const parent = await getDataIfExists(zk, this.#path, options);
    const parentId = parent?.stat.czxid;
    const [reported = ""] = recordNames([new TextDecoder().decode(parent?.data)]);
    this.#position ??= { parentId, name: reported };
    // The numbers start again below a new parent.
    if (this.#position.parentId !== parentId) this.#position = { parentId, name: "" };
    if (parent === undefined) return;
    const { children } = await zk.getChildren(this.#path, options);
    for (const name of recordNames(children).slice(-KEPT_RECORDS)) {
      if (name <= this.#position.name) continue;
      const node = await zk.getData(joinPath(this.#path, name), { signal }).catch((error) => {
        if (!isZkError(error, "NoNode", "NoAuth")) throw error;
      });
      if (node) this.#report(parseRecord(node.data));
      this.#position.name = name;
    }
    if (this.#position.name <= reported) return;
    await zk.setData(this.#path, new TextEncoder().encode(this.#position.name), { signal });
  }

  #report(record: AuditRecord | undefined): void {
    if (record === undefined || this.#ids.includes(record.id)) return;
    this.#ids = [...this.#ids, record.id].slice(-KEPT_RECORDS);
    this.#onRecord(record);
  }
}

function recordNames(names: readonly string[]): string[] {
  return names.filter((name) => RECORD_NAME.test(name)).sort();
}

function parseRecord(data: Uint8Array): AuditRecord | undefined {
  const texts = Object.entries(parseObject(data))
    .filter((entry): entry is [string, string] =>
      typeof entry[1] === "string" && entry[1].length <= MAX_DETAIL
    );
  const { id, action, by, from, forwardedFor, requestedAt, detail } = Object.fromEntries(texts);
  if (!id || !by || !from || !requestedAt || !action?.match(/^[a-z -]{1,40}$/)) return undefined;
  return { id, action, by, from, forwardedFor, requestedAt, detail };
}
