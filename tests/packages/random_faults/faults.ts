/** What hosts suffer. */
import type { Cluster } from "./cluster.ts";
import { addMachine } from "./installation.ts";
import {
  type FaultName,
  has,
  HOST_FAULTS,
  hostsUp,
  isMasterUp,
  OUTAGES,
  type Situation,
} from "./situation.ts";
import type { StepKind } from "./step_kind.ts";

const CLONE = 4;

export const FAULT_STEPS: Record<FaultName, StepKind> = {
  power_off: {
    ...ofMachine("switch_off", "switch_on"),
    isPossible: () => true,
    ends: [...OUTAGES, "unplug_clients", "late_mount"],
    cards: 3,
  },
  cut: { ...ofMachine("cut_off", "reconnect"), isPossible: isUp },
  cut_zookeeper: { ...ofMachine("cut_zookeeper", "reconnect_zookeeper"), isPossible: isUp },
  slow_link: { ...ofMachine("slow_down", "speed_up"), isPossible: isCurrentMaster },
  stall_disk: { ...ofMachine("stall_disk", "resume_disk"), isPossible: isCurrentMaster },
  stall_binary: { ...ofMachine("stall_binary", "resume_disk"), isPossible: isCurrentMaster },
  unplug_clients: {
    ...ofMachine("unplug_clients", "plug_clients"),
    isPossible: (now, host) => now.setup.hasAddress && isCurrentMaster(now, host),
  },
  failing_check: {
    ...ofFile("/var/tmp/failing_check"),
    isPossible: (now, host) => now.setup.hasCheck && isMasterUp(now, host),
    cards: 2,
  },
  failing_hook: {
    ...ofFile("/var/tmp/failing_hook"),
    isPossible: (now, host) => now.setup.hasHooks && isCurrentMaster(now, host),
  },
  late_mount: {
    isPossible: isMasterUp,
    ends: ["unplug_clients"],
    async take({ machines }, host) {
      await machines.call("switch_off", host);
      await machines.call("switch_on_without_volume", host);
    },
    canRepair: (now) =>
      now.conditions.every(({ name, host }) => name !== "late_mount" || isUp(now, host)),
    repair: (cluster, host) => cluster.insist("mount /srv/app", { host, user: "root" }),
  },
  crash: {
    isPossible: isMasterUp,
    aimsAtLeader: true,
    take: (cluster, host) =>
      cluster.run(`${cluster.systemctl} kill --kill-who=main -s KILL 'masterd*jobmanager*'`, {
        host,
      }),
  },
  clone: {
    isPossible: (now, host) =>
      isCurrentMaster(now, host) && !has(now, ["clone", "failing_check", "failing_hook"]),
    aimsAtLeader: true,
    async take({ machines }, host) {
      await machines.call("clone_machine", host, machines.renumber(CLONE));
      await machines.call("switch_on", CLONE);
    },
    repair: ({ machines }) => machines.call("switch_off", CLONE),
  },
  wipe: {
    isPossible: (now) => hostsUp(now).length === 3,
    aimsAtLeader: true,
    async take(cluster, host) {
      await awaitOtherServers(cluster, host);
      await cluster.insist(
        `bin/zookeeper.sh stop ${host} && rm -rf state/zookeeper-${host}/version-2`,
        { host },
      );
      await cluster.run(`bin/zookeeper.sh start ${host}`, { host });
    },
  },
  replace: {
    isPossible: (now, host) =>
      !has(now, ["downgrade", "clone", "edit", "change", "remove_host"]) &&
      [1, 2, 3].every((other) => other === host || !has(now, HOST_FAULTS, other)),
    aimsAtLeader: true,
    ends: [...HOST_FAULTS, "maintenance"],
    take: replace,
  },
  receiver_down: {
    isPossible: (now, host) => now.setup.hasNotifications && host === 1,
    // The receiver reads the situation.
    take: () => Promise.resolve(),
    repair: () => Promise.resolve(),
  },
};

type Actions = Omit<StepKind, "isPossible">;

function ofMachine(take: string, repair: string): Actions {
  return {
    aimsAtLeader: true,
    take: ({ machines }, host) => machines.call(take, host),
    repair: ({ machines }, host) => machines.call(repair, host),
  };
}

function ofFile(path: string): Actions {
  return {
    aimsAtLeader: true,
    take: ({ machines }, host) => Deno.writeTextFile(machines.path(host, `root${path}`), ""),
    repair: ({ machines }, host) => Deno.remove(machines.path(host, `root${path}`)),
  };
}

function isUp(now: Situation, host: number): boolean {
  return hostsUp(now).includes(host);
}

/** For the faults that earlier releases are known not to survive. */
function isCurrentMaster(now: Situation, host: number): boolean {
  return isMasterUp(now, host) && !has(now, ["downgrade"]);
}

/** ZooKeeper can lose data if a server is emptied while another one is empty or behind. */
async function awaitOtherServers(cluster: Cluster, host: number): Promise<void> {
  for (const other of [1, 2, 3]) {
    if (other !== host) await cluster.awaitServer([other]);
  }
}

async function replace(cluster: Cluster, host: number): Promise<void> {
  await awaitOtherServers(cluster, host);
  await cluster.machines.retire(host);
  await addMachine(cluster, host);
  const options = { host: host === 1 ? 2 : 1 };
  await cluster.insist("bin/deploy-cluster.sh", options);
  await cluster.insist(`./masterd maintenance off host${host}`, options);
  await cluster.insist("bin/start-cluster.sh", options);
  await cluster.insist("./masterd reload", options);
}
