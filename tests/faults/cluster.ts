import { connect } from "#zookeeper";
import { TEST_TIMEOUT_MS, testTimeout } from "../support/test_timeout.ts";
import { freePorts } from "../support/ports.ts";
import { TcpProxy } from "../support/tcp_proxy.ts";
import { until } from "../support/until.ts";
import { signalProcess } from "../support/process.ts";
import { measureBaseline } from "../support/baseline.ts";
import type {
  CommandLog,
  CommandProcess,
  ObservedLeadership,
} from "../support/recorder/command_log.ts";
import { CommandLogFile } from "../support/recorder/command_log_file.ts";
import { RECORDER, type RecorderClock } from "../support/recorder/recorder_clock.ts";
import { Master } from "./master.ts";
import { type Quorum, startQuorum } from "./quorum.ts";
import { type LeaderAnswer, staleAnswers } from "./status_answers.ts";
import { StatusWatch } from "./status_watch.ts";
import { removeDirectory } from "../support/remove_directory.ts";

/** The cluster token, for access to the state from outside. */
const TOKEN = "a-token-of-the-whole-cluster";
/** A recorder without output for this long is considered dead; it writes every few milliseconds. */
const FRESH_MS = 250;
/** The default of masterd.jobmanager.restart-delay. */
const RESTART_DELAY_MS = 1000;
/** Enough for the start of a master, its guard and its command. */
const TAKEOVER_BASELINES = 30;

export interface ClusterOptions {
  /** The command line of masterd. */
  program: readonly string[];
  sessionTimeoutMs: number;
  /** Number of ZooKeeper servers and of masters. */
  servers: number;
  masters: number;
  clock: RecorderClock;
  /** Whether the connections between the ZooKeeper servers can be broken as well. */
  hasQuorumLinks?: boolean;
  /** More arguments for the recorder: `stubborn=500`, `stray`. */
  recorder?: readonly string[];
  /** More lines for flink-conf.yaml. */
  conf?: string;
  /** By default, it follows from the session timeout and the speed of the machine. */
  takeoverLimitMs?: number;
}

interface ClusterParts {
  directory: string;
  quorum: Quorum;
  masters: readonly Master[];
  file: CommandLogFile;
}

interface Settled {
  kind: "settled";
  leader: Master;
  leadership: ObservedLeadership;
}

type Situation =
  | Settled
  | { kind: "unsettled"; masters: string[]; running: CommandProcess[] };

/** Several masters that run a recorder as the leader's command, and their own ZooKeeper. */
export class Cluster implements AsyncDisposable {
  readonly options: ClusterOptions;
  readonly directory: string;
  readonly quorum: Quorum;
  readonly masters: readonly Master[];
  readonly #file: CommandLogFile;
  readonly #watch: StatusWatch;
  #keepsFiles = false;
  /** Measured before each run. */
  baselineMs = 0;

  /** Starts the cluster and waits until there is one leader and the other masters are standbys. */
  static async start(options: ClusterOptions): Promise<Cluster> {
    const quorum = await startQuorum({
      servers: options.servers,
      tickTimeMs: tickTimeMs(options.sessionTimeoutMs),
      hasLinks: options.hasQuorumLinks ?? false,
    });
    const directory = await Deno.makeTempDir({ prefix: "masterd_faults_" });
    await Deno.writeTextFile(`${directory}/token`, TOKEN, { mode: 0o600 });
    const ports = freePorts(options.masters);
    const file = new CommandLogFile(`${directory}/record`);
    const masters = ports.map((port, index) =>
      startMaster(`master-${index + 1}`, port, { ...options, quorum, directory, ports })
    );
    const cluster = new Cluster(options, { directory, quorum, masters, file });
    try {
      await cluster.settled();
    } catch (cause) {
      cluster.keepFiles();
      await cluster[Symbol.asyncDispose]();
      throw new Error(`No leader in a new cluster; its logs stay in ${directory}`, { cause });
    }
    return cluster;
  }

  private constructor(options: ClusterOptions, parts: ClusterParts) {
    this.options = options;
    this.directory = parts.directory;
    this.quorum = parts.quorum;
    this.masters = parts.masters;
    this.#file = parts.file;
    this.#watch = new StatusWatch(parts.masters, options.clock);
  }

  /** The token for the state API. */
  get token(): string {
    return TOKEN;
  }

  /** The directory that contains the blobs of the state. */
  get storageDirectory(): string {
    return `${this.directory}/storage/faults`;
  }

  /** The addresses of all ZooKeeper servers, without the masters' proxies. */
  get address(): string {
    return this.quorum.servers.map((server) => server.address).join(",");
  }

  get tickTimeMs(): number {
    return tickTimeMs(this.options.sessionTimeoutMs);
  }

  /** The maximum time until another master leads if the session has to expire. */
  get takeoverLimitMs(): number {
    return this.options.takeoverLimitMs ??
      this.options.sessionTimeoutMs + this.tickTimeMs + RESTART_DELAY_MS +
        TAKEOVER_BASELINES * this.baselineMs;
  }

  get commandLog(): CommandLog {
    return this.#file.read();
  }

