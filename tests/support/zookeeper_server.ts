import { fileURLToPath } from "node:url";
import { fourLetterWord } from "./four_letter_word.ts";
import { freePort } from "./ports.ts";
import { TestProcess } from "./process.ts";
import { until } from "./until.ts";
import { findZooKeeper } from "./zookeeper_installation.ts";
import { endApacheSession } from "./apache_sessions.ts";
import { quickKind, type ZooKeeperKind, zooKeeperKind } from "./zookeeper_kind.ts";

// With these options a server starts in a quarter of a second; a server under load is faster
// without them.
export const QUICK_JVM: readonly string[] = [
  ...["-Xmx128m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xshare:auto"],
  ...classArchive(),
];

export interface ZooKeeperServerOptions {
  /**
   * The kind of server: by default that of `MASTERD_TEST_ZOOKEEPER`, and always Apache ZooKeeper
   * with an `id`.
   */
  kind?: ZooKeeperKind;
  /**
   * By default 500 ms: sessions from 1 s to 10 s, which expire within half a second after their
   * timeout.
   */
  tickTimeMs?: number;
  minSessionTimeoutMs?: number;
  maxSessionTimeoutMs?: number;
  /** By default a free port. */
  port?: number;
  /** More lines for zoo.cfg; they override the default ones. */
  settings?: Record<string, string | number>;
  /** Content of the file `myid`, for a member of an ensemble. */
  id?: number;
  /** A masterd binary whose `masterd zookeeper` is used instead of the test program. */
  binary?: string;
  /** A release of Apache ZooKeeper; by default `ZOOKEEPER_HOME`. */
  home?: string;
  /** Replaces the options for a fast start. */
  jvmOptions?: readonly string[];
  /** Whether the embedded server omits the flushes of its journal. Apache's always does so here. */
  skipsFlush?: boolean;
}

/**
 * A real ZooKeeper server on a loopback port, Apache's or the embedded one, with a temporary data
 * directory.
 */
export class ZooKeeperServer implements AsyncDisposable {
  readonly port: number;
  readonly #directory: string;
  readonly #kind: ZooKeeperKind;
  readonly #binary: string | undefined;
  readonly #home: string | undefined;
  readonly #jvmOptions: readonly string[];
  readonly #environment: Record<string, string>;
  #process: TestProcess | undefined;

  /** Starts a server and waits until it is running. */
  static async start(options: ZooKeeperServerOptions = {}): Promise<ZooKeeperServer> {
    const port = options.port ?? freePort();
    const directory = await Deno.makeTempDir({ prefix: "masterd_zookeeper_" });
    const server = new ZooKeeperServer(port, directory, options);
    try {
      await writeConfiguration(directory, port, options);
      await server.#launch();
    } catch (error) {
      await server[Symbol.asyncDispose]();
      throw error;
    }
    return server;
  }

  /** Starts the cheapest server, for a test whose subject is neither the server nor the client. */
  static startQuick(options: ZooKeeperServerOptions = {}): Promise<ZooKeeperServer> {
    return ZooKeeperServer.start({ kind: quickKind, skipsFlush: true, ...options });
  }

  private constructor(port: number, directory: string, options: ZooKeeperServerOptions) {
    this.port = port;
    this.#directory = directory;
    this.#kind = options.id === undefined ? options.kind ?? zooKeeperKind : "apache";
    this.#binary = options.binary;
    this.#home = options.home;
    this.#jvmOptions = options.jvmOptions ?? QUICK_JVM;
    this.#environment = options.skipsFlush ? { MASTERD_TEST_NO_FLUSH: "1" } : {};
  }

  /** The connect string of this server. */
  get address(): string {
    return `127.0.0.1:${this.port}`;
  }

  /** Contains the configuration and the data. */
  get directory(): string {
    return this.#directory;
  }

  /** Undefined while the server is down. */
  get pid(): number | undefined {
    return this.#process?.pid;
  }

  /** The warnings and errors that the server logged since its last start. */
  get log(): string {
    return this.#process?.text ?? "";
  }

  /** Stops the server gracefully; its data is kept for `restart()`. */
  async stop(): Promise<void> {
    this.resume();
    await this.#process?.stop();
    this.#process = undefined;
  }

  /** Kills the server; its data is kept for `restart()`. */
  async kill(): Promise<void> {
    await this.#process?.kill();
    this.#process = undefined;
  }

  /** Freezes the process: sockets stay open, but nothing answers. */
  freeze(): void {
    this.#process?.signal("SIGSTOP");
  }

  /** Resumes a frozen server. */
  resume(): void {
    this.#process?.signal("SIGCONT");
  }

  /** Restarts the server with the same port and data. */
  async restart(): Promise<void> {
    await this.stop();
    await this.#launch();
  }

  /** Returns the response to a four-letter word; all are allowed. */
  fourLetterWord(word: string, options?: { limitMs?: number }): Promise<string> {
    return fourLetterWord(this.address, word, options);
  }

