/// <reference lib="deno.unstable" />
import { withLimit } from "../../base/async/abortable.ts";

/** The socket that systemd names in NOTIFY_SOCKET. It is opened when it is needed, also after a failure. */
export class NotifySocket implements Disposable {
  #connection: Deno.DatagramConn | undefined;

  constructor(readonly address: string) {}

  /** Sends one message: one assignment per line. */
  async send(message: string, { timeoutMs }: { timeoutMs: number }): Promise<void> {
    const limit = { act: "Notifying the service manager", timeoutMs };
    try {
      await withLimit((signal) => this.#send(message, signal), limit);
    } catch (error) {
      // A send that timed out still uses the socket.
      this[Symbol.dispose]();
      throw error;
    }
  }

  [Symbol.dispose](): void {
    this.#connection?.close();
    this.#connection = undefined;
  }

  async #send(message: string, signal: AbortSignal): Promise<void> {
    const { address } = this;
    if (address.startsWith("@")) return await sendWithProgram(message, { address, signal });
    if (!address.startsWith("/")) {
      throw new Error("Neither an absolute path nor an abstract socket");
    }
    // Sends from this process, because systemd identifies the service by the sender.
    this.#connection ??= await openSender(signal);
    const bytes = new TextEncoder().encode(message);
    await this.#connection.send(bytes, { transport: "unixpacket", path: address });
  }
}

/**
 * Deno can only send from a socket with a path. The path is deleted immediately, so that no file
 * remains after a crash.
 */
async function openSender(signal: AbortSignal): Promise<Deno.DatagramConn> {
  const directory = await Deno.makeTempDir({ prefix: "masterd_notify_" });
  try {
    signal.throwIfAborted();
    return Deno.listenDatagram({ transport: "unixpacket", path: `${directory}/socket` });
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
}

/** Deno does not support abstract sockets, so this uses systemd-notify. */
async function sendWithProgram(
  message: string,
  { address, signal }: { address: string; signal: AbortSignal },
): Promise<void> {
  // Without --no-block, it waits seconds for a reply that only systemd itself sends.
  const { success, code, stderr } = await new Deno.Command("systemd-notify", {
    args: ["--no-block", "--", ...message.split("\n")],
    env: { NOTIFY_SOCKET: address },
    stdin: "null",
    stdout: "null",
    stderr: "piped",
    signal,
  }).output();
  if (success) return;
  const output = new TextDecoder().decode(stderr).trim();
  throw new Error(`systemd-notify ended with exit code ${code}: ${output}`);
}