  /** Answers of masters that said they led after the next leader had started. */
  get staleAnswers(): readonly LeaderAnswer[] {
    return staleAnswers(this.#watch.answers, this.commandLog.leaderships);
  }

  /** The leadership whose command is running; undefined if there is none. */
  get leadership(): ObservedLeadership | undefined {
    const newest = this.commandLog.leaderships.at(-1);
    return newest && this.#isFresh(newest) ? newest : undefined;
  }

  /**
   * Waits until the cluster is stable and discards earlier records, so that each run is checked
   * separately.
   */
  async startRun(): Promise<{ leader: Master; leadership: ObservedLeadership }> {
    this.baselineMs = await measureBaseline();
    const settle = async () => {
      const settled = await this.settled();
      this.#file.reset();
      this.#watch.reset();
      await this.untilCommandRuns(TEST_TIMEOUT_MS);
      return settled;
    };
    // Servers that have just started can be so slow that the command restarts before any fault.
    const isSameCommand = () =>
      this.commandLog.processes.every(({ isNew, termMs }) => !isNew && termMs === undefined);
    return await until(settle, isSameCommand);
  }

  /** Keeps the log files after the test. */
  keepFiles(): void {
    this.#keepsFiles = true;
  }

  /** Waits until ZooKeeper accepts a session, which requires a quorum. */
  async untilZooKeeperServes(address: string = this.address): Promise<void> {
    const signal = testTimeout();
    await using _zk = await connect(address, { signal });
  }

  /** Waits until one master leads with a running command, and all others are standbys. */
  async settled(): Promise<{ leader: Master; leadership: ObservedLeadership }> {
    const isSettled = (situation: Situation): situation is Settled => situation.kind === "settled";
    return await until(() => this.#situation(), isSettled);
  }

  /** Waits for the first leadership after the given epoch. */
  async leadershipAfter(
    epoch: bigint,
    options: { limitMs?: number } = {},
  ): Promise<ObservedLeadership> {
    const { limitMs = TEST_TIMEOUT_MS } = options;
    const read = () => this.commandLog.leaderships.find((leadership) => leadership.epoch > epoch);
    return await until(read, (found) => found !== undefined, { limitMs });
  }

  /** Waits until a leader's command is running, and returns how long that took. */
  async untilCommandRuns(limitMs: number): Promise<number> {
    const startMs = performance.now();
    await until(() => this.leadership, (leadership) => leadership !== undefined, { limitMs });
    return performance.now() - startMs;
  }

  /** Waits until no command of this epoch is running. */
  async untilCommandsExit(epoch: bigint): Promise<void> {
    await until(
      () => this.#running(),
      (processes) => processes.every((process) => process.epoch !== epoch),
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#watch[Symbol.asyncDispose]();
    await Promise.all(this.masters.map((master) => master.setLinks("pass")));
    // A failed run may leave commands without a daemon. Their guards keep its output open.
    const killCommands = () => this.#running().forEach(({ pid }) => signalProcess(pid, "SIGKILL"));
    const timer = setInterval(killCommands, 5000);
    await Promise.all(this.masters.map((master) => master[Symbol.asyncDispose]()))
      .finally(() => clearInterval(timer));
    killCommands();
    const links = this.masters.flatMap((master) => master.links);
    await Promise.all(links.map((link) => link[Symbol.asyncDispose]()));
    await this.quorum[Symbol.asyncDispose]();
    if (!this.#keepsFiles) await removeDirectory(this.directory);
  }

  #running(): CommandProcess[] {
    return this.commandLog.processes.filter((process) => this.#isFresh(process));
  }

  #isFresh({ lastMs }: { lastMs: number }): boolean {
    return this.options.clock.now() - lastMs < FRESH_MS;
  }

  async #situation(): Promise<Situation> {
    const statuses = await Promise.all(this.masters.map((master) => master.status()));
    const masters = statuses.map(({ role, connection }) => `${role}, ${connection.kind}`);
    const { leadership } = this;
    const index = statuses.findIndex(({ leader }) =>
      leader?.own && leader.epoch === String(leadership?.epoch)
    );
    const isStandby = (text: string) => text === "standby, connected";
    const others = masters.filter((_, other) => other !== index);
    if (leadership && index >= 0 && others.every(isStandby)) {
      return { kind: "settled", leader: this.masters[index]!, leadership };
    }
    return { kind: "unsettled", masters, running: this.#running() };
  }
}

// A server grants sessions of 2 to 20 ticks; its default tick time is two seconds.
function tickTimeMs(sessionTimeoutMs: number): number {
  return Math.min(2000, sessionTimeoutMs / 4);
}

function startMaster(
  name: string,
  webuiPort: number,
  options: ClusterOptions & { quorum: Quorum; directory: string; ports: readonly number[] },
): Master {
  const { program, clock, quorum, directory, ports } = options;
  const links = quorum.servers.map((server) => TcpProxy.start({ target: server.address }));
  const homeDir = `${directory}/${name}`;
  Deno.mkdirSync(`${homeDir}/conf`, { recursive: true });
  const masters = ports.map((port) => `localhost:${port}\n`).join("");
  Deno.writeTextFileSync(`${homeDir}/conf/masters`, masters);
  Deno.writeTextFileSync(`${homeDir}/conf/workers`, "");
  Deno.writeTextFileSync(`${homeDir}/conf/flink-conf.yaml`, configuration(links, options));
  return Master.start({ name, program, homeDir, webuiPort, links, clock });
}

function configuration(
  links: readonly TcpProxy[],
  { sessionTimeoutMs, directory, recorder = [], conf = "" }: ClusterOptions & { directory: string },
): string {
  const command = JSON.stringify(["perl", RECORDER, `${directory}/record`, ...recorder]);
  return `high-availability: zookeeper
high-availability.zookeeper.quorum: ${links.map((link) => link.address).join(",")}
high-availability.zookeeper.client.session-timeout: ${sessionTimeoutMs} ms
masterd.zookeeper.tick-time: ${tickTimeMs(sessionTimeoutMs)} ms
high-availability.cluster-id: /faults
high-availability.storageDir: ${directory}/storage
masterd.token-file: ${directory}/token
jobmanager.bind-host: localhost
rest.bind-address: localhost
masterd.jobmanager.command: ${command}
${conf}`;
}
