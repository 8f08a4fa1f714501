import {
  boolean,
  buffer,
  type Codec,
  int,
  long,
  nullableString,
  record,
  string,
  type ValueOf,
  vector,
} from "./codec.ts";

/** The metadata of a node; `ephemeralOwner` is 0 for a persistent node. */
export interface Stat {
  /**
   * The transaction that created the node; unlike versions, it is never repeated for a new node of
   * the same path.
   */
  czxid: bigint;
  /** Transaction that last changed the data. */
  mzxid: bigint;
  /** Creation, in milliseconds of the server's wall clock. */
  ctime: bigint;
  /** Last change of the data, in milliseconds of the server's wall clock. */
  mtime: bigint;
  /** Number of changes of the data. */
  version: number;
  /** Number of changes of the list of children. */
  cversion: number;
  /** Number of changes of the ACL. */
  aversion: number;
  /** The session of an ephemeral node; negative for containers and TTL nodes. */
  ephemeralOwner: bigint;
  /** Length of the data in bytes. */
  dataLength: number;
  /** Number of children. */
  numChildren: number;
  /** Transaction that last changed the list of children. */
  pzxid: bigint;
}

export const stat: Codec<Stat> = record({
  czxid: long,
  mzxid: long,
  ctime: long,
  mtime: long,
  version: int,
  cversion: int,
  aversion: int,
  ephemeralOwner: long,
  dataLength: int,
  numChildren: int,
  pzxid: long,
});

/** An ACL entry: the permissions of one identity. */
export interface Acl {
  /** Sum of the bits of `Permission`. */
  permissions: number;
  /** The identity that has them. */
  id: Id;
}

/** An identity: `world:anyone`, `digest:user:hash`, `ip:10.0.0.0/8`, `auth:` for the own ones. */
export interface Id {
  /** The kind of identity. */
  scheme: string;
  /** The identity in the scheme's own notation. */
  id: string;
}

// Kazoo writes an empty text as null, as in `auth:`, and ZooKeeper accepts it.
const textOrNull: Codec<string> = { ...string, read: (reader) => reader.readString() ?? "" };

export const id: Codec<Id> = record({ scheme: string, id: textOrNull });
export const acl: Codec<Acl> = record({ permissions: int, id });

/** An ACL as a client requests it; which error a null value causes depends on the scheme. */
export type RequestedAcl = ValueOf<typeof requestedAcl>;
const requestedAcl = record({
  permissions: int,
  id: record({ scheme: nullableString, id: nullableString }),
});

export const requestHeader = record({ xid: int, operation: int });
export const replyHeader = record({ xid: int, zxid: long, error: int });
export const watcherEvent = record({ type: int, state: int, path: string });

const CONNECT_FIELDS = {
  protocolVersion: int,
  lastZxidSeen: long,
  timeoutMs: int,
  sessionId: long,
  password: buffer,
};

/** What clients older than 3.4 send. */
export const connectRequestStart = record(CONNECT_FIELDS);
export const connectRequest = record({ ...CONNECT_FIELDS, isReadOnlyAllowed: boolean });
export type ConnectRequest = ValueOf<typeof connectRequest>;

/** What clients older than 3.4 are answered. */
export const connectResponseStart = record({
  protocolVersion: int,
  timeoutMs: int,
  sessionId: long,
  password: buffer,
});

export type ConnectResponse = ValueOf<typeof connectResponseStart> & { isReadOnly: boolean };

export const connectResponse: Codec<ConnectResponse> = {
  write(writer, value) {
    connectResponseStart.write(writer, value);
    writer.writeBoolean(value.isReadOnly);
  },
  // A server answers without the last byte if it is older than 3.4 or was asked without it.
  read(reader) {
    const start = connectResponseStart.read(reader);
    return { ...start, isReadOnly: reader.remaining > 0 && reader.readBoolean() };
  },
};

const CREATE_FIELDS = { path: string, data: buffer, acl: vector(requestedAcl), flags: int };
export const createRequest = record(CREATE_FIELDS);
export const createTtlRequest = record({ ...CREATE_FIELDS, ttlMs: long });
export const pathRequest = record({ path: string });
export const pathVersionRequest = record({ path: string, version: int });
export const pathWatchRequest = record({ path: string, watch: boolean });
export const setDataRequest = record({ path: string, data: buffer, version: int });
export const setAclRequest = record({ path: string, acl: vector(requestedAcl), version: int });
export const reconfigRequest = record({
  joining: nullableString,
  leaving: nullableString,
  newMembers: nullableString,
  configId: long,
});
export const watchesRequest = record({ path: string, type: int });
export const addWatchRequest = record({ path: string, mode: int });
export const authRequest = record({ type: int, scheme: string, credentials: buffer });
const WATCHES_FIELDS = {
  relativeZxid: long,
  data: vector(string),
  exist: vector(string),
  child: vector(string),
};
export const setWatchesRequest = record(WATCHES_FIELDS);
export const setWatches2Request = record({
  ...WATCHES_FIELDS,
  persistent: vector(string),
  persistentRecursive: vector(string),
});
export const saslToken = record({ token: buffer });

export const createResponse = record({ path: string });
export const create2Response = record({ path: string, stat });
export const statResponse = record({ stat });
export const dataResponse = record({ data: buffer, stat });
export const aclResponse = record({ acl: vector(acl), stat });
export const childrenResponse = record({ children: vector(string) });
export const children2Response = record({ children: vector(string), stat });
export const ephemeralsResponse = record({ paths: vector(string) });
export const childrenNumberResponse = record({ count: int });
export const errorResponse = record({ error: int });
export const whoAmIResponse = record({ clients: vector(record({ scheme: string, user: string })) });
