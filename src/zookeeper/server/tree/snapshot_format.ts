import {
  buffer,
  type Codec,
  int,
  long,
  record,
  string,
  type ValueOf,
  vector,
} from "../../wire/codec.ts";
import { type JuteReader, ProtocolError } from "../../wire/jute_reader.ts";
import type { JuteWriter } from "../../wire/jute_writer.ts";
import { acl } from "../../wire/records.ts";

/** The version of the format. */
export const SNAPSHOT_FORMAT = 1;

const start = record({ format: int, zxid: long });
const session = record({ sessionId: long, timeoutMs: int, password: buffer });
const sharedAcl = record({ list: vector(acl) });
/** `depth` is 0 for the root; the parent is the last node before of one depth less. */
const node = record({
  depth: int,
  name: string,
  data: buffer,
  acl: int,
  owner: long,
  czxid: long,
  mzxid: long,
  pzxid: long,
  ctime: long,
  mtime: long,
  version: int,
  aversion: int,
  childrenCreated: int,
});
const end = record({ lastZxid: long });

const ENTRIES = { start, session, acl: sharedAcl, node, end } as const;

type EntryName = keyof typeof ENTRIES;

/** One entry of a snapshot. */
export type SnapshotEntry = {
  [K in EntryName]: { name: K; value: ValueOf<(typeof ENTRIES)[K]> };
}[EntryName];

/** A node in a snapshot. */
export type NodeEntry = ValueOf<typeof node>;

/** The position of a name is its number in the format: never change the order. */
const NAMES: readonly EntryName[] = ["start", "session", "acl", "node", "end"];

/** Writes the number of the entry's type, then the entry. */
export function writeEntry(writer: JuteWriter, { name, value }: SnapshotEntry): void {
  writer.writeInt(NAMES.indexOf(name));
  (ENTRIES[name] as Codec<unknown>).write(writer, value);
}

/** @throws {ProtocolError} if the type of the entry is unknown. */
export function readEntry(reader: JuteReader): SnapshotEntry {
  const number = reader.readInt();
  const name = NAMES[number];
  if (name === undefined) throw new ProtocolError(`Cannot decode snapshot: entry ${number}`);
  return { name, value: ENTRIES[name].read(reader) } as SnapshotEntry;
}

/** A session as it survives a restart. */
export interface Session {
  readonly sessionId: bigint;
  readonly timeoutMs: number;
  readonly password: Uint8Array;
}
