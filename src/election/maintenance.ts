import * as v from "valibot";
import { getDataIfExists, isZkError, type Watcher, type ZooKeeper } from "#zookeeper";
import { encodeJson, parseObject } from "../base/json_document.ts";
import {
  documented,
  NonEmpty,
  orAbsent,
  orNull,
  Printable,
  tryParse,
  validItems,
} from "../base/schema.ts";
import { shortText } from "../base/text/printable.ts";
import type { ElectionLayout } from "./layout.ts";
import { watchUntil } from "./watch_loop.ts";

const FORMAT = 1;
const MAX_ENTRIES = 500;
/** The longest host name with a port. */
const MAX_NAME = 260;

/** A host, or one of its masters, that an operator keeps out of elections. */
export type Maintenance = v.InferOutput<typeof Maintenance>;
export const Maintenance = v.object({
  /** IPv6 in brackets. */
  name: documented(
    v.pipe(NonEmpty, v.transform((name) => shortText(name, MAX_NAME))),
    "`host` or `host:port`",
  ),
  /** For display only. */
  since: v.fallback(Printable, "unknown"),
  /** `user@host`. */
  by: v.fallback(Printable, "unknown"),
  reason: orNull(Printable),
  boot: orAbsent(Printable, "Identifies the boot of the host in which its master ran at that time"),
});

/** Marks the entry of a removed host. The text is stored in the node, so it must not change. */
export const REMOVAL_REASON = "removed by masterd remove-host";

/** Such an entry only bars masters: no work is under way, and the ZooKeeper server of the host must run. */
export function isRemoval({ reason }: Maintenance): boolean {
  return reason === REMOVAL_REASON;
}

/** This master is in maintenance, and leaves the queue. */
export class MaintenanceError extends Error {
  override readonly name = "MaintenanceError";
  override readonly message = "This master is in maintenance";
}

/** The entry that applies to `host` or `host:port`. */
export function findMaintenance<Entry extends Pick<Maintenance, "name">>(
  entries: readonly Entry[] | undefined,
  address: string,
): Entry | undefined {
  const names = [address, address.replace(/:\d+$/, "")].map((name) => name.toLowerCase());
  return entries?.find(({ name }) => names.includes(name.toLowerCase()));
}

export function encodeMaintenance(entries: readonly Maintenance[]): Uint8Array {
  if (entries.length > MAX_ENTRIES) {
    throw new Error(`At most ${MAX_ENTRIES} hosts can be in maintenance`);
  }
  return encodeJson({ format: FORMAT, hosts: v.parse(v.array(Maintenance), entries) });
}

export function decodeMaintenance(data: Uint8Array | undefined): Maintenance[] {
  const { format, hosts } = parseObject(data ?? new Uint8Array());
  return format === FORMAT && tryParse(validItems(Maintenance, MAX_ENTRIES), hosts) || [];
}

/** Without a watch, this takes one request. An unreadable node lists nobody, so that it cannot prevent failovers. */
export async function readMaintenance(
  zk: ZooKeeper,
  { layout: { maintenance: path }, watch, signal }: {
    layout: ElectionLayout;
    watch?: Watcher;
    signal: AbortSignal;
  },
): Promise<Maintenance[]> {
  try {
    const node =
      await (watch ? getDataIfExists(zk, path, { watch, signal }) : zk.getData(path, { signal }));
    return decodeMaintenance(node?.data);
  } catch (error) {
    if (isZkError(error, "NoNode", "NoAuth")) return [];
    throw error;
  }
}

/** Returns when this master is not in maintenance. Reports the result of each read. */
export async function waitForEndOfMaintenance(
  zk: ZooKeeper,
  { layout, participant, onMaintenance, signal }: {
    layout: ElectionLayout;
    participant: string;
    onMaintenance: (own: Maintenance | undefined) => void;
    signal: AbortSignal;
  },
): Promise<void> {
  await watchUntil(zk, async ({ watch }) => {
    const own = findMaintenance(await readMaintenance(zk, { layout, watch, signal }), participant);
    onMaintenance(own);
    if (own === undefined) return "ended";
  }, { signal });
}