  /** Expires the session of any client immediately. */
  async expire(sessionId: bigint): Promise<void> {
    if (this.#kind === "apache") return await endApacheSession(this.address, sessionId);
    const from = this.#process!.lines.length;
    await this.#process!.writeLine(String(sessionId));
    await this.#process!.waitForLine((line) => line === `expired ${sessionId}`, { from });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill();
    await Deno.remove(this.#directory, { recursive: true });
  }

  async #launch(): Promise<void> {
    const [program, ...args] = this.#kind === "apache" ? this.#apache() : this.#embedded();
    const server = TestProcess.start(program!, { args, env: this.#environment });
    this.#process = server;
    const limit = new AbortController();
    server.ended.then(() => limit.abort(new Error("the server ended")));
    // A starting server may not answer a request: retry soon.
    const ask = () => fourLetterWord(this.address, "srvr", { limitMs: 200 });
    try {
      await until(ask, (answer) => answer.includes("Mode: "), {
        signal: limit.signal,
      });
    } catch (cause) {
      throw new Error(`Cannot start ZooKeeper on ${this.address}; it logged:\n${server.text}`, {
        cause,
      });
    }
  }

  #apache(): string[] {
    const { java, classPath } = findZooKeeper(this.#home);
    return [
      java,
      "-Dzookeeper.fips-mode=false",
      ...this.#jvmOptions,
      "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
      "-cp",
      // The temporary directory must be last: a class archive is only valid for the same start of
      // the class path.
      [...classPath, this.#directory].join(":"),
      "org.apache.zookeeper.server.quorum.QuorumPeerMain",
      `${this.#directory}/zoo.cfg`,
    ];
  }

  #embedded(): string[] {
    if (this.#binary !== undefined) {
      return [this.#binary, "zookeeper", "--config-dir", this.#directory];
    }
    const program = Deno.env.get("MASTERD_TEST_SERVER_BUNDLE") ??
      fileURLToPath(new URL("embedded_server_program.ts", import.meta.url));
    return [
      Deno.execPath(),
      "run",
      "--quiet",
      "--no-check",
      "--allow-all",
      program,
      this.#directory,
    ];
  }
}

/** The archive written by tests/support/class_archive.ts. */
export function classArchive(): string[] {
  const file = Deno.env.get("MASTERD_TEST_CLASS_ARCHIVE");
  return file ? [`-XX:SharedArchiveFile=${file}`] : [];
}

async function writeConfiguration(
  directory: string,
  port: number,
  options: ZooKeeperServerOptions,
): Promise<void> {
  const dataDir = `${directory}/data`;
  await Deno.mkdir(dataDir);
  if (options.id !== undefined) await Deno.writeTextFile(`${dataDir}/myid`, `${options.id}\n`);
  const settings = { ...basicSettings(port, options), dataDir, ...options.settings };
  const lines = Object.entries(settings).map(([key, value]) => `${key}=${value}\n`);
  await Deno.writeTextFile(`${directory}/zoo.cfg`, lines.join(""));
  await Deno.writeTextFile(`${directory}/flink-conf.yaml`, "");
  await Deno.writeTextFile(`${directory}/logback.xml`, LOGBACK);
  await Deno.writeTextFile(`${directory}/log4j.properties`, LOG4J);
}

function basicSettings(
  port: number,
  options: ZooKeeperServerOptions,
): Record<string, string | number> {
  const { tickTimeMs = 500, minSessionTimeoutMs, maxSessionTimeoutMs } = options;
  return {
    tickTime: tickTimeMs,
    clientPort: port,
    clientPortAddress: "127.0.0.1",
    maxClientCnxns: 0,
    "admin.enableServer": "false",
    "4lw.commands.whitelist": "*",
    // Tests kill the server process, not the machine, so that fsync is not needed.
    forceSync: "no",
    // In kilobytes: by default the server first writes 64 MB, which takes time.
    preAllocSize: 1024,
    ...(minSessionTimeoutMs === undefined ? {} : { minSessionTimeout: minSessionTimeoutMs }),
    ...(maxSessionTimeoutMs === undefined ? {} : { maxSessionTimeout: maxSessionTimeoutMs }),
  };
}

// A ZooKeeper release contains logback (3.8 and newer) or log4j; Debian's package contains neither.
const LOGBACK = `<configuration>
  <appender name="CONSOLE" class="ch.qos.logback.core.ConsoleAppender">
    <encoder><pattern>%d{ISO8601} %-5p %c{1} - %m%n</pattern></encoder>
  </appender>
  <root level="WARN"><appender-ref ref="CONSOLE" /></root>
</configuration>
`;
const LOG4J = `log4j.rootLogger=WARN, CONSOLE
log4j.appender.CONSOLE=org.apache.log4j.ConsoleAppender
log4j.appender.CONSOLE.layout=org.apache.log4j.PatternLayout
log4j.appender.CONSOLE.layout.ConversionPattern=%d{ISO8601} %-5p %c{1} - %m%n
`;
