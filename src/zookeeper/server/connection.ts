import type { ProtocolError } from "../wire/jute_reader.ts";
import type { Id } from "../wire/records.ts";
import type { ClientSocket, FrameHandler } from "./client_socket.ts";
import { NO_TRANSACTION } from "./commit_barrier.ts";
import { answerWord, findWord } from "./four_letter_words.ts";
import type { FrameReader } from "./frame_reader.ts";
import { connectResponseFrame, readConnectRequest } from "./handshake.ts";
import { handleRequest } from "./request_handler.ts";
import { SaslLogin } from "./sasl_login.ts";
import type { ClientConnection, ServerContext } from "./server_context.ts";
import { formatId, type Session, type SessionConnection } from "./sessions.ts";
import { ConnectionStatistics } from "./statistics.ts";
import type { Requester, WatchEvent } from "./tree/mod.ts";

/** Limits the cost of ACLs: each entry is compared with each identity, and `auth` is replaced by all of them. */
const MAX_IDENTITIES_LENGTH = 8192;

/** The connection of one client: either a four letter word, or the handshake and requests of a session. */
export class Connection implements ClientConnection, FrameHandler, SessionConnection {
  readonly socket: ClientSocket;
  readonly statistics = new ConnectionStatistics();
  readonly login: SaslLogin | undefined;
  pending: Promise<void> | undefined;
  readonly #context: ServerContext;
  #session: Session | undefined;
  #requester: Requester;
  #receivedAtMs = 0;

  constructor(socket: ClientSocket, context: ServerContext) {
    this.socket = socket;
    this.#context = context;
    const { acceptLogin, secureListen } = context.settings;
    this.login = acceptLogin && new SaslLogin(acceptLogin);
    const schemes = [...acceptLogin ? ["sasl"] : [], ...secureListen ? ["x509"] : []];
    this.#requester = {
      sessionId: 0n,
      schemes,
      identities: [{ scheme: "ip", id: socket.peer.host }],
    };
  }

  get session(): Session | undefined {
    return this.#session;
  }

  get requester(): Requester {
    return this.#requester;
  }

  addIdentities(ids: readonly Id[]): boolean {
    const { identities } = this.#requester;
    const isNew = ({ scheme, id }: Id) =>
      !identities.some((known) => known.scheme === scheme && known.id === id);
    const all = [...identities, ...ids.filter(isNew)];
    if (all.reduce((length, { id }) => length + id.length, 0) > MAX_IDENTITIES_LENGTH) return false;
    this.#requester = { ...this.#requester, identities: all };
    return true;
  }

  /** Serves the client until either side closes the connection. */
  async serve(): Promise<void> {
    try {
      await this.socket.serve(this);
    } finally {
      this.#detach();
      await this.login?.[Symbol.asyncDispose]();
    }
  }

  onReceived(): void {
    if (this.#session !== undefined) this.#context.sessions.tracker.touch(this.#session);
  }

  handleNext(frames: FrameReader): boolean {
    if (this.#session === undefined) return this.#handleFirst(frames);
    const frame = frames.next();
    if (frame === undefined) return false;
    this.#countReceived();
    this.onReceived();
    this.pending = handleRequest(frame, this, this.#context) ?? undefined;
    return true;
  }

  send(frame: Uint8Array, requiredZxid: bigint): void {
    this.socket.push(frame, requiredZxid, this.#receivedAtMs);
  }

  notify(event: WatchEvent): void {
    this.socket.push(this.#context.frames.event(event), event.zxid, performance.now());
    if (!this.socket.isOverfull) return;
    this.#context.clientLog.warn(
      "closing a connection that does not read its events",
      this.#logFields(),
    );
    this.disconnect("the client does not read");
  }

  onSent(count: number, sinceMs: number): void {
    const { statistics } = this.#context;
    const nowMs = performance.now();
    const latencyMs = nowMs - sinceMs;
    statistics.sent += count;
    statistics.latency.add(count, latencyMs);
    this.statistics.sent += count;
    this.statistics.latency.add(count, latencyMs);
    this.statistics.lastResponseMs = nowMs;
    this.statistics.lastLatencyMs = latencyMs;
  }

  disconnect(reason: string): void {
    this.socket.close(reason);
    this.#detach();
  }

  sessionClosed(): void {
    if (this.#session !== undefined) this.#context.sessions.remove(this.#session);
    this.socket.closeGracefully();
  }

  reject(reason: string): void {
    this.#context.clientLog.warn("closing a connection", { ...this.#logFields(), reason });
    this.socket.closeGracefully();
  }

  onProtocolError({ message }: ProtocolError): void {
    this.#context.clientLog.warn("closing a connection", { ...this.#logFields(), reason: message });
    this.socket.close(message);
  }

  #handleFirst(frames: FrameReader): boolean {
    const first = frames.peek();
    if (first === undefined) return false;
    const word = findWord(first);
    if (word !== undefined) {
      this.#countReceived();
      const answer = new TextEncoder().encode(answerWord(word, this.#context));
      this.send(answer, NO_TRANSACTION);
      this.socket.closeGracefully();
      return false;
    }
    const frame = frames.next();
    if (frame === undefined) return false;
    this.#countReceived();
    this.#connect(frame);
    return true;
  }

  #connect(frame: Uint8Array): void {
    const { database: { memory }, sessions } = this.#context;
    const request = readConnectRequest(frame);
    const { lastZxid } = memory;
    // This server has lost data that the client has seen: the client must not go back in time.
    if (request.lastZxidSeen > lastZxid) {
      const seen = formatId(request.lastZxidSeen);
      return this.reject(
        `it has seen transaction ${seen}, the newest here is ${formatId(lastZxid)}`,
      );
    }
    const { session, response } = sessions.connect(request, this);
    this.#session = session;
    this.#requester = { ...this.#requester, sessionId: session?.id ?? 0n };
    this.statistics.lastOperation = "SESS";
    this.statistics.lastXid = 0;
    this.statistics.lastZxid = memory.lastZxid;
    this.send(connectResponseFrame(response, request), memory.lastZxid);
    if (session === undefined) this.socket.closeGracefully();
  }

  #countReceived(): void {
    this.#receivedAtMs = performance.now();
    this.#context.statistics.received++;
    this.statistics.received++;
  }

  #detach(): void {
    this.#context.database.memory.removeWatcher(this);
    if (this.#session !== undefined) this.#context.sessions.detach(this.#session, this);
  }

  #logFields(): { client: string; session: string | undefined } {
    const { host, port } = this.socket.peer;
    const session = this.#session && formatId(this.#session.id);
    return { client: `${host}:${port}`, session };
  }
}
