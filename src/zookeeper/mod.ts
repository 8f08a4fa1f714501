/**
 * A client for Apache ZooKeeper 3.5 and newer, over plain TCP or a custom socket.
 *
 * ```ts
 * import { connect } from "#zookeeper";
 *
 * const signal = AbortSignal.timeout(10_000);
 * await using zk = await connect("127.0.0.1:2181", { sessionTimeoutMs: 10_000, signal });
 * await zk.create("/greeting", new TextEncoder().encode("hello"), { mode: "ephemeral", signal });
 * ```
 *
 * It does not connect to read-only servers, because their data may be old.
 * @module
 */
export { CREATOR_ACL, OPEN_ACL, READ_ACL } from "./client/acls.ts";
export {
  type Authentication,
  type AuthenticationChannel,
  digestAuthentication,
  type Login,
  type PreparedLogin,
  schemeAuthentication,
} from "./client/authentication.ts";
export { ChangeListener, getDataIfExists, statIfAllowed } from "./client/change_listener.ts";
export { connect, ZooKeeper } from "./client/client.ts";
export { type CloseOptions, type CloseOutcome, closeSession } from "./client/close_session.ts";
export type {
  CallOptions,
  ClientOptions,
  CreateOptions,
  NodeData,
  ReadOptions,
  VersionOptions,
} from "./client/client_options.ts";
export {
  type ConnectString,
  DEFAULT_PORT,
  formatServer,
  parseConnectString,
  type Server,
} from "./client/connect_string.ts";
export {
  InvalidArgumentError,
  isZkError,
  orGone,
  type RefusalKind,
  RefusedError,
  SilenceError,
  ZkError,
  type ZkErrorCode,
} from "./client/errors.ts";
export { grantedTimeoutMs } from "./client/granted_timeout.ts";
export { joinPath, parentPath, validatePath } from "./client/paths.ts";
export { retryOnConnectionLoss } from "./client/retry.ts";
export type { SessionCredentials, SessionEvent } from "./client/session_options.ts";
export {
  type Connected,
  type FinalState,
  isFinal,
  type SessionState,
} from "./client/session_state.ts";
export {
  type CreateMode,
  type StepResult,
  TransactionError,
  type TransactionStep,
} from "./client/transaction.ts";
export {
  type ExplainClose,
  openServer,
  type OpenSocket,
  openTcpSocket,
  type ResolveHost,
  resolveHost,
  type Socket,
} from "./client/transport.ts";
export type { Watcher, WatchEvent } from "./client/watches.ts";
export {
  AddWatchMode,
  CreateFlag,
  ErrorCode,
  type ErrorName,
  Permission,
  WatcherType,
} from "./wire/constants.ts";
export type { Acl, Id, Stat } from "./wire/records.ts";

export { writeAll } from "../base/bytes.ts";
