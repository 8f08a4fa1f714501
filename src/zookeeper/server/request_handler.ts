import { describeError } from "../../base/log/logger.ts";
import { type Codec, nothing, nullableString, record } from "../wire/codec.ts";
import { ErrorCode, OpCode, SpecialXid } from "../wire/constants.ts";
import { JuteReader, ProtocolError } from "../wire/jute_reader.ts";
import { type Operation, operations } from "../wire/operations.ts";
import { authRequest, pathRequest, pathVersionRequest, saslToken } from "../wire/records.ts";
import { userName, verifyIdentity } from "./authentication.ts";
import { NO_TRANSACTION } from "./commit_barrier.ts";
import type { PendingReply } from "./durable_database.ts";
import type { ReplyHeader } from "./replies.ts";
import type { ClientConnection, ServerContext } from "./server_context.ts";
import type { Reply } from "./tree/mod.ts";

/** What executes an operation: the database, as a write or a read, or the connection itself. */
export type OperationKind = "write" | "read" | "connection";

/** How the server handles an operation. */
export interface ServedOperation {
  readonly kind: OperationKind;
  /** The name that ZooKeeper's `cons` shows for a connection's last operation. */
  readonly shortName: string;
  readonly request: Codec<unknown>;
  readonly response: Codec<unknown>;
}

const syncPath = record({ path: nullableString });

/** Every operation that a client may send, by its code. */
export const SERVED_OPERATIONS: ReadonlyMap<number, ServedOperation> = new Map([
  served("write", "CREA", operations.create),
  served("write", "CREA", operations.create2),
  served("write", "CREA", operations.createContainer),
  served("write", "CREA", operations.createTTL),
  served("write", "DELE", operations.delete),
  served("write", "SETD", operations.setData),
  served("write", "SETA", operations.setACL),
  served("write", "MULT", operations.multi),
  served("write", "RECO", operations.reconfig),
  // The database refuses both: `check` is only allowed in a multi, `deleteContainer` only to the server.
  served("write", "CHEC", { code: OpCode.check, request: pathVersionRequest, response: nothing }),
  served("write", "DELC", {
    code: OpCode.deleteContainer,
    request: pathRequest,
    response: nothing,
  }),
  served("read", "EXIS", operations.exists),
  served("read", "GETD", operations.getData),
  served("read", "GETA", operations.getACL),
  served("read", "GETC", operations.getChildren),
  served("read", "GETC", operations.getChildren2),
  served("read", "GETE", operations.getEphemerals),
  served("read", "GETACN", operations.getAllChildrenNumber),
  served("read", "MLTR", operations.multiRead),
  served("read", "SETW", operations.setWatches),
  served("read", "STW2", operations.setWatches2),
  served("read", "ADDW", operations.addWatch),
  served("read", "REMW", operations.removeWatches),
  served("read", "CHKW", operations.checkWatches),
  served("connection", "SYNC", { code: OpCode.sync, request: syncPath, response: syncPath }),
  served("connection", "PING", operations.ping),
  served("connection", "AUTH", operations.auth),
  served("connection", "SASL", operations.sasl),
  served("connection", "WHOA", operations.whoAmI),
  served("connection", "CLOS", operations.closeSession),
]);

/** ZooKeeper 3.8 sends this where no transaction applies. */
const UNKNOWN_ZXID = -1n;

/** The body of a request does not match its operation. */
const UNDECODABLE = Symbol("undecodable");
const MARSHALLING_ERROR = { error: ErrorCode.MarshallingError };

interface Request {
  readonly xid: number;
  readonly operation: number;
  readonly reader: JuteReader;
  readonly served: ServedOperation;
  readonly client: ClientConnection;
  readonly context: ServerContext;
}

/**
 * Executes one request of an established session, and sends the reply. Only a SASL step returns a promise.
 * @throws {ProtocolError} if the header of the frame or an auth packet cannot be decoded.
 */
export function handleRequest(
  frame: Uint8Array,
  client: ClientConnection,
  context: ServerContext,
): void | Promise<void> {
  const reader = new JuteReader(frame);
  const xid = reader.readInt();
  const operation = reader.readInt();
  const served = SERVED_OPERATIONS.get(operation);
  if (served === undefined) {
    // Like ZooKeeper, replies with an error and closes the connection.
    sendHeader({ client, context }, { xid, zxid: UNKNOWN_ZXID, error: ErrorCode.Unimplemented });
    return client.reject(`operation ${operation} is unknown`);
  }
  const request = { xid, operation, reader, served, client, context };
  if (!isAdmitted(request)) {
    sendHeader(request, { xid, zxid: 0n, error: ErrorCode.SessionClosedRequireSaslAuth });
    return client.reject("authentication is required");
  }
  switch (served.kind) {
    case "write":
      return sendReply(request, write(request));
    case "read":
      return sendReply(request, read(request));
    case "connection":
      return CONNECTION_OPERATIONS[operation]!(request);
  }
}

