import { FrameSplitter } from "../../wire/frame_splitter.ts";
import { JuteReader, ProtocolError } from "../../wire/jute_reader.ts";
import { Node } from "./node.ts";
import type { SharedAcl } from "./shared_acls.ts";
import type { DatabaseContents } from "./snapshot_encoder.ts";
import {
  type NodeEntry,
  readEntry,
  type Session,
  SNAPSHOT_FORMAT,
  type SnapshotEntry,
} from "./snapshot_format.ts";
import { Tree } from "./tree.ts";

/** A restored snapshot: the log must be replayed from `zxid` at least up to `lastZxid`. */
export interface RestoredContents extends DatabaseContents {
  readonly zxid: bigint;
  readonly lastZxid: bigint;
}

// Every snapshot that could be written must be readable; damage is detected by checksums, not by a
// limit.
const MAX_CHUNK_BYTES = 0x7fff_ffff;

/**
 * Restores a snapshot from chunks; frames may continue in the next chunk.
 * @throws {ProtocolError} if they are not a complete snapshot.
 */
export async function restoreSnapshot(
  chunks: AsyncIterable<Uint8Array>,
): Promise<RestoredContents> {
  const splitter = new FrameSplitter(MAX_CHUNK_BYTES);
  const restoration = new Restoration();
  for await (let chunk of chunks) {
    while (chunk.length > 0) {
      const space = splitter.space();
      const part = chunk.subarray(0, space.length);
      space.set(part);
      splitter.received(part.length);
      chunk = chunk.subarray(part.length);
      for (let frame = splitter.next(); frame !== undefined; frame = splitter.next()) {
        restoration.take(frame);
      }
    }
  }
  return restoration.finish();
}

/** The state of the restoration so far. */
class Restoration {
  readonly #tree = new Tree();
  readonly #sessions = new Map<bigint, Session>();
  readonly #acls: SharedAcl[] = [];
  /** The last restored node and its ancestors, from the root. */
  readonly #path: Node[] = [];
  #zxid: bigint | undefined;
  #lastZxid: bigint | undefined;

  take(chunk: Uint8Array): void {
    const reader = new JuteReader(chunk);
    while (reader.remaining > 0) this.#takeEntry(readEntry(reader));
  }

  /** @throws {ProtocolError} if the end is missing. */
  finish(): RestoredContents {
    const [zxid, lastZxid] = [this.#zxid, this.#lastZxid];
    if (zxid === undefined || lastZxid === undefined) {
      throw new ProtocolError("Cannot decode snapshot: it has no end");
    }
    return { tree: this.#tree, sessions: this.#sessions, zxid, lastZxid };
  }

  #takeEntry(entry: SnapshotEntry): void {
    switch (entry.name) {
      case "start":
        if (entry.value.format !== SNAPSHOT_FORMAT) {
          throw new ProtocolError(`Cannot decode snapshot: its format is ${entry.value.format}`);
        }
        this.#zxid = entry.value.zxid;
        return;
      case "session":
        return this.#takeSession(entry.value);
      case "acl":
        this.#acls.push(this.#tree.acls.share(entry.value.list));
        return;
      case "node":
        return this.#takeNode(entry.value);
      case "end":
        this.#lastZxid = entry.value.lastZxid;
    }
  }

  #takeSession(
    { sessionId, timeoutMs, password }: Extract<SnapshotEntry, { name: "session" }>["value"],
  ): void {
    this.#sessions.set(sessionId, {
      sessionId,
      timeoutMs,
      password: password ?? new Uint8Array(0),
    });
  }

  #takeNode(entry: NodeEntry): void {
    const acl = this.#acls[entry.acl];
    const parent = this.#path[entry.depth - 1];
    if (acl === undefined || (parent === undefined && entry.depth !== 0)) {
      throw new ProtocolError("Cannot decode snapshot: a node refers to what is not there");
    }
    const restored = parent === undefined ? this.#restoreRoot(entry, acl) : newNode(entry, acl);
    setCounters(restored, entry);
    if (parent !== undefined) this.#tree.attach(restored, parent);
    this.#path.length = entry.depth;
    this.#path.push(restored);
  }

  #restoreRoot({ data }: NodeEntry, acl: SharedAcl): Node {
    const { root } = this.#tree;
    this.#tree.setData(root, data);
    this.#tree.setAcl(root, acl);
    return root;
  }
}

function newNode({ name, data, owner, czxid, ctime }: NodeEntry, acl: SharedAcl): Node {
  return new Node({ name, data, acl, owner, zxid: czxid, timeMs: ctime });
}

/**
 * Values that are still the initial ones are not assigned again, because each new number uses
 * memory.
 */
function setCounters(node: Node, entry: NodeEntry): void {
  node.version = entry.version;
  node.aversion = entry.aversion;
  node.childrenCreated = entry.childrenCreated;
  if (entry.mzxid !== node.mzxid) node.mzxid = entry.mzxid;
  if (entry.pzxid !== node.pzxid) node.pzxid = entry.pzxid;
  if (entry.mtime !== node.mtime) node.mtime = entry.mtime;
}
