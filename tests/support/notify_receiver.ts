/// <reference lib="deno.unstable" />
import { LatestValue } from "../../src/base/async/latest_value.ts";
import { testTimeout } from "./test_timeout.ts";

/** The receiving end of a notify socket, like systemd's: collects all messages. */
export class NotifyReceiver implements AsyncDisposable {
  readonly path: string;
  readonly messages: string[] = [];
  readonly #directory: string;
  readonly #socket: Deno.DatagramConn;
  readonly #count = new LatestValue(0);
  readonly #collecting: Promise<void>;

  static async open(): Promise<NotifyReceiver> {
    return new NotifyReceiver(await Deno.makeTempDir({ prefix: "masterd_receiver_" }));
  }

  private constructor(directory: string) {
    this.#directory = directory;
    this.path = `${directory}/notify`;
    this.#socket = Deno.listenDatagram({ transport: "unixpacket", path: this.path });
    this.#collecting = this.#collect();
  }

  /** Waits until a message, including earlier ones, contains this line. */
  async line(text: string, options: { from?: number; signal?: AbortSignal } = {}): Promise<void> {
    const { from = 0, signal = testTimeout() } = options;
    await this.#count.until(() => this.lines.slice(from).includes(text), { signal });
  }

  /** All lines of all messages. */
  get lines(): string[] {
    return this.messages.flatMap((message) => message.split("\n"));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#socket.close();
    await this.#collecting;
    await Deno.remove(this.#directory, { recursive: true });
  }

  async #collect(): Promise<void> {
    for await (const [bytes] of this.#socket) {
      this.messages.push(new TextDecoder().decode(bytes));
      this.#count.set(this.messages.length);
    }
  }
}
