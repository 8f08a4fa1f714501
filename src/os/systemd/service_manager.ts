import { abortable, aborted } from "../../base/async/abortable.ts";
import { AnySignal } from "../../base/async/any_signal.ts";
import { delay, untilTickMs } from "../../base/async/delay.ts";
import type { LatestValue } from "../../base/async/latest_value.ts";
import { runTogether } from "../../base/async/run_together.ts";
import type { Logger } from "../../base/log/logger.ts";
import { KillTimer } from "../kill_timer.ts";
import { startsAtBoot } from "./boot.ts";
import { notify } from "./notify_socket.ts";
import { readWatchdogReach } from "./watchdog_settings.ts";

type Environment = Readonly<Record<string, string | undefined>>;

const SEND_LIMIT_MS = 1000;
const STATUS_INTERVAL_MS = 1000;
/** Extends the timeout of the service manager beyond the daemon's own shutdown timeout. */
const STOP_MARGIN_MS = 1000;
/** Per timeout. With fewer, systemd would kill a master after a stall that its lease tolerates. */
const WATCHDOG_BEATS = 10;
const MAX_WATCHDOG_INTERVAL_MS = 60_000;
/** systemd drops long messages, and the status contains addresses that other programs wrote. */
const MAX_STATUS_LENGTH = 500;

/** How the unit of a master differs from what its configuration on disk needs. */
export interface UnitMismatch {
  /** Phrases that follow "The unit". */
  readonly problems: string[];
  readonly isUserUnit: boolean;
}

/**
 * Notifies the service manager that started this daemon, with systemd's sd_notify protocol. Does nothing without
 * a service manager. Only the first failure is logged.
 */
export class ServiceManager implements AsyncDisposable {
  /** Undefined if an unknown supervisor has started this daemon. Updated with the status line. */
  startsAtBoot: boolean | undefined;
  /** Whether the watchdog of its unit would leave the command running. */
  hasOutdatedUnit = false;
  unitMismatch: UnitMismatch | undefined;
  readonly #environment: Environment;
  readonly #socket: string | undefined;
  readonly #watchdogIntervalMs: number | undefined;
  readonly #logger: Logger;
  /** The variables that must still be sent; a newer value replaces an older one. */
  readonly #unsent = new Map<string, string>();
  #sending: Promise<void> | undefined;
  #killTimer: KillTimer | undefined;
  #status = "";
  #hasFailed = false;

  constructor(environment: Environment, logger: Logger) {
    this.#environment = environment;
    this.#socket = environment.NOTIFY_SOCKET || undefined;
    this.#watchdogIntervalMs = watchdogInterval(environment, logger);
    this.#logger = logger;
  }

  /** Reports that the daemon is ready. Resolves when that was sent, or the first attempt failed. */
  async ready(): Promise<void> {
    await this.#notify({ READY: "1" });
  }

