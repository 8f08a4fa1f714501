import { EXIT_UNEXPECTED } from "../base/exit_codes.ts";
import { aborted } from "../base/async/abortable.ts";
import type { Service } from "../base/async/run_together.ts";
import { asError, type Logger } from "../base/log/logger.ts";

export interface LifetimeOptions {
  /** Timeout of a graceful shutdown. */
  shutdownTimeoutMs: () => number;
  /** While this is true, the timeout starts again. Such work must have a limit of its own. */
  isBusy?: () => boolean;
  logger: Logger;
  /** Exits immediately. */
  exit: (code: number) => void;
  /** Called when the shutdown begins, and when its timeout starts again. */
  onStopping?: () => void;
  /** Called for SIGHUP, which is ignored by default. */
  onHangup?: () => void;
}

const BUSY_CHECK_MS = 1000;
const SIGNALS = [["SIGTERM", 143], ["SIGINT", 130]] as const;
/** Sent at logout and by logrotate. Logs are reopened without them. */
const IGNORED_SIGNALS = ["SIGHUP", "SIGUSR1", "SIGUSR2"] as const;

/**
 * Runs a daemon until SIGTERM, SIGINT or an unexpected error, and then gives it a limited time for a graceful
 * shutdown. A second signal makes it exit immediately. Returns the exit code; throws what the daemon throws before
 * it was stopped.
 */
export async function runUntilStopped(daemon: Service, options: LifetimeOptions): Promise<number> {
  using shutdown = new Shutdown(options);
  try {
    await daemon(shutdown.signal);
  } catch (error) {
    if (!shutdown.signal.aborted) throw error;
    if (error !== shutdown.signal.reason) {
      options.logger.error("shutdown failed", { error: asError(error) });
      return EXIT_UNEXPECTED;
    }
  }
  return shutdown.exitCode;
}

class Shutdown implements Disposable {
  readonly #stop = new AbortController();
  readonly #options: LifetimeOptions;
  readonly #removeListeners: (() => void)[] = [];
  #forceTimer: ReturnType<typeof setTimeout> | undefined;
  #busyTimer: ReturnType<typeof setInterval> | undefined;
  #exitCode = 0;
  #isRequested = false;

  constructor(options: LifetimeOptions) {
    this.#options = options;
    for (const [name, code] of SIGNALS) this.#handle(name, () => this.#onSignal(name, code));
    for (const signal of IGNORED_SIGNALS) {
      const ignore = () => options.logger.info("ignoring a signal", { signal });
      this.#handle(signal, signal === "SIGHUP" && options.onHangup || ignore);
    }
    this.#listen("unhandledrejection", (event) => event.reason);
    this.#listen("error", (event) => event.error);
  }

  get signal(): AbortSignal {
    return this.#stop.signal;
  }

  get exitCode(): number {
    return this.#exitCode;
  }

  [Symbol.dispose](): void {
    clearTimeout(this.#forceTimer);
    clearInterval(this.#busyTimer);
    for (const remove of this.#removeListeners) remove();
  }

  #handle(name: Deno.Signal, listener: () => void): void {
    Deno.addSignalListener(name, listener);
    this.#removeListeners.push(() => Deno.removeSignalListener(name, listener));
  }

  #onSignal(name: string, code: number): void {
    if (this.#isRequested) {
      this.#options.logger.warn("second signal: exiting immediately", { signal: name });
      this.#options.exit(code);
      return;
    }
    this.#isRequested = true;
    this.#options.logger.info("stopping", { signal: name });
    this.#start(0);
  }

  #listen<K extends "unhandledrejection" | "error">(
    type: K,
    reasonOf: (event: WindowEventMap[K]) => unknown,
  ): void {
    const onEvent = (event: WindowEventMap[K]) => {
      event.preventDefault();
      const error = asError(reasonOf(event));
      this.#options.logger.error("unexpected error", { error, stack: error.stack });
      this.#start(EXIT_UNEXPECTED);
    };
    globalThis.addEventListener(type, onEvent);
    this.#removeListeners.push(() => globalThis.removeEventListener(type, onEvent));
  }

  #start(exitCode: number): void {
    this.#exitCode = Math.max(this.#exitCode, exitCode);
    if (this.signal.aborted) return;
    this.#startTimeout();
    this.#busyTimer = setInterval(() => {
      if (this.#options.isBusy?.()) this.#startTimeout();
    }, BUSY_CHECK_MS);
    this.#stop.abort(new DOMException("The daemon is stopping", "AbortError"));
  }

  #startTimeout(): void {
    clearTimeout(this.#forceTimer);
    const { logger, exit, onStopping } = this.#options;
    const shutdownTimeoutMs = this.#options.shutdownTimeoutMs();
    onStopping?.();
    this.#forceTimer = setTimeout(() => {
      logger.error("shutdown timed out: exiting immediately", { shutdownTimeoutMs });
      exit(EXIT_UNEXPECTED);
    }, shutdownTimeoutMs);
  }
}

/** Reports once that a daemon is ready, and then waits, because returning would end the other services. */
export async function announce(
  ready: ((line: string) => Promise<void>) | undefined,
  line: string,
  signal: AbortSignal,
): Promise<void> {
  await ready?.(line);
  await aborted(signal);
}
