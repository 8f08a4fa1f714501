import { existsSync } from "node:fs";
import { cp } from "node:fs/promises";
import { dirname } from "node:path";
import { CommandLogFile } from "../../support/recorder/command_log_file.ts";
import { BUILT_PROGRAM } from "../../support/daemons/program.ts";
import { RECORDER, RecorderClock } from "../../support/recorder/recorder_clock.ts";
import type { TestProcess } from "../../support/process.ts";
import { until } from "../../support/until.ts";
import type { Host } from "../../support/hosts/host.ts";
import { install, quoted } from "../../support/hosts/installation.ts";
import type { Network } from "../../support/hosts/network.ts";
import { ask, startScript } from "../scripts.ts";
import { HOME, run } from "../systems.ts";
import type { Period } from "../witness.ts";

const VIRTUAL_IP = "10.77.0.100";
const POLL = { intervalMs: 300 };

export interface ClusterOptions {
  /** The binary or launcher; by default, the built one. */
  program?: string;
  hasVirtualIp?: boolean;
  failoverTime?: string;
  /** A Perl program instead of the recorder, which `observe` needs. */
  command?: readonly string[];
  initOptions?: readonly string[];
  /** A shell command that runs in the installation, between `init` and the start. */
  beforeStart?: string;
}

/** What happened to the command and the virtual IP address. */
export interface Observation {
  /** From the start of the observation until the last new process ran; 0 without one. */
  failoverMs: number;
  /** The first process has ended, or its host was without the address. */
  isInterrupted: boolean;
  /** Two processes ran, or two hosts had the address, at the same time. */
  hasOverlap: boolean;
}

/** Three hosts as `masterd init` configures them, each with a master, a worker and Apache ZooKeeper. */
export class InitCluster {
  readonly hosts: readonly Host[];
  readonly #log: CommandLogFile;
  readonly #clock: RecorderClock;
  #witnesses: TestProcess[] = [];

  /** Uses the first three hosts. All processes end with the network. */
  static async start(network: Network, options: ClusterOptions): Promise<InitCluster> {
    const cluster = new InitCluster(network, await RecorderClock.calibrate());
    const { hosts } = cluster;
    await install(hosts[0]!, HOME, { conf: {} });
    const { program = BUILT_PROGRAM[0]! } = options;
    await cp(program, hosts[0]!.path(`${HOME}/masterd`));
    for (const part of ["bin/lib/runtime", "bin/lib/zookeeper"]) {
      const source = `${dirname(program)}/${part}`;
      if (existsSync(source)) {
        await cp(source, hosts[0]!.path(`${HOME}/${part}`), { recursive: true });
      }
    }
    const { command = ["perl", RECORDER, cluster.#log.path, "beat=20"], initOptions = [] } =
      options;
    const words = [
      ...hosts.map(({ name }) => name),
      ...["--command", JSON.stringify(command)],
      ...options.hasVirtualIp ? ["--virtual-ip", `${VIRTUAL_IP}/24 on eth0`] : [],
      ...options.failoverTime ? ["--failover-time", options.failoverTime] : [],
      ...initOptions,
    ];
    await cluster.operate(`./masterd init ${words.map(quoted).join(" ")}`);
    if (options.beforeStart !== undefined) await cluster.operate(options.beforeStart);
    await cluster.operate("bin/start-cluster.sh --wait=120 >&2");
    if (options.hasVirtualIp) {
      cluster.#witnesses = hosts.map((host) => startScript(host, "witness.ts", VIRTUAL_IP));
    }
    return cluster;
  }

  private constructor(network: Network, clock: RecorderClock) {
    this.hosts = network.hosts.slice(0, 3);
    this.#log = new CommandLogFile(`${network.shared}/commands`);
    this.#clock = clock;
  }

  operate(command: string, host: Host = this.hosts[0]!): Promise<string> {
    return run(host, `cd ${HOME} && ${command}`);
  }

  /** Waits until all servers serve and all masters can lead. Returns the host of ZooKeeper's leader. */
  async whole(): Promise<Host> {
    const key = `${HOME}/conf/zookeeper.pem`;
    const askServer = existsSync(this.hosts[0]!.path(key))
      ? `printf srvr | timeout 5 openssl s_client -quiet -cert ${key} 127.0.0.1:2181 | grep Mode`
      : "exec 3<>/dev/tcp/127.0.0.1/2181 && printf srvr >&3 && timeout 2 grep Mode <&3";
    const script = `curl --noproxy '*' -fsm 2 -o /dev/null localhost:8081/ready && ${askServer}`;
    const modes = await until(
      () => Promise.all(this.hosts.map((host) => run(host, script))),
      (modes) => modes.includes("Mode: leader"),
      POLL,
    );
    return this.hosts[modes.indexOf("Mode: leader")]!;
  }

  /** Waits until the command runs on a host other than `lost`. */
  async leader(lost?: Host): Promise<Host> {
    const leads = (host: Host) =>
      host !== lost && host.processes().values().some((words) => words.startsWith("perl "));
    return (await until(() => this.hosts.find(leads), Boolean, POLL))!;
  }

  /** The host of the ZooKeeper server to which the master of this host has last connected. */
  async serverOf(host: Host): Promise<Host> {
    const script = "grep -Pho ' connected server=\\K[^:]+' log/*standalonesession*.log | tail -n 1";
    const server = await this.operate(script, host);
    return this.hosts.find(({ name }) => name === server)!;
  }

  /** Restarts the master of a host, which then chooses a server at random; with another binary if one is given. */
  async restartMaster(host: Host, program?: string): Promise<void> {
    await this.operate("bin/jobmanager.sh stop", host);
    if (program !== undefined) await cp(program, host.path(`${HOME}/masterd`));
    await this.operate(`bin/jobmanager.sh start ${host.name} 8081`, host);
    await this.whole();
  }

  /** A switchover is refused until the cluster has recovered from the last fault. */
  async moveLeader(to: Host): Promise<void> {
    const move = async () =>
      await this.leader() === to || await this.operate(`./masterd switchover --to ${to.name}:8081`);
    await until(move, (result) => result === true, POLL);
  }

  /** Observes the command during a fault and its repair. */
  async observe(fault: () => Promise<void>): Promise<Observation> {
    await this.#addressPeriods();
    this.#log.reset();
    await this.#untilRunning();
    const startMs = this.#clock.now();
    await fault();
    await this.#untilRunning();
    const { processes, overlaps } = this.#log.read();
    const periods = await this.#addressPeriods();
    if (this.#witnesses.length > 0 && !periods.some(({ to }) => to > Date.now() - 3000)) {
      throw new Error("No host has the address");
    }
    return {
      failoverMs: Math.round(Math.max(0, processes.at(-1)!.firstMs - startMs)),
      isInterrupted: processes.length > 1 || periods.length > 1,
      hasOverlap: overlaps.length > 0 ||
        periods.slice(1).some(({ from }, index) => from < periods[index]!.to),
    };
  }

  async #untilRunning(): Promise<void> {
    const nowMs = this.#clock.now();
    await until(() => this.#log.read().processes.some(({ lastMs }) => lastMs > nowMs), Boolean);
  }

  async #addressPeriods(): Promise<Period[]> {
    const byHost = await Promise.all(this.#witnesses.map((witness) => ask<Period>(witness)));
    return byHost.flat().sort((one, other) => one.from - other.from);
  }
}
