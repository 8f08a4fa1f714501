/**
 * The records of `masterd add-host`, one for each host that it has added. A master learns from its record that the
 * files which it finds at the saved paths need no decision. The command learns what an interrupted run has left to do.
 * @module
 */
import * as v from "valibot";
import {
  type Acl,
  isZkError,
  joinPath,
  orGone,
  retryOnConnectionLoss,
  type ZooKeeper,
} from "#zookeeper";
import { encodeJson, parseObject } from "../base/json_document.ts";
import { Count, Printable, tryParse } from "../base/schema.ts";
import { quoted } from "../base/text/shell_word.ts";
import { normalHost } from "../net/locality.ts";
import { readChildren } from "./candidates.ts";
import type { ElectionLayout } from "./layout.ts";

const FORMAT = 1;

export type AddedHost = v.InferOutput<typeof AddedHost>;
const AddedHost = v.object({
  /** Until a replacement is complete: the former host with its login, which conf no longer has. */
  replaces: v.optional(Printable),
  /** With `replaces`: the ID of the ZooKeeper server that the former host had. */
  serverId: v.optional(Count),
  /** Afterwards: the name of the former host, which tells a repetition from a typing error. */
  replaced: v.optional(Printable),
});

/** A replacement that has begun, and is not complete. */
export interface Replacement {
  readonly host: string;
  readonly replaces: string;
}

type Place = { layout: ElectionLayout; signal: AbortSignal };

/** Undefined for a host that has joined the cluster in another way. */
export async function readAddedHost(
  zk: ZooKeeper,
  host: string,
  { layout, signal }: Place,
): Promise<AddedHost | undefined> {
  const path = pathOf(host, layout);
  const node = await retryOnConnectionLoss(async () => {
    await zk.sync(path, { signal });
    return await orGone(zk.getData(path, { signal }));
  }, { signal });
  return node && decodeAddedHost(node.data);
}

export async function readReplacements(zk: ZooKeeper, place: Place): Promise<Replacement[]> {
  const { layout, signal } = place;
  const hosts = await retryOnConnectionLoss(() => readChildren(zk, layout.addedHosts, { signal }), {
    signal,
  });
  const records = await Promise.all(hosts.map((host) => readAddedHost(zk, host, place)));
  return hosts.flatMap((host, index) => {
    const replaces = records[index]?.replaces;
    return replaces === undefined ? [] : [{ host, replaces }];
  });
}

/** The command that completes it. */
export function replacementCommand({ host, replaces }: Replacement): string {
  return `masterd add-host ${quoted(host.includes(":") ? `[${host}]` : host)} --replace ${
    quoted(replaces)
  }`;
}

/** A record that cannot be read still says that the host was added. */
export function decodeAddedHost(data: Uint8Array): AddedHost {
  const { format, ...record } = parseObject(data);
  return format === FORMAT && tryParse(AddedHost, record) || {};
}

export function encodeAddedHost(record: AddedHost): Uint8Array {
  return encodeJson({ format: FORMAT, ...record });
}

/** Deletes the record if `record` is undefined. */
export async function writeAddedHost(
  zk: ZooKeeper,
  { host, record }: { host: string; record: AddedHost | undefined },
  { layout, acl, signal }: Place & { acl: readonly Acl[] },
): Promise<void> {
  const path = pathOf(host, layout);
  await retryOnConnectionLoss(async () => {
    if (record === undefined) return void await orGone(zk.delete(path, { signal }));
    const data = encodeAddedHost(record);
    await zk.createPath(layout.addedHosts, { acl, signal });
    await zk.create(path, data, { acl, signal }).catch((error) => {
      if (!isZkError(error, "NodeExists")) throw error;
      return zk.setData(path, data, { signal });
    });
  }, { signal });
}

function pathOf(host: string, layout: ElectionLayout): string {
  return joinPath(layout.addedHosts, normalHost(host));
}
