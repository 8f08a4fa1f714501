/** What operators do, and what exit code 0 promises. */
import { statSync } from "node:fs";
import type { Cluster } from "./cluster.ts";
import { upgradeCommand } from "./installation.ts";
import { REMOVE_HOST, TAKEOVER } from "./membership.ts";
import {
  BARS,
  canServe,
  FAULTS,
  has,
  hasQuorum,
  hostsUp,
  isMasterUp,
  type OperationName,
  type Release,
  type Situation,
} from "./situation.ts";
import type { StepKind } from "./step_kind.ts";
import { configureUnits, partsOn } from "./unit_group.ts";

export const OPERATION_STEPS: Record<OperationName, StepKind> = {
  switchover: { isPossible: canOperateOn, take: switchOver, canOverlap: true, cards: 2 },
  maintenance: {
    isPossible: (now, host) => hasQuorum(now) && !has(now, ["remove_host"], host),
    aimsAtLeader: true,
    async take(cluster, host) {
      // The plan itself decides when the quorum is lost.
      const command =
        `./masterd maintenance on host${host} ${cluster.timeoutOption} --allow-quorum-loss`;
      if (await cluster.run(command, { effect: { formerHost: host } })) return;
      // The host is then in maintenance, but the command fails, because the next leader waits for its hook.
      if (has(cluster, ["failing_hook"])) await cluster.run(`${command} --force`);
      else await cluster.insist(`${command} --force`);
    },
    canRepair: hasQuorum,
    repair: (cluster, host) => cluster.insist(`./masterd maintenance off host${host}`),
  },
  // The operator forgets to deploy.
  edit: {
    isPossible: canEdit,
    take: (cluster, host) => edit(cluster, host, { changesCommand: true }),
    canRepair: canRestartAll,
    repair: rollOut,
  },
  // Hosts that are down miss it.
  change: {
    isPossible: canEdit,
    take: change,
    canRepair: canRestartAll,
    repair: rollOut,
    cards: 2,
  },
  deploy: { isPossible: canOperateOn, take: deploy, canOverlap: true },
  program_restart: {
    isPossible: canControlProgram,
    canOverlap: true,
    take: (cluster, host) =>
      cluster.run(`./masterd program restart ${cluster.timeoutOption}`, {
        host,
        effect: { isRestarted: true },
      }),
  },
  program_stop: {
    isPossible: canControlProgram,
    canOverlap: true,
    take: stopProgram,
    canRepair: canServe,
    repair: (cluster) =>
      cluster.insist(`./masterd program start ${cluster.timeoutOption}`, { effect: {} }),
  },
  restart_daemon: { isPossible: canOperateOn, aimsAtLeader: true, take: restartDaemon },
  rolling_restart: {
    isPossible: (now) => now.conditions.every(({ name }) => name === "failing_hook"),
    take: restartAll,
    cards: 2,
  },
  downgrade: {
    isPossible: (now, host) => host === 1 && now.conditions.length === 0 && !now.setup.hasFencing,
    take: (cluster) => upgrade(cluster, "earlier"),
    canRepair: canRestartAll,
    repair: (cluster) => upgrade(cluster, "current"),
  },
  takeover: TAKEOVER,
  remove_host: REMOVE_HOST,
};

/** `isPromised`: status has just reported no finding. */
export function switchOver(
  cluster: Cluster,
  host: number,
  { isPromised = false } = {},
): Promise<boolean> {
  return cluster.run(`./masterd switchover --to host${host}:8081 ${cluster.timeoutOption}`, {
    effect: { host, isPromised },
  });
}

function canOperateOn(now: Situation, host: number): boolean {
  return hasQuorum(now) && isMasterUp(now, host);
}

function canEdit(now: Situation, host: number): boolean {
  return now.setup.hasCommand && canOperateOn(now, host) &&
    !has(now, ["edit", "change", "downgrade", "remove_host"]);
}

function canControlProgram(now: Situation, host: number): boolean {
  return now.setup.hasCommand && canOperateOn(now, host) && !has(now, ["program_stop"]);
}

function canRestartAll(now: Situation): boolean {
  return !has(now, [...FAULTS, ...BARS, "program_stop"]);
}

/** From host 2, it keeps the units before the service running. */
function stopProgram(cluster: Cluster, host: number): Promise<boolean> {
  const isPartial = cluster.setup.hasUnits && host === 2;
  const [version] = cluster.record.last("answer")!.version.split(".");
  const unit = isPartial ? `--unit app@${version} ` : "";
  return cluster.run(`./masterd program stop ${unit}${cluster.timeoutOption}`, {
    host,
    effect: { isStopped: true },
  });
}

