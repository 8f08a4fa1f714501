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

/** `childrenCreated` is the number of children that the parent has ever had, including this one. */
const create = record({
  path: string,
  data: buffer,
  acl: vector(acl),
  owner: long,
  childrenCreated: int,
});
const setData = record({ path: string, data: buffer, version: int });
const setAcl = record({ path: string, acl: vector(acl), version: int });

const NODE_CHANGES = { create, delete: record({ path: string }), setData, setAcl } as const;

type NodeChangeKind = keyof typeof NODE_CHANGES;

/**
 * The change of one node. It contains the result, not the request, so that applying it twice has no
 * further effect.
 */
export type NodeChange = {
  [K in NodeChangeKind]: { kind: K } & ValueOf<(typeof NODE_CHANGES)[K]>;
}[NodeChangeKind];

/** The changes of a transaction; a failed request changes nothing, but uses a zxid. */
export type Change =
  | NodeChange
  | { kind: "multi"; changes: readonly NodeChange[] }
  | { kind: "createSession"; timeoutMs: number; password: Uint8Array | null }
  | { kind: "closeSession"; paths: readonly string[] }
  | { kind: "error"; error: number };

/** A transaction: all that is needed to repeat a write. */
export interface Transaction {
  zxid: bigint;
  /** The server's wall clock. */
  timeMs: bigint;
  /** The session of the request; 0 for the server itself. */
  sessionId: bigint;
  change: Change;
}

const nodeChange: Codec<NodeChange> = union(
  ["create", "delete", "setData", "setAcl"],
  NODE_CHANGES,
);

const CHANGES = {
  ...NODE_CHANGES,
  multi: record({ changes: vector(nodeChange) }),
  createSession: record({ timeoutMs: int, password: buffer }),
  closeSession: record({ paths: vector(string) }),
  error: record({ error: int }),
} as const;

/**
 * The format of a transaction in the log. The position of a kind is its number: never change the
 * order.
 */
export const transactionCodec: Codec<Transaction> = record({
  zxid: long,
  timeMs: long,
  sessionId: long,
  change: union<Change>([
    "create",
    "delete",
    "setData",
    "setAcl",
    "multi",
    "createSession",
    "closeSession",
    "error",
  ], CHANGES),
});

/** Encodes the number of the kind, then the record. */
function union<T extends { kind: string }>(
  kinds: readonly T["kind"][],
  codecs: Readonly<Record<T["kind"], unknown>>,
): Codec<T> {
  const codecOf = (kind: T["kind"]) => codecs[kind] as Codec<unknown>;
  return {
    write(writer: JuteWriter, value: T) {
      writer.writeInt(kinds.indexOf(value.kind));
      codecOf(value.kind).write(writer, value);
    },
    read(reader: JuteReader) {
      const number = reader.readInt();
      const kind = kinds[number];
      if (kind === undefined) throw new ProtocolError(`Cannot decode change: kind ${number}`);
      return { kind, ...codecOf(kind).read(reader) as object } as T;
    },
  };
}
