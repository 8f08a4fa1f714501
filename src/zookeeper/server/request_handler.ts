import { describeError } from "../../base/log/logger.ts";
import { type Codec, nothing, nullableString, record } from "../wire/codec.ts";
import { ErrorCode, OpCode, SpecialXid } from "../wire/constants.ts";
import { JuteReader, ProtocolError } from "../wire/jute_reader.ts";
import { type Operation, operations } from "../wire/operations.ts";
import {
  authRequest,
  pathRequest,
  pathVersionRequest,
  saslToken,
  whoAmIResponse,
} from "../wire/records.ts";
import { userName, verifyIdentity } from "./authentication.ts";
import { NO_TRANSACTION } from "./commit_barrier.ts";
import type { PendingReply } from "./durable_database.ts";
import type { ClientConnection, ServerContext } from "./server_context.ts";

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

interface Request {
  readonly xid: number;
  readonly operation: number;
  readonly reader: JuteReader;
  readonly served: ServedOperation;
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
  if (served === undefined) return rejectUnknown(xid, operation, client, context);
  if (!isAdmitted(operation, client, context)) {
    const header = { xid, zxid: 0n, error: ErrorCode.SessionClosedRequireSaslAuth };
    client.send(context.frames.reply(header, nothing, undefined), NO_TRANSACTION);
    return client.reject("authentication is required");
  }
  const request = { xid, operation, reader, served };
  switch (served.kind) {
    case "write":
      return write(request, client, context);
    case "read":
      return read(request, client, context);
    case "connection":
      return CONNECTION_OPERATIONS[operation]!(request, client, context);
  }
}

function isAdmitted(
  operation: number,
  client: ClientConnection,
  { settings: { requiredSchemes } }: ServerContext,
): boolean {
  return requiredSchemes === undefined || operation === OpCode.auth || operation === OpCode.sasl ||
    client.requester.identities.some(({ scheme }) => requiredSchemes.includes(scheme));
}

function write(request: Request, client: ClientConnection, context: ServerContext): void {
  const { database } = context;
  const body = decode(request);
  const pending = body === UNDECODABLE
    ? database.write(OpCode.error, { error: ErrorCode.MarshallingError }, client.requester)
    : database.write(request.operation, body, client.requester);
  sendReply(request, pending, client, context);
}

function read(request: Request, client: ClientConnection, context: ServerContext): void {
  const { database } = context;
  const body = decode(request);
  const pending = body === UNDECODABLE
    ? marshallingError(context)
    : database.read(request.operation, body, client.requester, client);
  sendReply(request, pending, client, context);
}

type ConnectionOperation = (
  request: Request,
  client: ClientConnection,
  context: ServerContext,
) => void | Promise<void>;

const CONNECTION_OPERATIONS: Readonly<Record<number, ConnectionOperation>> = {
  // Answered immediately, with the newest durable transaction: a slow disk must not expire sessions.
  [OpCode.ping]: (_request, client, context) => {
    const zxid = context.commitBarrier.durableZxid;
    const header = { xid: SpecialXid.ping, zxid, error: 0 };
    client.statistics.lastOperation = "PING";
    client.send(context.frames.reply(header, nothing, undefined), NO_TRANSACTION);
  },
  // The reply waits until all earlier writes are durable; a single server has no one else to wait for.
  [OpCode.sync]: (request, client, context) => {
    const body = decode(request);
    const pending = body === UNDECODABLE ? marshallingError(context) : success(context, body);
    sendReply(request, pending, client, context);
  },
  [OpCode.whoAmI]: (request, client, context) => {
    const clients = client.requester.identities.map((id) => ({
      scheme: id.scheme,
      user: userName(id),
    }));
    const codec = whoAmIResponse as Codec<unknown>;
    sendReply(request, success(context, { clients }), client, context, codec);
  },
  [OpCode.auth]: authenticate,
  [OpCode.sasl]: (request, client, context) => {
    if (client.login !== undefined) return logIn(request, client, context);
    // A server without SASL replies that the client need not send more (ZooKeeperServer.processSasl).
    const header = { xid: request.xid, zxid: 0n, error: 0 };
    client.send(context.frames.reply(header, saslToken, { token: null }), NO_TRANSACTION);
  },
  [OpCode.closeSession]: (request, client, context) => {
    const pending = context.database.closeSession(client.requester.sessionId);
    sendReply(request, pending, client, context);
    client.sessionClosed();
  },
};

function authenticate(
  { xid, reader }: Request,
  client: ClientConnection,
  context: ServerContext,
): void {
  const { frames, statistics, settings: { superDigest } } = context;
  const { host } = client.socket.peer;
  const ids = verifyIdentity(authRequest.read(reader), { host, superDigest });
  const isAccepted = ids !== undefined && client.addIdentities(ids);
  const error = isAccepted ? 0 : ErrorCode.AuthFailed;
  client.send(frames.reply({ xid, zxid: 0n, error }, nothing, undefined), NO_TRANSACTION);
  if (isAccepted) return;
  statistics.authenticationFailures++;
  client.reject("authentication failed");
}

async function logIn(
  { xid, reader }: Request,
  client: ClientConnection,
  { frames, statistics }: ServerContext,
): Promise<void> {
  const send = (error: number, token: Uint8Array | null) =>
    client.send(frames.reply({ xid, zxid: 0n, error }, saslToken, { token }), NO_TRANSACTION);
  try {
    // A copy, because the buffer of the frame is reused.
    const { reply, user } = await client.login!.step(
      Uint8Array.from(saslToken.read(reader).token ?? []),
    );
    if (user !== undefined && !client.addIdentities([{ scheme: "sasl", id: user }])) {
      throw new Error("the connection has too many identities");
    }
    send(0, reply);
  } catch (error) {
    send(ErrorCode.AuthFailed, null);
    statistics.authenticationFailures++;
    client.reject(`SASL authentication failed: ${describeError(error)}`);
  }
}

/** Like ZooKeeper, replies with an error and closes the connection. */
function rejectUnknown(
  xid: number,
  operation: number,
  client: ClientConnection,
  { frames }: ServerContext,
): void {
  const header = { xid, zxid: UNKNOWN_ZXID, error: ErrorCode.Unimplemented };
  client.send(frames.reply(header, nothing, undefined), NO_TRANSACTION);
  client.reject(`operation ${operation} is unknown`);
}

function sendReply(
  { xid, served }: Request,
  { zxid, reply }: PendingReply,
  client: ClientConnection,
  { frames }: ServerContext,
  codec: Codec<unknown> = served.response,
): void {
  const { statistics } = client;
  statistics.lastOperation = served.shortName;
  statistics.lastXid = xid;
  statistics.lastZxid = zxid;
  const body = reply.error === 0 ? reply.body : undefined;
  client.send(frames.reply({ xid, zxid, error: reply.error }, codec, body), zxid);
}

function success({ database: { memory } }: ServerContext, body: unknown): PendingReply {
  return { zxid: memory.lastZxid, reply: { error: 0, body } };
}

function marshallingError({ database: { memory } }: ServerContext): PendingReply {
  return { zxid: memory.lastZxid, reply: { error: ErrorCode.MarshallingError } };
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
