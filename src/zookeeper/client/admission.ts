import { monotonicNow } from "../../base/clock.ts";
import type { Login, PreparedLogin } from "./authentication.ts";
import type { Server } from "./connect_string.ts";
import type { Connection } from "./connection.ts";
import { isZkError, RefusedError } from "./errors.ts";
import { ErrorCode } from "../wire/constants.ts";
import { operations } from "../wire/operations.ts";
import { abortAfter } from "../../base/async/time_limit.ts";

/** A session does not wait longer for the credentials of a login that it may not need. */
const OPTIONAL_LOGIN_MS = 1000;

/** A session survives at least this many unusable connections in a row, however long the outages between them. */
const MIN_UNUSABLE = 4;

type LoginState =
  | { kind: "required" | "optional" }
  | { kind: "skipped"; cause: RefusedError };

/** Decides for one session whether it logs in, and when it gives up because servers refuse it. */
export class Admission {
  readonly #login: Login | undefined;
  readonly #serverCount: number;
  #state: LoginState;
  /** The last failed attempts, at most one for each server. */
  #failures: Error[] = [];
  #patientUntil = 0;
  /** An earlier connection had the optional login. */
  #hadLogin = false;
  /** When an unusable connection last renewed the session, and for how long only such connections have done so. */
  #unusable: { lastAt: number; forMs: number } | undefined;

  constructor(login: Login | undefined, serverCount: number) {
    this.#login = login;
    this.#serverCount = serverCount;
    this.#state = { kind: login?.isOptional ? "optional" : "required" };
  }

  /** Why the session does without its optional login. */
  get skippedLogin(): RefusedError | undefined {
    return this.#state.kind === "skipped" ? this.#state.cause : undefined;
  }

  /** False while a session that lost its connection may still be saved, so that each moment counts. */
  get mayGiveUp(): boolean {
    return monotonicNow() >= this.#patientUntil;
  }

  async prepareLogin(
    server: Server,
    { timeoutMs, signal }: { timeoutMs: number; signal: AbortSignal },
  ): Promise<PreparedLogin | undefined> {
    const [login, { kind }] = [this.#login, this.#state];
    if (login === undefined || kind === "skipped") return undefined;
    const ms = kind === "optional" ? Math.min(timeoutMs, OPTIONAL_LOGIN_MS) : timeoutMs;
    const reason = new RefusedError(
      "login",
      `Got no credentials for ${server.hostname} within ${ms} ms: with Kerberos, check that the KDC responds`,
    );
    return await abortAfter({ ms, reason, signal }, (signal) => login.prepare(server, { signal }));
  }

  /** A server needs the login; returns whether it was skipped so far. */
  requireLogin(): boolean {
    if (this.#state.kind !== "skipped") return false;
    this.#state = { kind: "required" };
    return true;
  }

  /** The session has nodes that need its login. Without it, a server may silently drop their watch events. */
  keepLogin(): void {
    if (this.#state.kind === "optional") this.#state = { kind: "required" };
  }

  /** Whether the error or response of an operation shows that it needs the skipped login. */
  missesLogin(operation: string, outcome: unknown): boolean {
    // Reads are also denied in normal operation, for the nodes of other users.
    if (!this.#hadLogin && !operation.startsWith("create")) return false;
    // A multi has its errors in the response.
    if (!Array.isArray(outcome)) return isZkError(outcome, "NoAuth", "InvalidACL");
    return outcome.some(({ error }) =>
      error === ErrorCode.NoAuth || error === ErrorCode.InvalidACL
    );
  }

  connectionWorked(): void {
    this.#unusable = undefined;
  }

  /**
   * A connection ended between its handshake and its first use. Each handshake renews the session and its ephemeral
   * nodes, so after one session timeout of these, this returns a refusal that ends the session.
   */
  connectionFailed(error: Error, sessionTimeoutMs: number): RefusedError | undefined {
    const now = monotonicNow();
    const { lastAt = now, forMs: beforeMs = 0 } = this.#unusable ?? {};
    const forMs = beforeMs + Math.min(now - lastAt, sessionTimeoutMs / MIN_UNUSABLE);
    this.#unusable = { lastAt: now, forMs };
    if (forMs < sessionTimeoutMs) return undefined;
    return error instanceof RefusedError ? error : new RefusedError(
      "unusable",
      `Each connection fails after the handshake (${error.message}): check the log of the server, and whether it requires a login`,
    );
  }

  disconnected(sessionTimeoutMs: number): void {
    this.#hadLogin ||= this.#state.kind === "optional";
    this.#failures = [];
    this.#patientUntil = monotonicNow() + sessionTimeoutMs;
  }

  /** Returns a refusal that ends the session: each server was tried, and one of them refused. */
  attemptFailed(error: Error): RefusedError | undefined {
    if (error instanceof RefusedError) {
      if (error.kind === "anonymous" && this.requireLogin()) return undefined;
      if (error.kind === "login" && this.#state.kind === "optional") {
        this.#state = { kind: "skipped", cause: error };
        return undefined;
      }
    }
    this.#failures = [...this.#failures, error].slice(-this.#serverCount);
    if (this.#failures.length < this.#serverCount || !this.mayGiveUp) return undefined;
    return this.#failures.findLast((failure) => failure instanceof RefusedError);
  }
}

/** Exists on each server. */
const PATH = "/zookeeper";

/** Whether the server has `multiRead`, which is new in 3.6. If not, it closes the connection. */
export function hasMultiRead(connection: Connection): Promise<boolean> {
  const body = [{ operation: "getData" as const, body: { path: PATH, watch: false } }];
  return isImplemented(connection.call({ operation: operations.multiRead, body }));
}

/** @throws {RefusedError} if the server lacks the operations of 3.5 */
export async function requireVersion(connection: Connection, server: string): Promise<void> {
  const call = { operation: operations.checkWatches, body: { path: PATH, type: 1 } };
  if (await isImplemented(connection.call(call))) return;
  throw new RefusedError(
    "version",
    `Server ${server} is too old (ZooKeeper 3.4 or older): upgrade it to 3.5 or newer`,
  );
}

async function isImplemented(reply: Promise<unknown>): Promise<boolean> {
  try {
    await reply;
    return true;
  } catch (error) {
    if (isZkError(error, "ConnectionLoss")) throw error.cause;
    return !isZkError(error, "Unimplemented");
  }
}
