/// <reference lib="deno.unstable" />
import { dirname } from "node:path";

/** The socket of the service manager. Do not use it again after a failure. */
export interface NotifySocket extends Disposable {
  /** Sends one message: one assignment per line. */
  send(message: string, options: { signal: AbortSignal }): Promise<void>;
}

/** Opens the socket that systemd names in NOTIFY_SOCKET. */
export async function openNotifySocket(
  address: string,
  options: { signal: AbortSignal },
): Promise<NotifySocket> {
  if (address.startsWith("/")) return await DatagramSocket.open(address, options);
  if (address.startsWith("@")) return new NotifyProgram(address);
  throw new Error("Neither an absolute path nor an abstract socket");
}

/** Sends from this process, because systemd identifies the service by the sender. */
class DatagramSocket implements NotifySocket {
  readonly #connection: Deno.DatagramConn;
  readonly #path: string;

  /**
   * Deno can only send from a socket with a path. The path is deleted immediately, so that no file
   * remains after a crash.
   */
  static async open(path: string, options: { signal: AbortSignal }): Promise<DatagramSocket> {
    const own = `${await Deno.makeTempDir({ prefix: "masterd_notify_" })}/socket`;
    try {
      options.signal.throwIfAborted();
      return new DatagramSocket(Deno.listenDatagram({ transport: "unixpacket", path: own }), path);
    } finally {
      await Deno.remove(dirname(own), { recursive: true });
    }
  }

  private constructor(connection: Deno.DatagramConn, path: string) {
    this.#connection = connection;
    this.#path = path;
  }

  async send(message: string): Promise<void> {
    const bytes = new TextEncoder().encode(message);
    await this.#connection.send(bytes, { transport: "unixpacket", path: this.#path });
  }

  [Symbol.dispose](): void {
    this.#connection.close();
  }
}

/** Deno does not support abstract sockets, so this uses systemd-notify. */
class NotifyProgram implements NotifySocket {
  readonly #address: string;

  constructor(address: string) {
    this.#address = address;
  }

  async send(message: string, options: { signal: AbortSignal }): Promise<void> {
    // Without --no-block, it waits seconds for a reply that only systemd itself sends.
    const { success, code, stderr } = await new Deno.Command("systemd-notify", {
      args: ["--no-block", "--", ...message.split("\n")],
      env: { NOTIFY_SOCKET: this.#address },
      stdin: "null",
      stdout: "null",
      stderr: "piped",
      signal: options.signal,
    }).output();
    if (success) return;
    const output = new TextDecoder().decode(stderr).trim();
    throw new Error(`systemd-notify ended with exit code ${code}: ${output}`);
  }

  [Symbol.dispose](): void {}
}
