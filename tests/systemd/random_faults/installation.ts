/** Installs the drawn setup with the commands of the manual. */
import type { Cluster } from "./cluster.ts";
import { RECEIVER, VIRTUAL_IP } from "./observers.ts";
import { fenceWaitMs } from "./record.ts";
import { has, type Release } from "./situation.ts";
import { unitList } from "./unit_group.ts";

export async function install(cluster: Cluster): Promise<void> {
  const { setup } = cluster;
  for (const host of [1, 2, 3]) await addMachine(cluster, host);
  const upgrade = await upgradeCommand(cluster, "current");
  const directory = setup.form === "system binary" ? "/usr/local/bin" : ".";
  await cluster.insist(
    `cp -a /var/tmp/${setup.hasEarlierRelease ? "earlier" : "current"}/. ${directory}`,
  );
  await cluster.insist("mkdir -p conf && echo 1 >conf/app.conf");
  // The observers ask the servers without a key.
  await cluster.insist(`./masterd init --no-secure ${initArguments(cluster).join(" ")}`);
  if (setup.hasFencing) {
    await cluster.machines.call("write_fence_files", 1, ...setup.masters);
    await cluster.insist("sh /var/tmp/fence_files && ./masterd deploy-cluster");
  }
  await cluster.insist("./masterd install-units");
  if (setup.hasEarlierRelease) {
    await cluster.insist(`${upgrade} --no-restart`);
    await cluster.insist(`${cluster.systemctl} restart 'masterd*jobmanager*'`);
  }
  await cluster.awaitHealth();
}

export async function addMachine(cluster: Cluster, host: number): Promise<void> {
  await cluster.machines.call("create_machine", host, cluster.user);
  if (cluster.setup.hasFencing) await cluster.machines.call("add_controllers", host);
  await cluster.machines.call("switch_on", host);
  if (cluster.setup.hasUnits && cluster.setup.masters.includes(host)) {
    await cluster.insist("cp /opt/app/units/* /etc/systemd/system && systemctl enable indexer", {
      host,
    });
  }
  if (cluster.setup.hasCommand) return;
  await cluster.insist("systemctl enable --now /opt/app/server.service", { host });
}

/** Unpacks the releases on host 1, unless it has them, and returns the command that installs one from there. */
export async function upgradeCommand(
  cluster: Cluster,
  release: Release,
): Promise<string> {
  const isTarball = (name: string): boolean =>
    name === "earlier" || cluster.setup.form === "tarball";
  const fileOf = (name: string): string =>
    `/observed/${isTarball(name) ? `${name}.tar.gz` : "masterd"}`;
  for (const name of ["earlier", "current"]) {
    const unpack = isTarball(name)
      ? `tar -xzf ${fileOf(name)} -C ${name} --strip-components=1`
      : `cp ${fileOf(name)} ${name}`;
    await cluster.insist(`cd /var/tmp; ! mkdir ${name} || ${unpack}`, { host: 1 });
  }
  const program = has(cluster, ["downgrade"]) && release === "current" ? "/var/tmp/current" : ".";
  return `${program}/masterd upgrade ${fileOf(release)}`;
}

function initArguments({ setup, limits }: Cluster): string[] {
  const check = setup.hasCommand ? "exec: /opt/app/check.sh 1" : "http://localhost:7000/";
  const receiver = `http://${RECEIVER.hostname}:${RECEIVER.port}/`;
  const units = [
    ...unitList(1).map((unit) => `--unit ${unit}`),
    // This makes masters compare the file.
    "--validate 'test -s /opt/masterd/conf/app.conf'",
    // The default, unless a busy machine needs a longer failover time.
    `-D masterd.jobmanager.after-stop-timeout=${Math.round(limits.failoverMs / 3)}ms`,
  ];
  return [
    setup.masters.length === 3 ? "host1 host2 host3" : "host1 host2 --witness host3",
    `--failover-time ${limits.failoverMs}ms`,
    setup.hasUnits
      ? `${units.join(" ")} --no-watchdog --ready 7000`
      : setup.hasCommand && "--command '/srv/app/server 1 --config conf/app.conf' --ready 7000",
    setup.hasFencing === true &&
    `--fence fence_ipmilan -D masterd.jobmanager.fence-wait=${fenceWaitMs(limits)}ms`,
    setup.hasHooks && "--before-start '/opt/app/hook.sh take'",
    setup.hasHooks && "--after-stop '/opt/app/hook.sh release'",
    setup.hasFiles && "-D masterd.jobmanager.files=/srv/app/data/",
    setup.hasAddress && `--virtual-ip ${VIRTUAL_IP}/24 --no-workers`,
    setup.hasCheck && `--check '${check}' -D masterd.jobmanager.check-interval=${limits.checkMs}ms`,
    setup.hasNotifications && `-D 'masterd.notify=curl -fsS -m 3 --data-binary @- ${receiver}'`,
  ].filter((argument) => argument !== false);
}
