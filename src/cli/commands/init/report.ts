/** What `init` tells the operator about its result. */
import { existsSync } from "node:fs";
import type { Configuration } from "../../../config/configuration.ts";
import { readConfiguration } from "../../../config/read_configuration.ts";
import type { HostNeeds } from "../../../hosts/init/host_facts.ts";
import type { Plan } from "../../../hosts/init/plan.ts";
import { describeStuns, describeTiming, type PlannedTiming } from "../../../hosts/init/timing.ts";
import { describeFallback } from "../../../hosts/init/fence_files.ts";
import { reservedTimeoutMs } from "../../../supervisor/watchdog/timing.ts";
import type { CommandContext } from "../../command_context.ts";
import type { Directories } from "../../configuration_files.ts";
import { invocation, usesPackageUser } from "../../invocation.ts";
import { listed } from "../../../base/text/phrases.ts";

export async function warnOfChanges(
  { highAvailability: { storageDir }, zookeeper: { tickTimeMs } }: Configuration,
  { context, ...directories }: Directories & { context: CommandContext },
): Promise<void> {
  const old = await readConfiguration({
    ...directories,
    environment: context.environment,
    dynamicProperties: [],
  });
  const oldTickMs = old.configuration.zookeeper.tickTimeMs;
  if (old.configuration.isManaged && oldTickMs !== tickTimeMs) {
    context.printError(
      `warning: the tick time changes from ${oldTickMs} ms to ${tickTimeMs} ms; if the cluster is running, stop it ` +
        "and its ZooKeeper servers before the next step: leases are unsafe while servers have longer ticks than masters",
    );
  }
  const { url: oldUrl, scheme, path = "" } = old.configuration.highAvailability.storageDir ?? {};
  // A package comes with the example configuration, which may never have run.
  const isUnused = !old.configuration.isManaged && scheme === "file" && !existsSync(path);
  if (oldUrl === undefined || oldUrl === storageDir?.url || isUnused) return;
  context.printError(
    `warning: the storage changes from ${oldUrl}; if it contains entries, keep it with --storage-dir, ` +
      "or move them with `masterd state move`",
  );
}

/** `timing` is undefined if the settings are the same as before. */
export function reportProtection(
  configuration: Configuration,
  { timing, hosts, print }: {
    timing?: PlannedTiming;
    hosts: readonly { virtualization?: string }[];
    print: CommandContext["print"];
  },
): void {
  const { watchdog, fencing } = configuration;
  if (timing) {
    const hasWatchdog = watchdog !== undefined &&
      (reservedTimeoutMs(watchdog) !== undefined || watchdog.timeoutMs <= timing.toleratedMs);
    print(describeTiming(timing.sessionTimeoutMs, timing.toleratedMs, { hasWatchdog }));
    const stuns = describeStuns(hosts);
    if (stuns) print(stuns);
  }
  if (watchdog) {
    print(
      `The watchdog resets a leader's host that hangs for about ${watchdog.timeoutMs / 1000} s.`,
    );
  }
  if (fencing) print(describeFallback(configuration));
}

export function reportServers(
  needs: readonly HostNeeds[],
  { witnesses }: Plan,
  context: CommandContext,
): void {
  const names = needs.filter(({ server }) => server).map(({ host }) => host.name);
  if (names.length > 0) context.print(`ZooKeeper will run on ${listed(names)}.`);
  for (const witness of witnesses) {
    context.print(`${witness.host} is the witness: it runs nothing else, and never leads.`);
  }
  if (names.length !== 1 || needs.length === 1) return;
  context.printError(
    `warning: while ${names[0]} is down, there is no leader; to survive the failure of any host, ` +
      "add --witness HOST, a third host that runs only a ZooKeeper server; once the cluster runs, use masterd add-host HOST",
  );
}

export function printNextStep(
  place: Directories & {
    /** The files of an existing cluster have changed. */
    hasChanged: boolean;
    needsDeployment: boolean;
    runsUnits: boolean;
    hasSystemd: boolean;
  },
  context: CommandContext,
): void {
  const { print } = context;
  const masterd = invocation(place, context);
  const deploy = place.needsDeployment ? `${masterd} deploy-cluster && ` : "";
  const install = `${masterd} install-units`;
  const start = `${masterd} start-cluster --wait`;
  const next = (command: string): void => {
    if (!place.hasChanged) return print(`Next: ${deploy}${command}`);
    print(`Next, if the cluster is not running: ${deploy}${command}`);
    print(`Next, if it is running: ${masterd} apply`);
  };
  if (place.runsUnits) return next(install);
  if (!place.hasSystemd) {
    print(`On hosts with systemd, ${install} starts the cluster at each boot.`);
  } else if (usesPackageUser(place)) {
    print(
      "Commands run as the user masterd, in a sandbox. If yours needs root, add --as-root below.",
    );
  } else print(`install-units starts the cluster now and at each boot; ${start} only now.`);
  next(place.hasSystemd ? install : start);
}
