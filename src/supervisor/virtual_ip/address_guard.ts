/**
 * The address guard: a process that adds the virtual IP addresses for its daemon, and removes them before the lease
 * ends or when the daemon dies. It runs as long as the daemon, whether or not there is a command. One thread checks the
 * deadline, adds and removes, so no renewal by a daemon that was frozen can restore an address.
 * @module
 */
import { aborted } from "../../base/async/abortable.ts";
import { abortAfter } from "../../base/async/time_limit.ts";
import { describeError } from "../../base/log/logger.ts";
import { type LineWriter, readLines } from "../../base/text/lines.ts";
import { type AddressRemoval, nameOf } from "../../net/virtual_ip.ts";
import { Alarm } from "../../os/alarm.ts";
import { monotonicNow } from "../../base/clock.ts";
import { sinceBootMs } from "../../os/boot_clock.ts";
import type { KillTimer } from "../../os/kill_timer.ts";
import { isBeingKilled, onParentExiting } from "../../os/processes.ts";
import { addAddress, KILL_WAIT_MS, removeAddress } from "./addresses.ts";
import { MAX_LIFETIME_S, type PlacedIp } from "./placement.ts";

/**
 * How long an address can outlast its lifetime. After any change of an address, the kernel does not look for expired
 * ones for a second, and it rounds its timer up by as much as a quarter of a second.
 */
export const EXPIRY_SLACK_MS = 1300;
export const RENEWAL_INTERVAL_MS = 1000;
/** The end of a lease in which the host does not have the addresses. */
export const RESERVED_MS: Readonly<Record<AddressRemoval, number>> = {
  // Lifetimes are whole seconds.
  kernel: EXPIRY_SLACK_MS + 1000,
  // For a late timer. The removal itself takes less than a millisecond.
  guard: 100,
};

/** A guard that takes longer for an order is considered frozen. */
export const REPLY_LIMIT_MS = 2000;

const RETRY_MS = 20;

/** One line of JSON from the daemon. A deadline is the end of the lease, as a time of `sinceBootMs()`. */
export type AddressOrder =
  | {
    kind: "add";
    ips: readonly PlacedIp[];
    deadline: number;
    removal: AddressRemoval;
    daemonPid: number;
  }
  | { kind: "deadline"; deadline: number }
  // The daemon has removed them.
  | { kind: "forget" };

/** One line of JSON for each "add". The lifetime is 0 if the lease is too short for the addresses. */
export type AddressReply = { lifetimeS: number } | { error: string; refused?: string[] };

/** The lifetime for an address if this much of the lease is left; 0 if it must not be added. */
export function lifetimeFor(leftMs: number, removal: AddressRemoval): number {
  if (leftMs <= RESERVED_MS[removal]) return 0;
  // As a backstop, it must not end before the lease, which can grow until the next renewal.
  const seconds = removal === "kernel"
    ? Math.floor((leftMs - EXPIRY_SLACK_MS) / 1000)
    : Math.ceil((leftMs + RENEWAL_INTERVAL_MS) / 1000);
  return Math.min(seconds, MAX_LIFETIME_S);
}

/** For a guard that systemd does not kill together with its daemon. */
interface OutsideUnit {
  /** Kills a guard that is suspended between its check of the deadline and the addition of an address. */
  killTimer: Pick<KillTimer, "killAfter">;
  /** Called when the daemon has died with the addresses. They stay until it returns, or the signal aborts. */
  endProgram(signal: AbortSignal): Promise<void>;
}

/** Returns when the daemon is gone, and the addresses are removed. */
export async function runAddressGuard(
  input: AsyncIterable<Uint8Array>,
  output: LineWriter,
  { killTimer, endProgram = aborted }: Partial<OutsideUnit> = {},
): Promise<void> {
  const exiting = Promise.withResolvers<void>();
  let hasLeftProgram = false;
  using guard = new AddressGuard(() => {
    // systemd has then killed the guard of the program, too, but runs no cleanup before the daemon has exited.
    hasLeftProgram ||= isBeingKilled(Deno.ppid);
    if (hasLeftProgram) exiting.resolve();
  });
  // The input does not end while a thread of the dead daemon waits for a disk.
  using _ = onParentExiting(exiting.resolve);
  let hasDaemon = true;
  const executeAll = async (): Promise<void> => {
    for await (const line of readLines(input)) {
      if (!hasDaemon) return;
      killTimer?.killAfter(REPLY_LIMIT_MS);
      const reply = guard.execute(JSON.parse(line));
      killTimer?.killAfter(0);
      if (reply !== undefined) output.write(`${JSON.stringify(reply)}\n`);
    }
  };
  await Promise.race([executeAll(), exiting.promise]);
  hasDaemon = false;
  if (!guard.hasAddresses && !hasLeftProgram) return;
  // The deadline still applies, and nothing that goes wrong here may keep the addresses.
  await abortAfter({ ms: KILL_WAIT_MS }, endProgram).catch(() => {});
}

class AddressGuard implements Disposable {
  readonly #alarm = new Alarm(() => this.#enforce());
  #held: readonly PlacedIp[] = [];
  #removeAt = -Infinity;
  /** By this time the kernel has removed them. Later, they may belong to another master on this host. */
  #goneAt = -Infinity;

  /** `onExpiry` is called when the deadline has taken the addresses. */
  constructor(readonly onExpiry: () => void) {}

  execute(order: AddressOrder): AddressReply | undefined {
    if (order.kind === "forget") return void (this.#held = []);
    this.#enforce();
    this.#removeAt = order.deadline - RESERVED_MS.guard;
    try {
      return order.kind === "add" ? this.#add(order) : undefined;
    } finally {
      // This process may have been suspended just before it added an address.
      this.#enforce();
    }
  }

  get hasAddresses(): boolean {
    return this.#held.length > 0;
  }

  [Symbol.dispose](): void {
    this.#alarm[Symbol.dispose]();
    this.#remove();
  }

  #add({ ips, deadline, removal, daemonPid }: AddressOrder & { kind: "add" }): AddressReply {
    let lifetimeS = 0;
    let error: string | undefined;
    const refused: string[] = [];
    for (const ip of ips) {
      // The order may have waited in the pipe while the daemon died and its session was released.
      lifetimeS = Deno.ppid === daemonPid ? lifetimeFor(deadline - sinceBootMs(), removal) : 0;
      if (lifetimeS === 0) return { lifetimeS };
      this.#held = ips;
      try {
        addAddress(ip, lifetimeS);
      } catch (cause) {
        error ??= describeError(cause);
        refused.push(nameOf(ip));
      } finally {
        this.#goneAt = Math.max(this.#goneAt, sinceBootMs() + lifetimeS * 1000 + EXPIRY_SLACK_MS);
      }
    }
    return error === undefined ? { lifetimeS } : { error, refused };
  }

  #enforce(): void {
    const now = monotonicNow();
    const leftMs = this.#removeAt - sinceBootMs();
    try {
      if (leftMs <= 0 && this.hasAddresses) {
        this.#remove();
        this.onExpiry();
      }
    } catch {
      // It is tried again. The daemon tries, too, and logs the error.
    }
    if (this.#held.length > 0) this.#alarm.set(now + (leftMs > 0 ? leftMs : RETRY_MS));
  }

  #remove(): void {
    const errors: unknown[] = [];
    for (const ip of sinceBootMs() < this.#goneAt ? this.#held : []) {
      try {
        removeAddress(ip);
      } catch (error) {
        errors.push(error);
      }
    }
    if (errors.length > 0) throw errors[0];
    this.#held = [];
  }
}