  /** Sets the status line, as `systemctl status` shows it. */
  status(text: string): void {
    const line = oneLine(text);
    if (line !== this.#status) this.#unsent.set("STATUS", line);
    this.#status = line;
    if (this.#unsent.size > 0) this.#notify();
  }

  /** Reports a graceful shutdown, and extends the timeout of the service manager for it. */
  stopping(options: { withinMs: number }): void {
    const microseconds = String(Math.ceil((options.withinMs + STOP_MARGIN_MS) * 1000));
    this.#notify({ STOPPING: "1", EXTEND_TIMEOUT_USEC: microseconds });
    this.status("stopping");
  }

  /** Keeps the status line up to date until the signal aborts. */
  async reportStatus(describe: () => string, signal: AbortSignal): Promise<void> {
    while (true) {
      if (this.#socket !== undefined) this.status(describe());
      this.startsAtBoot = await abortable(startsAtBoot(this.#environment), signal);
      if (this.#socket === undefined) return await aborted(signal);
      await delay(untilTickMs(STATUS_INTERVAL_MS), { signal });
    }
  }

  /**
   * Sends watchdog notifications until the signal aborts, if the service manager requests them. They stop if the
   * daemon is unhealthy or its event loop hangs; then the service manager kills it.
   */
  async watchdog(signal: AbortSignal, options: { isHealthy?: () => boolean } = {}): Promise<void> {
    const { isHealthy = () => true } = options;
    if (this.#socket === undefined || this.#watchdogIntervalMs === undefined) {
      return await aborted(signal);
    }
    let wasHealthy = true;
    while (true) {
      const healthy = isHealthy();
      if (healthy) this.#beat(this.#watchdogIntervalMs);
      else this.#unsent.delete("WATCHDOG");
      if (wasHealthy && !healthy) {
        this.#logger.error("unhealthy: the service manager will kill this daemon");
      }
      wasHealthy = healthy;
      await delay(this.#watchdogIntervalMs, { signal });
    }
  }

  /**
   * If the watchdog would not kill the command, lets the kernel kill a hung daemon one beat earlier, until the signal
   * aborts. systemd then kills all other processes, as after any crash.
   */
  async backUpWatchdog(signal: AbortSignal): Promise<void> {
    if (this.#watchdogIntervalMs === undefined) return await aborted(signal);
    const reach = await readWatchdogReach(this.#environment, signal);
    this.hasOutdatedUnit = reach === "outdated-unit" || reach === "unless-frozen";
    // The death of a frozen daemon would block systemd 257; see hosts/units/thaw.sh.
    if (reach !== "outdated-unit" && reach !== "old-systemd") return await aborted(signal);
    using _ = this.#killTimer = new KillTimer();
    this.#beat(this.#watchdogIntervalMs);
    this.#logger.info("the kernel will kill this daemon if it hangs", { reason: reach });
    await aborted(signal);
    this.#killTimer = undefined;
  }

  /** Waits for the current notification. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#sending;
  }

  #beat(intervalMs: number): void {
    this.#killTimer?.killAfter((WATCHDOG_BEATS - 1) * intervalMs);
    this.#notify({ WATCHDOG: "1" });
  }

  #notify(variables: Readonly<Record<string, string>> = {}): Promise<void> {
    if (this.#socket === undefined) return Promise.resolve();
    for (const [name, value] of Object.entries(variables)) this.#unsent.set(name, value);
    return this.#sending ??= this.#sendAll(this.#socket);
  }

  async #sendAll(socket: string): Promise<void> {
    while (this.#unsent.size > 0) {
      const variables = new Map(this.#unsent);
      const message = [...variables].map(([name, value]) => `${name}=${value}`).join("\n");
      this.#unsent.clear();
      try {
        await notify(socket, message, { timeoutMs: SEND_LIMIT_MS });
      } catch (error) {
        this.#report(error);
        this.#keep(variables);
        break;
      }
    }
    this.#sending = undefined;
  }

  /** Keeps variables for the next message, unless there is a newer value. */
  #keep(variables: ReadonlyMap<string, string>): void {
    for (const [name, value] of variables) {
      if (!this.#unsent.has(name)) this.#unsent.set(name, value);
    }
  }

  #report(error: unknown): void {
    if (this.#hasFailed) return;
    this.#hasFailed = true;
    this.#logger.warn("cannot notify the service manager", {
      socket: this.#socket,
      error: error instanceof Error ? error : String(error),
    });
  }
}

/** The interval of watchdog notifications; undefined if this process needs none. */
function watchdogInterval(environment: Environment, logger: Logger): number | undefined {
  const { WATCHDOG_USEC, WATCHDOG_PID } = environment;
  if (!WATCHDOG_USEC || (WATCHDOG_PID && WATCHDOG_PID !== String(Deno.pid))) return undefined;
  if (!/^[1-9]\d*$/.test(WATCHDOG_USEC)) {
    logger.warn("WATCHDOG_USEC is not a number of microseconds", { value: WATCHDOG_USEC });
    return undefined;
  }
  return Math.min(Number(WATCHDOG_USEC) / 1000 / WATCHDOG_BEATS, MAX_WATCHDOG_INTERVAL_MS);
}

/** Prevents text of other programs from adding a variable, for example `MAINPID=1` on a second line. */
function oneLine(text: string): string {
  return text.replace(/\p{Cc}+/gu, " ").slice(0, MAX_STATUS_LENGTH);
}

export interface ReportedDaemon {
  services: { connection: Pick<LatestValue<{ kind: string }>, "until"> };
  /** The status in one line. */
  describe: () => string;
  isHealthy?: () => boolean;
  /** Aborts when it serves without a connection. A unit that is still starting has no watchdog, and times out. */
  serving?: AbortSignal;
}

/** Reports readiness, status and health to the service manager. The daemon is ready when it is connected. */
export async function reportToServiceManager(
  manager: ServiceManager | undefined,
  { services, describe, isHealthy, serving }: ReportedDaemon,
  signal: AbortSignal,
): Promise<void> {
  if (manager === undefined) return await aborted(signal);
  await runTogether([
    (signal) => manager.reportStatus(describe, signal),
    (signal) => manager.watchdog(signal, { isHealthy }),
    async (signal) => {
      const isConnected = ({ kind }: { kind: string }) => kind === "connected" || kind === "none";
      using either = new AnySignal(serving ? [signal, serving] : [signal]);
      await services.connection.until(isConnected, either).catch(() => signal.throwIfAborted());
      await manager.ready();
      await manager.backUpWatchdog(signal);
    },
  ], signal);
}
