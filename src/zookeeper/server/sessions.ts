import { timingSafeEqual } from "node:crypto";
import { delay } from "../../base/async/delay.ts";
import type { Logger } from "../../base/log/logger.ts";
import type { DurableDatabase } from "./durable_database.ts";
import { type ConnectRequest, type ConnectResponse, SESSION_EXPIRED } from "./handshake.ts";
import {
  CLOCK_READ_INTERVAL_MS,
  SessionTracker,
  type StallAwareClock,
  type TrackedSession,
} from "./session_expiry.ts";
import type { ServerSettings } from "./settings.ts";
import type { ServerStatistics } from "./statistics.ts";

/** The newest connection of a session. */
export interface SessionConnection {
  /** The session has moved to another connection, or has ended. */
  disconnect(reason: string): void;
}

export interface Session extends TrackedSession {
  connection: SessionConnection | undefined;
}

export interface SessionsOptions {
  readonly database: DurableDatabase;
  readonly clock: StallAwareClock;
  readonly settings: ServerSettings;
  readonly statistics: ServerStatistics;
  readonly logger: Logger;
}

/** The id of a standalone ZooKeeper server. */
const SERVER_ID = 1;
const MAX_LOGGED_IDS = 5;

/** All sessions with their connections: opens, resumes and expires them. */
export class Sessions {
  readonly tracker: SessionTracker<Session>;
  readonly #options: SessionsOptions;
  readonly #ids: SessionIds;

  /** Sessions that survived a restart get their full timeout again. */
  constructor(options: SessionsOptions) {
    const { database, clock, settings: { tickTimeMs } } = options;
    this.#options = options;
    this.tracker = new SessionTracker({ tickTimeMs, now: () => clock.now() });
    const existing = [...database.memory.sessions()];
    for (const { sessionId, timeoutMs } of existing) this.#track(sessionId, timeoutMs);
    this.#ids = new SessionIds({
      serverId: SERVER_ID,
      startedAtMs: Date.now(),
      existing: existing.map(({ sessionId }) => sessionId),
    });
  }

  /**
   * Opens a session, or resumes the one whose id and password the client sends, and closes the
   * previous connection of that one.
   */
  connect(
    request: ConnectRequest,
    connection: SessionConnection,
  ): { session: Session | undefined; response: ConnectResponse } {
    const timeoutMs = this.#negotiateTimeout(request.timeoutMs);
    const { sessionId } = request;
    if (sessionId === 0n) return this.#create(timeoutMs, connection);
    const session = this.tracker.get(sessionId);
    const { password } = this.#options.database.memory.session(sessionId) ?? {};
    if (!session || !password || !isSamePassword(password, request.password)) {
      return { session: undefined, response: SESSION_EXPIRED };
    }
    session.connection?.disconnect("the session has a newer connection");
    session.connection = connection;
    session.timeoutMs = timeoutMs;
    this.tracker.touch(session);
    return { session, response: { timeoutMs, sessionId, password } };
  }

  /** The connection was closed; the session remains until it expires. */
  detach(session: Session, connection: SessionConnection): void {
    if (session.connection === connection) session.connection = undefined;
  }

  /** The client has closed the session, so it must not expire any more. */
  remove(session: Session): void {
    this.tracker.remove(session);
    session.connection = undefined;
  }

  /** Expires sessions whose clients were silent for their timeout, until the signal aborts. */
  async expireInactive(signal: AbortSignal): Promise<void> {
    while (true) {
      // The clock has to be read often enough to notice that this process was suspended.
      const pauseMs = Math.min(this.tracker.untilNextEdgeMs(), CLOCK_READ_INTERVAL_MS);
      await delay(Math.ceil(pauseMs), { signal });
      if (this.tracker.untilNextEdgeMs() > 0) continue;
      // Pings may have been received, but not yet read: two turns of the event loop read them first.
      await delay(0, { signal });
      await delay(0, { signal });
      this.#expireAll(this.tracker.takeExpired());
    }
  }

  /** Expires a session immediately; returns false if it does not exist. */
  expire(id: bigint): boolean {
    const session = this.tracker.get(id);
    if (session === undefined) return false;
    this.tracker.remove(session);
    this.#expireAll([session]);
    return true;
  }

  #expireAll(sessions: readonly Session[]): void {
    const { database, statistics, logger } = this.#options;
    if (sessions.length === 0) return;
    for (const session of sessions) {
      database.closeSession(session.id);
      session.connection?.disconnect("the session expired");
      session.connection = undefined;
    }
    database.flush();
    statistics.expiredSessions += sessions.length;
    const someIds = sessions.slice(0, MAX_LOGGED_IDS).map(({ id }) => formatId(id)).join(",");
    logger.info("sessions expired", { count: sessions.length, sessions: someIds });
  }

  #create(
    timeoutMs: number,
    connection: SessionConnection,
  ): { session: Session; response: ConnectResponse } {
    const sessionId = this.#ids.next();
    const password = newPassword();
    this.#options.database.createSession({ sessionId, timeoutMs, password });
    const session = this.#track(sessionId, timeoutMs);
    session.connection = connection;
    return { session, response: { timeoutMs, sessionId, password } };
  }

  #track(id: bigint, timeoutMs: number): Session {
    const session: Session = { id, timeoutMs, edgeMs: 0, connection: undefined };
    this.tracker.add(session);
    return session;
  }

  #negotiateTimeout(requestedMs: number): number {
    const { minSessionTimeoutMs, maxSessionTimeoutMs } = this.#options.settings;
    return Math.min(Math.max(requestedMs, minSessionTimeoutMs), maxSessionTimeoutMs);
  }
}

const SERVER_ID_SHIFT = 56n;
const TIME_BITS = 40;
const COUNT_BITS = 16n;
const PASSWORD_BYTES = 16;

/**
 * Generates session ids in ZooKeeper's layout: the server id in the top byte, 40 bits of the wall
 * clock at the start, a counter. Ids must not repeat after a restart: the former owner of an id would
 * take the ephemeral nodes of the new session for its own.
 */
export class SessionIds {
  #next: bigint;

  /** `existing` are the ids of sessions that survived the restart, in case the clock was set back. */
  constructor(options: { serverId: number; startedAtMs: number; existing: Iterable<bigint> }) {
    const { serverId, startedAtMs, existing } = options;
    const top = BigInt(serverId) << SERVER_ID_SHIFT;
    const end = BigInt(serverId + 1) << SERVER_ID_SHIFT;
    const time = BigInt.asUintN(TIME_BITS, BigInt(Math.trunc(startedAtMs)));
    this.#next = top | (time << COUNT_BITS);
    for (const id of existing) {
      if (id >= this.#next && id < end) this.#next = id + 1n;
    }
  }

  next(): bigint {
    return this.#next++;
  }
}

/** A random password; ZooKeeper's own can be derived from the session id. */
export function newPassword(): Uint8Array<ArrayBuffer> {
  return crypto.getRandomValues(new Uint8Array(PASSWORD_BYTES));
}

/** A session id or zxid in ZooKeeper's format. */
export function formatId(id: bigint): string {
  return `0x${BigInt.asUintN(64, id).toString(16)}`;
}

function isSamePassword(password: Uint8Array, sent: Uint8Array | null): boolean {
  return sent?.length === password.length && timingSafeEqual(sent, password);
}