async function restartDaemon(cluster: Cluster, host: number): Promise<void> {
  const { machines } = cluster;
  await cluster.run("bin/jobmanager.sh stop", {
    host,
    inspect: () =>
      [...machines.hasMount(host) ? ["mount"] : [], ...partsOn(machines, host)]
        .map((part) => `host${host} still has the ${part}`),
  });
  await cluster.run(`${cluster.systemctl} start --all 'masterd*jobmanager*'`, { host });
}

async function restartAll(cluster: Cluster, host: number): Promise<void> {
  const isQuiet = cluster.conditions.length === 1;
  if (isQuiet) {
    await cluster.awaitHealth();
    await cluster.awaitAllClear();
    // Only in an upgrade to the same release do all events come from masters of this one.
    if (host === 1) return await upgrade(cluster, "current");
  }
  await cluster.run("./masterd rolling-restart", {
    host,
    effect: { isRestarted: cluster.setup.hasCommand, isQuiet },
  });
}

export function versionOnDisk({ machines }: Cluster, host: number): number {
  return Number(machines.read(host, "disk/conf/app.conf"));
}

/** Writes a new version into the file of the program and into the settings, and returns it. */
async function edit(
  cluster: Cluster,
  host: number,
  { changesCommand }: { changesCommand: boolean },
): Promise<number> {
  const version = Math.max(...[1, 2, 3].map((each) => versionOnDisk(cluster, each))) + 1;
  const programs = changesCommand ? "check.sh|server" : "check.sh";
  await cluster.insist(
    `echo ${version} >conf/app.conf && sed -Ei 's/(${programs}) [0-9]+/\\1 ${version}/' conf/flink-conf.yaml`,
    { host },
  );
  return version;
}

function deploy(cluster: Cluster, host: number): Promise<boolean> {
  const targets = hostsUp(cluster);
  const version = versionOnDisk(cluster, host);
  // An edit is on one host, a deployment on several.
  const isOutdated = targets.filter((each) => versionOnDisk(cluster, each) > version).length > 1;
  return cluster.run(`./masterd deploy-cluster${targets.length < 3 ? " --partial" : ""}`, {
    host,
    inspect: () =>
      isOutdated ? ["it has overwritten a newer deployment"] : targets
        .filter((each) => versionOnDisk(cluster, each) !== version)
        .map((each) => `host${each} lacks version ${version}`),
  });
}

/** The host has the wanted files, even if it has missed an earlier deployment. */
async function deployEdit(cluster: Cluster, host: number): Promise<void> {
  if (await deploy(cluster, host)) return;
  await cluster.insist("./masterd deploy-cluster --force", { host });
}

async function change(cluster: Cluster, host: number): Promise<void> {
  const version = await edit(cluster, host, { changesCommand: false });
  const isDeployed = await deploy(cluster, host) && hostsUp(cluster).length === 3;
  const checkedHosts = isDeployed && cluster.setup.hasCheck ? cluster.setup.masters : [];
  await cluster.run("./masterd reload", {
    host,
    inspect: () =>
      checkedHosts
        .filter((each) =>
          !cluster.machines.read(each, "root/var/tmp/checks")?.endsWith(`\n${version}\n`)
        )
        .map((each) => `host${each} still runs the old host check`),
  });
  await cluster.run(`./masterd program reload ${cluster.timeoutOption}`, {
    host,
    effect: isDeployed ? { version: `.${version}` } : undefined,
  });
}

async function rollOut(cluster: Cluster, host: number): Promise<void> {
  const version = await edit(cluster, host, { changesCommand: true });
  // Only here, because a master cannot start a new unit before a deployment has protected it.
  if (cluster.setup.hasUnits) await configureUnits(cluster, { host, version });
  await deployEdit(cluster, host);
  await cluster.awaitHealth();
  await cluster.insist("./masterd rolling-restart", {
    host,
    effect: { version: `${version}.${version}` },
  });
}

async function upgrade(cluster: Cluster, release: Release): Promise<void> {
  await cluster.awaitHealth();
  const command = await upgradeCommand(cluster, release);
  const { machines, record, setup } = cluster;
  const from = Date.now();
  // A tarball has either the binary, or a launcher and its modules.
  const size = (host: number, home: string): number | undefined =>
    ["bin/lib/runtime/modules", "masterd"].map((file) =>
      statSync(machines.path(host, `${home}/${file}`), { throwIfNoEntry: false })?.size
    ).find(Boolean);
  const isUpgraded = (host: number): boolean =>
    size(host, "disk") === size(1, `root/var/tmp/${release}`) &&
    record.all("status").some((status) => status.host === host && status.startedAt > from);
  await cluster.insist(command, {
    host: 1,
    effect: { isRestarted: setup.hasCommand, isQuiet: release === "current" },
    inspect: () =>
      setup.masters.filter((host) => !isUpgraded(host)).map((host) =>
        `host${host} runs the other release`
      ),
  });
}
