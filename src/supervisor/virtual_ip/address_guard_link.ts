import { abandonAfter } from "../../base/async/abortable.ts";
import { readLines } from "../../base/text/lines.ts";
import { nameOf } from "../../net/virtual_ip.ts";
import { signalChild } from "../../os/processes.ts";
import { type GuardProcess, HOST } from "../guard/guard_system.ts";
import { StartLimit } from "../guard/start_limit.ts";
import { type AddressOrder, type AddressReply, REPLY_LIMIT_MS } from "./address_guard.ts";

const startLimit = new StartLimit(HOST.limits);

export class AddressGuardGoneError extends Error {
  override readonly name = "AddressGuardGoneError";
}

/** The kernel has refused these addresses of an order, and added the others. */
export class AddressRefusedError extends Error {
  constructor(message: string, readonly addresses: readonly string[]) {
    super(message);
  }
}

/** The daemon's end of the pipes to one address guard. */
export class AddressGuardLink implements AsyncDisposable {
  /** Resolves when the process has exited, and can therefore add no address any more. */
  readonly exited: Promise<void>;
  readonly #process: GuardProcess;
  readonly #orders: WritableStreamDefaultWriter<Uint8Array<ArrayBuffer>>;
  readonly #waiting: ((reply?: AddressReply) => void)[] = [];
  readonly #gone = new AbortController();
  #hasReplied = false;

  constructor(argv: readonly string[]) {
    this.#process = HOST.spawn(argv);
    this.#orders = this.#process.stdin.getWriter();
    this.exited = this.#serve();
  }

  /** Aborts when the guard has died, or was killed. */
  get gone(): AbortSignal {
    return this.#gone.signal;
  }

  /** Whether it may still add an address. */
  get isBusy(): boolean {
    return this.#waiting.length > 0;
  }

  /** Never blocks: if the guard does not read, the order stays in the pipe. */
  send(order: AddressOrder): void {
    // A broken pipe means that the guard is dead, which `exited` reports.
    this.#orders.write(new TextEncoder().encode(`${JSON.stringify(order)}\n`)).catch(() => {});
  }

  /** Returns the lifetime of the addresses in seconds. A guard that does not reply in time is killed. It must not be `gone`. */
  async add(order: AddressOrder & { kind: "add" }): Promise<number> {
    const replied = new Promise<AddressReply | undefined>((resolve) => this.#waiting.push(resolve));
    this.send(order);
    const timeoutMs = this.#hasReplied ? REPLY_LIMIT_MS : startLimit.ms;
    const reply = await abandonAfter(() => replied, { act: "The address guard", timeoutMs })
      .catch(() => {
        if (!this.#hasReplied) startLimit.double();
        this.kill();
      });
    if (!reply) throw new AddressGuardGoneError("The address guard has exited or does not reply");
    if ("error" in reply) {
      throw new AddressRefusedError(
        reply.error,
        reply.refused ?? order.ips.map(nameOf),
      );
    }
    return reply.lifetimeS;
  }

  /** Also ends a guard that is stopped (SIGSTOP). */
  kill(): void {
    this.#gone.abort();
    signalChild(this.#process, "SIGKILL");
  }

  /** The addresses must have been removed. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.kill();
    await this.exited;
  }

  async #serve(): Promise<void> {
    try {
      for await (const line of readLines(this.#process.stdout)) {
        this.#hasReplied = true;
        this.#waiting.shift()?.(JSON.parse(line));
      }
    } catch {
      // A guard whose output is unreadable is replaced like a dead one.
    }
    this.kill();
    await this.#process.status;
    // Discards orders that were not written.
    await this.#orders.abort().catch(() => {});
    for (const resolve of this.#waiting) resolve();
  }
}
