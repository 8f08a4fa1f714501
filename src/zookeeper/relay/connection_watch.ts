import type { SessionCredentials } from "#zookeeper";
import { OpCode } from "../wire/constants.ts";
import { JuteReader, ProtocolError } from "../wire/jute_reader.ts";
import {
  connectRequestStart,
  connectResponse,
  replyHeader,
  requestHeader,
} from "../wire/records.ts";
import { concatenate } from "../../base/bytes.ts";

/** What the relay learns from the bytes that it passes on. */
export interface ConnectionEvents {
  /** The server granted a new session, or resumed one. */
  opened(session: SessionCredentials): void;
  /** The session expired, or the client closed it. */
  ended(sessionId: bigint): void;
  /** The connection is encrypted, or not one of ZooKeeper. */
  unreadable(): void;
  /** The client has read the real addresses of the servers. */
  learnedServers(): void;
}

/** `ruok`, `srvr` and the others need no session. */
const FOUR_LETTER_WORD = /^[a-z]{4}/;
const CONFIGURATION_PATH = "/zookeeper/config";
/** A server in ZooKeeper's dynamic configuration with an address for clients after the semicolon. */
const SERVER_WITH_CLIENT_ADDRESS = /\bserver\.\d+=[^\s;]+;\S*\d/;

/**
 * Observes one connection. It reads the handshake and the orderly end of a session, and otherwise only whether the
 * client asks for the addresses of the servers.
 */
export class ConnectionWatch {
  readonly #events: ConnectionEvents;
  readonly #request = new FirstFrame();
  readonly #response = new FirstFrame();
  readonly #lastRequest = new LastFrame(8);
  readonly #lastReply = new LastFrame(16);
  #sessionId = 0n;
  #isReadable = true;
  #isConnecting = false;
  #hasAskedForServers = false;

  constructor(events: ConnectionEvents) {
    this.#events = events;
  }

  /** False once the connection is known to be encrypted, or not one of ZooKeeper. */
  get isReadable(): boolean {
    return this.#isReadable;
  }

  /** Whether the client has requested a session, and the server has not responded. */
  get isConnecting(): boolean {
    return this.#isConnecting;
  }

  /** Whether that is a new session, whose ID is not known yet. */
  get isOpeningSession(): boolean {
    return this.#isConnecting && this.#sessionId === 0n;
  }

  /** The session that the server has granted on this connection. */
  get session(): bigint | undefined {
    return this.#isConnecting || this.#sessionId === 0n ? undefined : this.#sessionId;
  }

  sent(chunk: Uint8Array): void {
    if (!this.#isReadable) return;
    this.#read(() => this.#readRequest(chunk));
    if (this.#isReadable || FOUR_LETTER_WORD.test(textOf(chunk.subarray(0, 4)))) return;
    this.#events.unreadable();
  }

  received(chunk: Uint8Array): void {
    // A server without a quorum can respond to a handshake with an error, which is no handshake.
    if (this.#isReadable) this.#read(() => this.#readReply(chunk));
  }

  /** The connection has ended. */
  closed(): void {
    const [request, reply] = [this.#lastRequest.payload(), this.#lastReply.payload()];
    if (request === undefined || reply === undefined) return;
    const { xid, operation } = requestHeader.read(new JuteReader(request));
    const answer = replyHeader.read(new JuteReader(reply));
    const isConfirmed = answer.xid === xid && answer.error === 0;
    if (operation === OpCode.closeSession && isConfirmed) this.#events.ended(this.#sessionId);
  }

  #read(read: () => void): void {
    try {
      read();
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error;
      this.#isReadable = false;
    }
  }

  #readRequest(chunk: Uint8Array): void {
    this.#lastRequest.add(chunk);
    this.#hasAskedForServers ||= textOf(chunk).includes(CONFIGURATION_PATH);
    const request = this.#request.add(chunk);
    if (request === undefined) return;
    this.#sessionId = connectRequestStart.read(new JuteReader(request)).sessionId;
    this.#isConnecting = true;
  }

  #readReply(chunk: Uint8Array): void {
    this.#lastReply.add(chunk);
    if (this.#hasAskedForServers && SERVER_WITH_CLIENT_ADDRESS.test(textOf(chunk))) {
      this.#events.learnedServers();
    }
    const response = this.#response.add(chunk);
    if (response === undefined) return;
    const { timeoutMs, sessionId: id, password, isReadOnly } = connectResponse.read(
      new JuteReader(response),
    );
    this.#isConnecting = false;
    if (timeoutMs <= 0 || id === 0n) return this.#events.ended(this.#sessionId);
    this.#sessionId = id;
    // A server without a quorum grants a session that the other servers do not know.
    if (!isReadOnly && password !== null) this.#events.opened({ id, password });
  }
}

const HEADER_BYTES = 4;
/** Larger than every connect request and response. */
const MAX_HANDSHAKE_BYTES = 1024;

/** Collects the first frame of a stream whose bytes pass by. */
class FirstFrame {
  #bytes: Uint8Array<ArrayBuffer> | undefined = new Uint8Array();

  /** Returns the payload once, as soon as it is complete. */
  add(chunk: Uint8Array): Uint8Array | undefined {
    if (this.#bytes === undefined) return undefined;
    const bytes = concatenate([this.#bytes, chunk.subarray(0, HEADER_BYTES + MAX_HANDSHAKE_BYTES)]);
    this.#bytes = bytes;
    if (bytes.length < HEADER_BYTES) return undefined;
    const length = new DataView(bytes.buffer).getInt32(0);
    if (length < 0 || length > MAX_HANDSHAKE_BYTES) {
      throw new ProtocolError("The connection does not start with a handshake");
    }
    if (bytes.length < HEADER_BYTES + length) return undefined;
    this.#bytes = undefined;
    return bytes.subarray(HEADER_BYTES, HEADER_BYTES + length);
  }
}

/** Keeps the last bytes of a stream, as many as a frame with this payload has. */
class LastFrame {
  readonly #payloadBytes: number;
  #bytes: Uint8Array = new Uint8Array();

  constructor(payloadBytes: number) {
    this.#payloadBytes = payloadBytes;
  }

  add(chunk: Uint8Array): void {
    const size = HEADER_BYTES + this.#payloadBytes;
    this.#bytes = (chunk.length < size ? concatenate([this.#bytes, chunk]) : chunk).slice(-size);
  }

  /** The payload, if the stream ends with a frame of this size. */
  payload(): Uint8Array | undefined {
    if (this.#bytes.length < HEADER_BYTES + this.#payloadBytes) return undefined;
    const isFrame = new JuteReader(this.#bytes).readInt() === this.#payloadBytes;
    return isFrame ? this.#bytes.subarray(HEADER_BYTES) : undefined;
  }
}

// Each byte becomes one character, so that a chunk may start or end within a character.
const decoder = new TextDecoder("latin1");

function textOf(chunk: Uint8Array): string {
  return decoder.decode(chunk);
}
