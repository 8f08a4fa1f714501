import { JuteWriter } from "../../wire/jute_writer.ts";
import type { Node } from "./node.ts";
import type { SharedAcl } from "./shared_acls.ts";
import {
  type NodeEntry,
  type Session,
  SNAPSHOT_FORMAT,
  type SnapshotEntry,
  writeEntry,
} from "./snapshot_format.ts";
import type { Tree } from "./tree.ts";

/** All that a snapshot contains. */
export interface DatabaseContents {
  readonly tree: Tree;
  readonly sessions: Map<bigint, Session>;
}

/** The transactions between which a snapshot is taken, and the size of its chunks. */
export interface SnapshotOptions {
  /** The newest transaction when the first chunk is read. */
  readonly startZxid: bigint;
  /** Returns the newest transaction now. */
  readonly lastZxid: () => bigint;
  /** Minimum size of a chunk; it contains at least one entry. */
  readonly chunkBytes?: number;
}

const DEFAULT_CHUNK_BYTES = 64 * 1024;

/**
 * Encodes the contents in chunks, which may be read slowly while writes continue: each node is
 * encoded in its state when its chunk is read. Together with all transactions since the start, this
 * gives the state at the end, but no state in between. Each chunk is a frame with its length, so
 * that the reader may receive the bytes in any portions.
 */
export function* snapshotChunks(
  { tree, sessions }: DatabaseContents,
  { startZxid, lastZxid, chunkBytes = DEFAULT_CHUNK_BYTES }: SnapshotOptions,
): Generator<Uint8Array> {
  let writer = new JuteWriter(chunkBytes);
  for (const entry of entries({ tree, sessions }, startZxid)) {
    writeEntry(writer, entry);
    if (writer.payloadLength < chunkBytes) continue;
    yield writer.finishFrame();
    writer = new JuteWriter(chunkBytes);
  }
  writeEntry(writer, { name: "end", value: { lastZxid: lastZxid() } });
  yield writer.finishFrame();
}

function* entries(
  { tree, sessions }: DatabaseContents,
  startZxid: bigint,
): Generator<SnapshotEntry> {
  yield { name: "start", value: { format: SNAPSHOT_FORMAT, zxid: startZxid } };
  for (const value of [...sessions.values()]) yield { name: "session", value };
  const numbers = new Map<SharedAcl, number>();
  for (const { node, depth } of walk(tree.root, startZxid)) {
    let number = numbers.get(node.acl);
    if (number === undefined) {
      number = numbers.size;
      numbers.set(node.acl, number);
      yield { name: "acl", value: node.acl };
    }
    yield { name: "node", value: nodeEntry(node, { depth, acl: number }) };
  }
}

/**
 * Visits each node once, parents first. Nodes created after the start are omitted, because they are
 * in the log. Lists of children are copied, because a list to which others keep adding may have no
 * end.
 */
function* walk(root: Node, startZxid: bigint): Generator<{ node: Node; depth: number }> {
  yield { node: root, depth: 0 };
  const path = [childrenOf(root)];
  while (path.length > 0) {
    const node = path.at(-1)!.pop();
    if (node === undefined) path.pop();
    else if (node.czxid <= startZxid && isAttached(node)) {
      yield { node, depth: path.length };
      if (node.children !== undefined) path.push(childrenOf(node));
    }
  }
}

function childrenOf(node: Node): Node[] {
  return [...node.children?.values() ?? []];
}

function isAttached(node: Node): boolean {
  return node.parent?.children?.get(node.name) === node;
}

function nodeEntry(node: Node, { depth, acl }: { depth: number; acl: number }): NodeEntry {
  return {
    depth,
    acl,
    name: node.name,
    data: node.data,
    owner: node.owner,
    czxid: node.czxid,
    mzxid: node.mzxid,
    pzxid: node.pzxid,
    ctime: node.ctime,
    mtime: node.mtime,
    version: node.version,
    aversion: node.aversion,
    childrenCreated: node.childrenCreated,
  };
}
