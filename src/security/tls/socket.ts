import type { TLSSocket } from "node:tls";
import { explainTlsError } from "./errors.ts";

/** The part of Deno.Conn that plain and encrypted connections share. */
export type ByteSocket = Pick<Deno.Conn, "read" | "write" | "closeWrite" | "close">;

/** A socket of node:tls as a ByteSocket. */
export class NodeSocket implements ByteSocket {
  readonly #socket: TLSSocket;
  #unread: Uint8Array = new Uint8Array();
  #hasEnded = false;
  #failure: unknown;
  #wakeReader: (() => void) | undefined;
  readonly #rejectWrites = new Set<(error: unknown) => void>();

  constructor(socket: TLSSocket) {
    this.#socket = socket;
    socket.on("readable", () => this.#wakeReader?.());
    socket.on("end", () => {
      this.#hasEnded = true;
      this.#wakeReader?.();
    });
    socket.on("error", (error) => this.#fail(explainTlsError(error)));
    socket.on("close", () => this.#fail(new Deno.errors.ConnectionReset("connection closed")));
  }

  async read(into: Uint8Array): Promise<number | null> {
    while (this.#unread.length === 0) {
      const piece: Uint8Array | null = this.#socket.read();
      if (piece !== null) this.#unread = piece;
      else if (this.#hasEnded) return null;
      else if (this.#failure !== undefined) throw this.#failure;
      else await new Promise<void>((resolve) => this.#wakeReader = resolve);
    }
    const count = Math.min(into.length, this.#unread.length);
    into.set(this.#unread.subarray(0, count));
    this.#unread = this.#unread.subarray(count);
    return count;
  }

  async write(bytes: Uint8Array): Promise<number> {
    await this.#send((done) => this.#socket.write(bytes, done));
    return bytes.length;
  }

  closeWrite(): Promise<void> {
    return this.#send((done) => this.#socket.end(done));
  }

  close(): void {
    this.#fail(new Deno.errors.Interrupted("operation canceled"));
    this.#socket.destroy();
  }

  // The callback of a write is not always called after a failure.
  #send(start: (done: (error?: Error | null) => void) => void): Promise<void> {
    return new Promise((resolve, reject) => {
      if (this.#failure !== undefined) return reject(this.#failure);
      this.#rejectWrites.add(reject);
      start((error) => {
        this.#rejectWrites.delete(reject);
        if (error) reject(explainTlsError(error));
        else resolve();
      });
    });
  }

  #fail(error: unknown): void {
    this.#failure ??= error;
    this.#wakeReader?.();
    for (const reject of this.#rejectWrites) reject(this.#failure);
  }
}
