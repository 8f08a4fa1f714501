import type { Stat } from "../../wire/records.ts";
import { NO_OWNER, ownershipOf } from "./ephemeral_owner.ts";
import { type NodeData, packData, unpackData } from "./memory_usage.ts";
import type { SharedAcl } from "./shared_acls.ts";

/** The initial values of a node. */
export interface NodeInit {
  readonly name: string;
  readonly data: Uint8Array | null;
  readonly acl: SharedAcl;
  /** A session id or a special owner: see `ephemeral_owner.ts`. */
  readonly owner: bigint;
  readonly zxid: bigint;
  readonly timeMs: bigint;
}

/** A node (znode). Its path follows from its parents, so that a million nodes store no paths. */
export class Node {
  readonly name: string;
  parent: Node | undefined = undefined;
  /** Undefined if there are none, because most nodes are leaves. */
  children: Map<string, Node> | undefined = undefined;
  acl: SharedAcl;
  readonly owner: bigint;
  readonly czxid: bigint;
  mzxid: bigint;
  pzxid: bigint;
  readonly ctime: bigint;
  mtime: bigint;
  version = 0;
  aversion = 0;
  /** Number of children ever created: the sequence number of the next sequential child. */
  childrenCreated = 0;
  #data: NodeData = null;

  constructor({ name, data, acl, owner, zxid, timeMs }: NodeInit) {
    this.name = name;
    this.data = data;
    this.acl = acl;
    this.owner = owner;
    this.czxid = this.mzxid = this.pzxid = zxid;
    this.ctime = this.mtime = timeMs;
  }

  get data(): Uint8Array | null {
    return unpackData(this.#data);
  }

  set data(data: Uint8Array | null) {
    this.#data = packData(data);
  }

  /** Length of the data in bytes. */
  get dataLength(): number {
    return this.#data?.length ?? 0;
  }

  get childCount(): number {
    return this.children?.size ?? 0;
  }
}

/** The path of a node; `/` for the root. */
export function pathOf(node: Node): string {
  if (node.parent === undefined) return "/";
  let path = "";
  for (let at = node; at.parent !== undefined; at = at.parent) path = `/${at.name}${path}`;
  return path;
}

/** The node's Stat for clients; only sessions are shown as owners (DataNode.copyStat). */
export function statOf(node: Node, dataLength = node.dataLength): Stat {
  const numChildren = node.childCount;
  return {
    czxid: node.czxid,
    mzxid: node.mzxid,
    ctime: node.ctime,
    mtime: node.mtime,
    version: node.version,
    cversion: (node.childrenCreated * 2 - numChildren) | 0,
    aversion: node.aversion,
    ephemeralOwner: ownershipOf(node.owner).kind === "session" ? node.owner : NO_OWNER,
    dataLength,
    numChildren,
    pzxid: node.pzxid,
  };
}
