/**
 * Checks that this host can take a new key. It looks at processes and units, because a service in failsafe mode keeps
 * running without ZooKeeper, which then cannot list it.
 * @module
 */
import { dirname, join } from "node:path";
import { listed } from "../../base/text/phrases.ts";
import type { ZooKeeperConfiguration } from "../../config/configuration.ts";
import { addressesOfHost } from "../../config/local_host.ts";
import { readConfiguration } from "../../config/read_configuration.ts";
import { loadZooCfg } from "../../config/syntax/conf_file.ts";
import { ifExists } from "../../os/files.ts";
import { findJava } from "../../zookeeper_daemon/apache_choice.ts";
import { kindOfData } from "../../zookeeper_daemon/server_choice.ts";
import { confDirOf, DAEMON_WORDS } from "../daemons/discovery.ts";
import { findProcesses } from "../daemons/process_table.ts";
import { canonicalConfDir, type DaemonSettings } from "../daemons/settings.ts";
import { OperationError } from "../errors.ts";
import { configuredServers } from "../host.ts";
import { isOwnHost, serverDataOf } from "../units/needs.ts";
import { prepareServerAccount } from "../units/server_account.ts";
import { Systemd } from "../units/systemd.ts";
import { findUnits, isRunning, unitsIn } from "../units/unit.ts";

const LOOKUP_TIMEOUT_MS = 10_000;

/** Throws if a daemon of this installation runs, or is about to be restarted. */
export async function requireStopped(settings: DaemonSettings): Promise<void> {
  const units = await Promise.all((await findUnits(settings)).map(isRunning));
  if (!units.includes(true) && !(await runningConfDirs(settings)).includes(settings.confDir)) {
    return;
  }
  throw new OperationError(
    `Daemons of this cluster run on ${settings.host}. Run masterd stop-cluster, and if its ZooKeeper keeps running, ` +
      "masterd stop-zookeeper-quorum.",
  );
}

/** The configuration directories of the other services with units for these servers. Throws if any service runs. */
export async function requireOthersStopped(
  zookeeper: ZooKeeperConfiguration,
  settings: DaemonSettings,
): Promise<string[]> {
  const running = await runningConfDirs(settings);
  const own = await addressesOf(zookeeper);
  const others: string[] = [];
  for (const confDir of new Set([...running, ...installedConfDirs(settings)])) {
    if (confDir === settings.confDir) continue;
    const source = { confDir, homeDir: dirname(confDir), environment: {}, dynamicProperties: [] };
    const { configuration: other, problems } = await readConfiguration(source);
    if (!own.isDisjointFrom(await addressesOf(other.zookeeper))) others.push(confDir);
    else if (other.zookeeper.quorum === "" && problems.length > 0 && running.includes(confDir)) {
      settings.output.printError(
        `[WARN] Cannot read ${confDir}. If that service uses this ZooKeeper, stop it, too.`,
      );
    }
  }
  const busy = others.filter((confDir) => running.includes(confDir));
  if (busy.length === 0) return others;
  throw new OperationError(
    `Another service of this ZooKeeper runs on ${settings.host}: ${
      listed(busy)
    }. Run masterd stop-cluster for it first.`,
  );
}

/** Throws if a server of this host could not start with a key. */
export async function requireFitServers(settings: DaemonSettings): Promise<void> {
  const { confDir, homeDir, environment } = settings;
  const zooCfg = await loadZooCfg(confDir, settings);
  const unit = (await findUnits(settings)).find(({ kind }) => kind === "zookeeper");
  for (const { id, host } of await configuredServers(settings)) {
    if (!isOwnHost(host, settings)) continue;
    const kind = await kindOfData(zooCfg, { homeDir, peerId: id });
    if (kind === "embedded") {
      throw new OperationError(
        "A key needs Apache ZooKeeper, which cannot read the data of the embedded server. " +
          "docs/security.md#close-an-existing-cluster shows how to move the state with an export.",
      );
    }
    // Any other server has run with Java, which only its unit may find.
    if (zooCfg.servers.length === 1 && kind === undefined) await findJava(environment);
    if (unit?.text === undefined || unit.systemd.scope !== "system") continue;
    await prepareServerAccount(serverDataOf(zooCfg, { id, homeDir }), {
      ...settings,
      systemd: unit.systemd,
    });
  }
}

async function runningConfDirs({ homeDir }: DaemonSettings): Promise<string[]> {
  const processes = await findProcesses(DAEMON_WORDS);
  return processes.flatMap((process) => confDirOf(process) ?? [])
    // Deployments link conf to that of a version.
    .map((path) => canonicalConfDir(path, homeDir).replace(/\/versions\/[^/]+\/conf$/, "/conf"));
}

function installedConfDirs({ environment }: DaemonSettings): string[] {
  return (["system", "user"] as const).flatMap((scope) => {
    const systemd = new Systemd(scope, environment);
    return unitsIn(systemd.directory, systemd).flatMap(({ name }) => {
      const text = ifExists(() => Deno.readTextFileSync(join(systemd.directory, name))) ?? "";
      return /^Environment="?MASTERD_CONF_DIR=([^"\n]+)/m.exec(text)?.[1]?.replaceAll("%%", "%") ??
        [];
    });
  });
}

/** Services can name the same servers differently. */
async function addressesOf({ servers }: ZooKeeperConfiguration): Promise<Set<string>> {
  const all = await Promise.all(
    servers.map(async ({ host, port }) =>
      (await addressesOfHost(host, LOOKUP_TIMEOUT_MS)).map((name) => `${name} ${port}`)
    ),
  );
  return new Set(all.flat());
}
