import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createLogger } from "../../src/base/log/logger.ts";
import {
  DEFAULT_SETTINGS,
  type ServerSettings,
  ZooKeeperServer,
} from "../../src/zookeeper/server/mod.ts";
import { fourLetterWord } from "./four_letter_word.ts";
import { untilFree } from "./ports.ts";

export interface EmbeddedServerOptions {
  /** By default a temporary directory of the server. */
  directory?: string;
  settings?: Partial<ServerSettings>;
}

/** The embedded ZooKeeper server in the test's own process. */
export class EmbeddedServer implements AsyncDisposable {
  readonly #server: ZooKeeperServer;
  readonly #stop = new AbortController();
  readonly #running: Promise<void>;
  readonly #directory: string | undefined;
  /** Its log output. */
  readonly lines: readonly string[];

  static async start(options: EmbeddedServerOptions = {}): Promise<EmbeddedServer> {
    const own = options.directory === undefined
      ? await mkdtemp(join(tmpdir(), "masterd-quorum-"))
      : undefined;
    const lines: string[] = [];
    const settings = settingsWith(options.settings);
    // A port where this process listened before; 0 for any port.
    if (settings.listen?.port) await untilFree(settings.listen.port);
    const server = await ZooKeeperServer.open({
      settings,
      directory: join(options.directory ?? own!, "data"),
      logger: createLogger("quorum", { level: "debug", write: (line) => lines.push(line) }),
    }, new AbortController().signal);
    return new EmbeddedServer(server, lines, own);
  }

  private constructor(server: ZooKeeperServer, lines: string[], directory: string | undefined) {
    this.#server = server;
    this.lines = lines;
    this.#directory = directory;
    this.#running = server.run(this.#stop.signal);
    // The caller of `stop` receives the error.
    this.#running.catch(() => {});
  }

  get port(): number {
    return this.#server.port;
  }

  get address(): string {
    return `127.0.0.1:${this.port}`;
  }

  get log(): string {
    return this.lines.join("");
  }

  fourLetterWord(word: string): Promise<string> {
    return fourLetterWord(this.address, word);
  }

  /** Expires a session. */
  expire(sessionId: bigint): void {
    if (!this.#server.expireSession(sessionId)) throw new Error("there is no such session");
  }

  /** Stops the server gracefully; rejects with its error if it failed. */
  async stop(): Promise<void> {
    this.#stop.abort();
    await this.#running;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
    if (this.#directory !== undefined) await rm(this.#directory, { recursive: true });
  }
}

function settingsWith(settings: Partial<ServerSettings> = {}): ServerSettings {
  const { tickTimeMs = 500 } = settings;
  return {
    ...DEFAULT_SETTINGS,
    version: "3.8.0-test",
    listen: { host: "127.0.0.1", port: 0 },
    tickTimeMs,
    minSessionTimeoutMs: 2 * tickTimeMs,
    maxSessionTimeoutMs: 20 * tickTimeMs,
    maxConnectionsPerAddress: 0,
    allowedWords: new Set(["*"]),
    areTtlNodesAllowed: true,
    ...settings,
  };
}