function isAdmitted({ operation, client, context }: Request): boolean {
  const { requiredSchemes } = context.settings;
  return requiredSchemes === undefined || operation === OpCode.auth || operation === OpCode.sasl ||
    client.requester.identities.some(({ scheme }) => requiredSchemes.includes(scheme));
}

function write(request: Request): PendingReply {
  const { operation, client: { requester }, context: { database } } = request;
  const body = decode(request);
  return body === UNDECODABLE
    ? database.write(OpCode.error, MARSHALLING_ERROR, requester)
    : database.write(operation, body, requester);
}

function read(request: Request): PendingReply {
  const { operation, client, context: { database } } = request;
  const body = decode(request);
  return body === UNDECODABLE
    ? afterAllWrites(request, MARSHALLING_ERROR)
    : database.read(operation, body, client.requester, client);
}

type ConnectionOperation = (request: Request) => void | Promise<void>;

const CONNECTION_OPERATIONS: Readonly<Record<number, ConnectionOperation>> = {
  // Answered immediately, with the newest durable transaction: a slow disk must not expire sessions.
  [OpCode.ping]: (request) => {
    const zxid = request.context.commitBarrier.durableZxid;
    request.client.statistics.lastOperation = "PING";
    sendHeader(request, { xid: SpecialXid.ping, zxid, error: 0 });
  },
  // The reply waits until all earlier writes are durable; a single server has no one else to wait for.
  [OpCode.sync]: (request) => {
    const body = decode(request);
    const reply = body === UNDECODABLE ? MARSHALLING_ERROR : { error: 0, body };
    sendReply(request, afterAllWrites(request, reply));
  },
  [OpCode.whoAmI]: (request) => {
    const { identities } = request.client.requester;
    const clients = identities.map((id) => ({ scheme: id.scheme, user: userName(id) }));
    sendReply(request, afterAllWrites(request, { error: 0, body: { clients } }));
  },
  [OpCode.auth]: authenticate,
  // A server without SASL replies that the client need not send more (ZooKeeperServer.processSasl).
  [OpCode.sasl]: (request) => request.client.login ? logIn(request) : sendToken(request, null),
  [OpCode.closeSession]: (request) => {
    const { client, context: { database } } = request;
    sendReply(request, database.closeSession(client.requester.sessionId));
    client.sessionClosed();
  },
};

function authenticate(request: Request): void {
  const { xid, reader, client, context: { settings: { superDigest } } } = request;
  const { host } = client.socket.peer;
  const ids = verifyIdentity(authRequest.read(reader), { host, superDigest });
  if (ids === undefined || !client.addIdentities(ids)) refuse(request, "authentication failed");
  else sendHeader(request, { xid, zxid: 0n, error: 0 });
}

async function logIn(request: Request): Promise<void> {
  const { reader, client } = request;
  try {
    // A copy, because the buffer of the frame is reused.
    const { reply, user } = await client.login!.step(
      Uint8Array.from(saslToken.read(reader).token ?? []),
    );
    if (user !== undefined && !client.addIdentities([{ scheme: "sasl", id: user }])) {
      throw new Error("the connection has too many identities");
    }
    sendToken(request, reply);
  } catch (error) {
    refuse(request, `SASL authentication failed: ${describeError(error)}`);
  }
}

/** Rejects the credentials of a client, and closes its connection. */
function refuse({ xid, client, context }: Request, reason: string): void {
  sendHeader({ client, context }, { xid, zxid: 0n, error: ErrorCode.AuthFailed });
  context.statistics.authenticationFailures++;
  client.reject(reason);
}

/** Sends a reply without a body, which need not wait for the disk. */
function sendHeader(
  { client, context }: Pick<Request, "client" | "context">,
  header: ReplyHeader,
): void {
  client.send(context.frames.reply(header, nothing, undefined), NO_TRANSACTION);
}

function sendToken({ xid, client, context: { frames } }: Request, token: Uint8Array | null): void {
  client.send(frames.reply({ xid, zxid: 0n, error: 0 }, saslToken, { token }), NO_TRANSACTION);
}

function sendReply({ xid, served, client, context }: Request, { zxid, reply }: PendingReply): void {
  const { statistics } = client;
  statistics.lastOperation = served.shortName;
  statistics.lastXid = xid;
  statistics.lastZxid = zxid;
  const header = { xid, zxid, error: reply.error };
  client.send(context.frames.reply(header, served.response, reply.body), zxid);
}

function afterAllWrites({ context: { database } }: Request, reply: Reply): PendingReply {
  return { zxid: database.memory.lastZxid, reply };
}

function decode({ served, reader }: Request): unknown {
  try {
    return served.request.read(reader);
  } catch (error) {
    if (!(error instanceof ProtocolError)) throw error;
    return UNDECODABLE;
  }
}

function served<Request, Response>(
  kind: OperationKind,
  shortName: string,
  { code, request, response }: Omit<Operation<Request, Response>, "name">,
): [number, ServedOperation] {
  return [code, {
    kind,
    shortName,
    request: request as Codec<unknown>,
    response: response as Codec<unknown>,
  }];
}
