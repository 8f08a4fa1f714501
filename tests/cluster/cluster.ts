import { CommandLogFile } from "../support/recorder/command_log_file.ts";
import { RECORDER, RecorderClock } from "../support/recorder/recorder_clock.ts";
import type { ObservedLeadership } from "../support/recorder/command_log.ts";
import { TEST_TIMEOUT_MS } from "../support/test_timeout.ts";
import { until } from "../support/until.ts";
import type { Host, Outcome } from "../support/hosts/host.ts";
import { install, quoted } from "../support/hosts/installation.ts";
import { Network } from "../support/hosts/network.ts";

/** A recorder without output for this long is considered dead. */
const FRESH_MS = 500;
const TICK_MS = 500;
const WHOLE_LIMIT_S = TEST_TIMEOUT_MS / 1000;

export interface ClusterOptions {
  /** The installation directory on each host. */
  home?: string;
  sessionTimeoutMs?: number;
  /** Lines of conf/masters and conf/workers. */
  masters: readonly string[];
  workers: readonly string[];
  /** Hosts of the ZooKeeper servers 1, 2 and so on, as written in zoo.cfg. */
  servers: readonly string[];
  /** Distinguishes clusters that share a ZooKeeper. */
  clusterId?: string;
  /** The command of the leader; by default the recorder. */
  command?: readonly string[];
  /** More lines for flink-conf.yaml. */
  conf?: string;
}

/** A cluster on the hosts of a network, and the log of its leaders' commands. */
export class Cluster {
  readonly network: Network;
  readonly home: string;
  readonly conf: Record<string, string>;
  readonly #file: CommandLogFile;
  readonly #clock: RecorderClock;

  /** Writes the configuration without installing or starting anything. */
  static async prepare(network: Network, options: ClusterOptions): Promise<Cluster> {
    return new Cluster(network, options, await RecorderClock.calibrate());
  }

  private constructor(network: Network, options: ClusterOptions, clock: RecorderClock) {
    this.network = network;
    this.home = options.home ?? "/opt/master daemon";
    const record = `${network.shared}/record${this.home.replaceAll("/", "-")}`;
    this.conf = {
      "flink-conf.yaml": configuration(network, record, options),
      "masters": lines(options.masters),
      "workers": lines(options.workers),
      "zoo.cfg": zooCfg(options.servers),
    };
    this.#file = new CommandLogFile(record);
    this.#clock = clock;
  }

  get commandLog(): ReturnType<CommandLogFile["read"]> {
    return this.#file.read();
  }

  /** The leadership whose command is running; undefined if there is none. */
  get leadership(): ObservedLeadership | undefined {
    const newest = this.commandLog.leaderships.at(-1);
    return newest && this.#clock.now() - newest.lastMs < FRESH_MS ? newest : undefined;
  }

  /** Copies the installation to hosts without using its scripts. */
  async install(hosts: readonly Host[]): Promise<void> {
    await Promise.all(hosts.map((host) => install(host, this.home, this)));
  }

  /** Runs a shell command in the installation directory. */
  run(host: Host, command: string, options?: { limitS?: number }): Promise<Outcome> {
    return host.run(`cd ${quoted(this.home)} || exit\n${command}`, options);
  }

  /** Returns the host of the leader according to `masterd status` on another host. */
  async leaderHost(operator: Host): Promise<Host> {
    const roles = () => this.run(operator, "./masterd status --roles");
    const isLeader = (line: string) => line.endsWith("\tleader");
    const { lines } = await until(roles, (outcome) => outcome.lines.some(isLeader));
    const [name] = lines.find(isLeader)!.split("\t");
    return this.network.hosts.find((host) => [host.name, ...host.addresses].includes(name!))!;
  }

  /** Waits until all configured ZooKeeper servers, masters and workers are running. */
  async whole(operator: Host): Promise<void> {
    const servers = () => this.run(operator, "./masterd quorum-status");
    const isWhole = ({ lines }: Outcome) => !/unreachable|not serving/.test(lines.join("\n"));
    await until(servers, isWhole, { intervalMs: 500 });
    const { code, errors } = await this.run(
      operator,
      `bin/cluster-status.sh --wait ${WHOLE_LIMIT_S}`,
    );
    if (code !== 0) throw new Error(`The cluster is not whole after ${WHOLE_LIMIT_S} s: ${errors}`);
  }

  /** Returns the processes on a host and the PID files of its scripts. */
  async leftOn(host: Host): Promise<string[]> {
    const { lines } = await host.run(`ls -A ${quoted(`${this.home}/run`)}`);
    return [...host.processes().values(), ...lines];
  }

  /** Discards earlier records, so that the next step is checked separately. */
  startRun(): void {
    this.#file.reset();
  }

  /** Waits for the first leadership after the given epoch. */
  async leadershipAfter(epoch: bigint): Promise<ObservedLeadership> {
    const read = () => this.commandLog.leaderships.find((leadership) => leadership.epoch > epoch);
    return await until(read, (found) => found !== undefined);
  }

  /** Waits until a leader's command is running. */
  async leads(): Promise<ObservedLeadership> {
    return await until(() => this.leadership, (leadership) => leadership !== undefined);
  }
}

function configuration(
  { shared }: Network,
  record: string,
  { sessionTimeoutMs = 4000, servers, clusterId = "/cluster", command, conf = "" }: ClusterOptions,
): string {
  return `high-availability: zookeeper
high-availability.zookeeper.quorum: ${servers.map((host) => `${host}:2181`).join(",")}
high-availability.zookeeper.client.session-timeout: ${sessionTimeoutMs} ms
masterd.zookeeper.tick-time: ${TICK_MS} ms
high-availability.cluster-id: ${clusterId}
high-availability.storageDir: ${shared}/storage
masterd.jobmanager.command: ${JSON.stringify(command ?? ["perl", RECORDER, record])}
${conf}`;
}

function zooCfg(servers: readonly string[]): string {
  const members = servers.map((host, index) => `server.${index + 1}=${host}:2888:3888`);
  return lines([
    `tickTime=${TICK_MS}`,
    "initLimit=20",
    "syncLimit=4",
    "clientPort=2181",
    "admin.enableServer=false",
    "4lw.commands.whitelist=srvr,ruok",
    "forceSync=no",
    "preAllocSize=1024",
    ...members,
  ]);
}

function lines(texts: readonly string[]): string {
  return texts.map((text) => `${text}\n`).join("");
}
