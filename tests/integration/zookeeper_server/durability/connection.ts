import type { Codec } from "../../../../src/zookeeper/wire/codec.ts";
import { SpecialXid } from "../../../../src/zookeeper/wire/constants.ts";
import { operations } from "../../../../src/zookeeper/wire/operations.ts";
import type { ConnectResponse } from "../../../../src/zookeeper/wire/records.ts";
import { RawZooKeeper, request } from "../../../support/raw_zookeeper.ts";

/** The session data of a client. */
export type Session = Pick<ConnectResponse, "sessionId" | "password">;

/** A reply, and the server's last zxid at that time. */
export interface Answer {
  readonly error: number;
  readonly zxid: bigint;
  readonly body?: unknown;
}

type OperationName = keyof typeof operations;
const TIMEOUT_MS = 60_000;

/** Pipelines many requests over one connection until it ends, as when the server is killed. */
export class Connection implements AsyncDisposable {
  readonly #wire: RawZooKeeper;
  readonly session: ConnectResponse;
  readonly #waiting: { name: OperationName; resolve: (answer: Answer | undefined) => void }[] = [];
  readonly #reading: Promise<void>;
  #xid = 0;
  #hasEnded = false;

  /** Opens or reattaches to a session; the caller checks the server's response. */
  static async open(port: number, session?: Session): Promise<Connection> {
    const opened = await RawZooKeeper.open(port, { timeoutMs: TIMEOUT_MS, ...session });
    return new Connection(opened.client, opened.session);
  }

  /**
   * Like `open`, but returns undefined if the server is unreachable or exits before it responds.
   */
  static async openIfServed(port: number, session?: Session): Promise<Connection | undefined> {
    try {
      return await Connection.open(port, session);
    } catch {
      return undefined;
    }
  }

  private constructor(wire: RawZooKeeper, session: ConnectResponse) {
    this.#wire = wire;
    this.session = session;
    this.#reading = this.#read();
  }

  /** The response; undefined if the connection ends first and the outcome is unknown. */
  async ask(name: OperationName, body: unknown): Promise<Answer | undefined> {
    if (this.#hasEnded) return undefined;
    const answer = new Promise<Answer | undefined>((resolve) => {
      this.#waiting.push({ name, resolve });
    });
    const operation = operations[name];
    const codec = operation.request as Codec<unknown>;
    const frame = request(++this.#xid, operation.code, (writer) => codec.write(writer, body));
    // A failed write is noticed through the end of the connection.
    await this.#wire.send(frame).catch(() => {});
    return await answer;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#wire[Symbol.dispose]();
    await this.#reading;
  }

  async #read(): Promise<void> {
    while (true) {
      const reply = await this.#wire.reply();
      if (reply === undefined) break;
      if (reply.xid === SpecialXid.notification) continue;
      const { name, resolve } = this.#waiting.shift()!;
      const { error, zxid } = reply;
      resolve(
        error === 0 ? { error, zxid, body: operations[name].response.read(reply.body) } : {
          error,
          zxid,
        },
      );
    }
    this.#hasEnded = true;
    for (const { resolve } of this.#waiting.splice(0)) resolve(undefined);
  }
}
