import { switchoverTimeoutMs } from "../config/sections/leader_command.ts";
import type { Configuration } from "../config/configuration.ts";
import { formatHostPort, parseHostPort } from "../config/values/host_port.ts";
import type { Actor } from "../api/access/audit_records.ts";
import type { PlannedSwitchover, PlannedSwitchoverOptions } from "./planned_switchover.ts";
import { RequestError } from "../net/http/server/responses.ts";
import type { SwitchoverAnswer, SwitchoverTerms } from "./switchover_routes.ts";
import { describeError, type Logger } from "../base/log/logger.ts";
import { monotonicNow } from "../base/clock.ts";

/** Enough to send the request, and for this master to connect to ZooKeeper while one server is silent. */
export const TICKET_MS = 15_000;

export interface SwitchoverServiceOptions {
  configuration: Configuration;
  logger: Logger;
  /** A monotonic clock in milliseconds. */
  now?: () => number;
  planAndSwitchOver?: (
    configuration: Configuration,
    options: PlannedSwitchoverOptions,
  ) => Promise<PlannedSwitchover>;
}

/** Opens the service; undefined without tokens to protect it, or without elections. */
export function openSwitchoverService(
  { configuration, logger }: { configuration: Configuration; logger: Logger },
): SwitchoverService | undefined {
  const hasElection = configuration.highAvailability.mode.kind === "zookeeper";
  if (!hasElection || configuration.tokenFile === undefined) return undefined;
  return new SwitchoverService({ configuration, logger: logger.named("switchover") });
}

/**
 * Executes switchovers that were requested over HTTP, one at a time. Each uses its own session, because
 * this master may be the leader that has to stop.
 */
export class SwitchoverService implements AsyncDisposable {
  #options: SwitchoverServiceOptions;
  readonly #stop = new AbortController();
  /** When each unused ticket expires. */
  readonly #tickets = new Map<string, number>();
  #running: Promise<SwitchoverAnswer> | undefined;

  constructor(options: SwitchoverServiceOptions) {
    this.#options = options;
  }

  /** The next switchover uses the timeouts of this configuration. */
  reconfigure(configuration: Configuration): void {
    this.#options = { ...this.#options, configuration };
  }

  /**
   * Returns a ticket for one switchover in the near future. A request can wait in a browser, a proxy or the socket of a
   * frozen master for any time, and the clocks of two machines cannot tell for how long.
   */
  issueTicket(): string {
    for (const [ticket, expiresAt] of this.#tickets) {
      if (this.#now() < expiresAt) break;
      this.#tickets.delete(ticket);
    }
    const ticket = crypto.randomUUID();
    this.#tickets.set(ticket, this.#now() + TICKET_MS);
    return ticket;
  }

  async switchOver(
    to: string | undefined,
    actor: Actor,
    { ticket, ...terms }: SwitchoverTerms = {},
  ): Promise<SwitchoverAnswer> {
    const target = this.#targetOf(to);
    const beginBy = ticket === undefined ? Infinity : this.#redeem(ticket);
    if (this.#stop.signal.aborted) return { outcome: "undone", message: "This master is stopping" };
    if (this.#running !== undefined) {
      return { outcome: "refused", message: "This master is already executing a switchover" };
    }
    this.#running = this.#carryOut(target, actor, { ...terms, beginBy });
    try {
      return await this.#running;
    } finally {
      this.#running = undefined;
    }
  }

  /** Cancels a running switchover; the current leader keeps running. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort(new Error("this master is stopping"));
    await this.#running;
  }

  async #carryOut(
    to: string | undefined,
    actor: Actor,
    { isForced = false, skipsValidation, epoch, beginBy }: SwitchoverTerms & { beginBy: number },
  ): Promise<SwitchoverAnswer> {
    const { configuration, logger } = this.#options;
    const timeoutMs = switchoverTimeoutMs(configuration.jobmanager.command);
    logger.info("switchover requested over HTTP", { to, force: isForced || undefined, ...actor });
    try {
      const { switchoverText } = await import("./switchover_text.ts");
      const planAndSwitchOver = this.#options.planAndSwitchOver ??
        (await import("./planned_switchover.ts")).planAndSwitchOver;
      const result = await planAndSwitchOver(configuration, {
        to,
        epoch,
        isLate: () => this.#now() >= beginBy,
        actor,
        logger,
        timeoutMs,
        isForced,
        skipsValidation,
        onPlan: () => {},
        signal: this.#stop.signal,
      });
      const outcome = outcomeOf(result);
      const message = switchoverText(result, timeoutMs);
      logger.info("switchover ended", { outcome, message });
      return { outcome, message };
    } catch (error) {
      logger.warn("switchover failed", { error: error as Error });
      return { outcome: "undone", message: `The outcome is unknown: ${describeError(error)}` };
    }
  }

  /** Uses a ticket up, and returns when it expires. An unknown one has expired. */
  #redeem(ticket: string): number {
    const expiresAt = this.#tickets.get(ticket) ?? -Infinity;
    this.#tickets.delete(ticket);
    return expiresAt;
  }

  #now(): number {
    return (this.#options.now ?? monotonicNow)();
  }

  #targetOf(to: string | undefined): string | undefined {
    try {
      const defaultPort = this.#options.configuration.rest.port;
      return to === undefined ? undefined : formatHostPort(parseHostPort(to, { defaultPort }));
    } catch (error) {
      throw new RequestError(400, `"to": ${(error as Error).message}`);
    }
  }
}

function outcomeOf({ kind }: PlannedSwitchover): SwitchoverAnswer["outcome"] {
  if (kind === "switched" || kind === "leads-already") return "done";
  return kind === "refused" ? "refused" : "undone";
}
