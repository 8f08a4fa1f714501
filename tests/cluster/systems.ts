/** The example queue on three hosts, under masterd and under keepalived, and the faults of both. */
import { until } from "../support/until.ts";
import { Cluster } from "./cluster.ts";
import type { Host } from "../support/hosts/host.ts";
import { quoted } from "../support/hosts/installation.ts";
import type { Network } from "../support/hosts/network.ts";
import { signalProcess } from "../support/process.ts";

export const FAULTS = ["kill", "switchover", "partition", "freeze", "zookeeper"] as const;
export type Fault = typeof FAULTS[number];

export interface System {
  hosts: readonly Host[];
  /** Its virtual IP addresses. */
  ips: readonly string[];
  /** Waits until every host could take over. */
  whole(): Promise<unknown>;
  /** Causes a fault on a host; returns the function that repairs it. */
  inject(fault: Fault, host: Host): Promise<() => unknown>;
}

const QUEUE = new URL("../../examples/queue/master.mjs", import.meta.url).pathname;
const QUEUE_PROCESS = /^node .*master\.mjs/;
export const HOME = "/opt/masterd";

/** Waits until a host other than `former` has the virtual IP address, and no third one. */
export async function holder({ hosts, ips }: System, former?: Host): Promise<Host> {
  const holders = async (): Promise<Host[]> => {
    const shown = await Promise.all(hosts.map((host) => run(host, `ip address show to ${ips[0]}`)));
    return hosts.filter((host, index) => host !== former && shown[index] !== "");
  };
  return (await until(holders, ({ length }) => length === 1, { intervalMs: 500 }))[0]!;
}

/** Starts ZooKeeper and a master on each host with the scripts. The operator's host is only installed. */
export async function startMasterd(
  network: Network,
  { hosts, operator, standby, startS }: {
    hosts: readonly Host[];
    operator: Host;
    standby: string;
    startS: number;
  },
): Promise<System> {
  const ips = ["10.77.0.100", "fd77::100"];
  const servers = hosts.map(({ name }) => name);
  const masters = servers.map((name) => `${name}:8081`);
  const cluster = await Cluster.prepare(network, { home: HOME, masters, servers, workers: [] });
  cluster.conf["flink-conf.yaml"] = `high-availability: zookeeper
high-availability.zookeeper.quorum: ${servers.map((name) => `${name}:2181`).join(",")}
high-availability.zookeeper.client.session-timeout: 6 s
high-availability.cluster-id: /queue
high-availability.storageDir: "zookeeper:"
masterd.zookeeper.tick-time: 500 ms
masterd.jobmanager.command: ${
  JSON.stringify(["sh", "-c", `sleep ${startS}; exec node ${quoted(QUEUE)}`])
}
masterd.jobmanager.standby: ${standby}
masterd.jobmanager.ready: 7000
masterd.jobmanager.address: 7000
masterd.jobmanager.virtual-ip: ${ips[0]}/24 on eth0, ${ips[1]}/64 on eth0
`;
  await cluster.install([...hosts, operator]);
  const operate = (command: string, host = operator) => run(host, `cd ${HOME} && ${command}`);
  await operate("bin/start-zookeeper-quorum.sh && bin/start-cluster.sh");
  const daemon = /main\.[jt]s jobmanager /;
  return {
    hosts,
    ips,
    async whole() {
      await cluster.whole(operator);
      const queues = () => hosts.flatMap((host) => pids(host, QUEUE_PROCESS));
      await until(queues, ({ length }) => length === (standby === "hot" ? hosts.length : 1));
    },
    async inject(fault, host) {
      switch (fault) {
        case "kill":
          signal(host, daemon, "SIGKILL");
          return () => operate(`bin/jobmanager.sh start ${host.name} 8081`, host);
        case "switchover":
          await operate("./masterd switchover");
          return () => {};
        case "partition":
          await host.isolate();
          return () => host.plug();
        case "freeze":
          signal(host, daemon, "SIGSTOP");
          return () => signal(host, daemon, "SIGCONT");
        case "zookeeper":
          signal(host, /QuorumPeerMain/, "SIGKILL");
          return () => operate(`bin/zookeeper.sh start ${hosts.indexOf(host) + 1}`, host);
      }
    },
  };
}

/**
 * Starts keepalived with its default timing, and with repeated announcements like masterd. The queue already listens
 * on every host, which is its fastest setup.
 */
export async function startKeepalived(hosts: readonly Host[], stateUrl: string): Promise<System> {
  const ips = ["10.77.0.200"];
  const conf = `vrrp_instance queue {
  state BACKUP
  nopreempt
  garp_master_refresh 5
  interface eth0
  virtual_router_id 77
  virtual_ipaddress {
    ${ips[0]}/24
  }
}
`;
  const daemon = /^keepalived /;
  const startDaemon = (host: Host) =>
    run(host, "rm -f /run/*.pid; keepalived -P -f /opt/keepalived.conf");
  const start = async (host: Host): Promise<void> => {
    const state = `MASTERD_STATE_URL=${stateUrl} MASTERD_STATE_TOKEN_FILE=/home/hostname`;
    await run(host, `${state} setsid -f node ${quoted(QUEUE)} &>/opt/queue.log`);
    await startDaemon(host);
  };
  for (const host of hosts) {
    await Deno.writeTextFile(host.path("/opt/keepalived.conf"), conf);
    await start(host);
  }
  return {
    hosts,
    ips,
    whole: () =>
      until(
        () => Promise.all(hosts.map((host) => run(host, ": </dev/tcp/127.0.0.1/7000"))),
        Boolean,
      ),
    async inject(fault, host) {
      switch (fault) {
        case "kill":
          // Otherwise its second process may notice the death of the first, and resign.
          signal(host, daemon, "SIGSTOP");
          // Under masterd, too, the program dies with the daemon.
          signal(host, daemon, "SIGKILL");
          signal(host, QUEUE_PROCESS, "SIGKILL");
          return () => start(host);
        case "switchover":
          signal(host, daemon, "SIGTERM");
          await until(() => pids(host, daemon), ({ length }) => length === 0);
          return () => startDaemon(host);
        case "partition":
          await host.isolate();
          return () => host.plug();
        case "freeze":
          signal(host, daemon, "SIGSTOP");
          return () => signal(host, daemon, "SIGCONT");
        case "zookeeper":
          return () => {};
      }
    },
  };
}

export async function run(host: Host, command: string): Promise<string> {
  const { code, lines, errors } = await host.run(command);
  if (code !== 0) throw new Error(`${command} failed on ${host.name}: ${errors}`);
  return lines.join("\n");
}

function pids(host: Host, pattern: RegExp): number[] {
  return [...host.processes()].filter(([, words]) => pattern.test(words)).map(([pid]) => pid);
}

export function signal(host: Host, pattern: RegExp, name: Deno.Signal): void {
  const found = pids(host, pattern);
  if (found.length === 0) throw new Error(`No process on ${host.name} matches ${pattern}`);
  for (const pid of found) signalProcess(pid, name);
}
