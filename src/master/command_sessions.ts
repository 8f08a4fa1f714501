import { closeSession, parseConnectString, type SessionCredentials } from "#zookeeper";
import type { Logger } from "../base/log/logger.ts";
import { accessOptions } from "../zookeeper/access/options.ts";
import type { AccessSettings } from "../zookeeper/access/settings.ts";

export interface CommandSessionsOptions {
  /** Connect string of the ensemble that the command can use through a relay. */
  quorum?: string;
  access?: AccessSettings;
  /** Called with the ZooKeeper sessions that the command has open; must not throw. */
  onSessions?: (sessions: readonly SessionCredentials[]) => void;
  logger: Logger;
}

const CLOSE_LIMIT_MS = 5000;

/** The ZooKeeper sessions that the leader's command has opened through its relay. */
export class CommandSessions {
  readonly #options: CommandSessionsOptions;
  #sessions: readonly SessionCredentials[] = [];
  #closed: Promise<void> = Promise.resolve();

  constructor(options: CommandSessionsOptions) {
    this.#options = options;
  }

  /** Resolves when the last `close()` has succeeded or failed. */
  get closed(): Promise<void> {
    return this.#closed;
  }

  set(sessions: readonly SessionCredentials[]): void {
    this.#sessions = sessions;
    this.#options.onSessions?.(sessions);
  }

  /** Begins to close the sessions that a dead command left open, so that its successor does not wait for them. */
  close(): void {
    this.#closed = this.#close(this.#sessions);
  }

  async #close(sessions: readonly SessionCredentials[]): Promise<void> {
    const { quorum, access, logger } = this.#options;
    if (quorum === undefined || sessions.length === 0) return;
    const { signal } = new AbortController();
    const { servers } = parseConnectString(quorum);
    try {
      await Promise.all(
        sessions.map((session) =>
          closeSession(servers, session, {
            ...accessOptions(access),
            timeoutMs: CLOSE_LIMIT_MS,
            signal,
          })
        ),
      );
      logger.info("closed the ZooKeeper sessions of the command", { sessions: sessions.length });
    } catch (error) {
      logger.warn("cannot close a session of the command, it will expire", {
        error: error as Error,
      });
    }
    // The next command may already have opened others.
    if (this.#sessions === sessions) this.set([]);
  }
}
