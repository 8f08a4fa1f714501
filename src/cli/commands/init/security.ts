/**
 * The part of `init` that decides whether ZooKeeper requires a key, and where that comes from.
 * @module
 */
import { readdir } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import type { ZooKeeperConfiguration } from "../../../config/configuration.ts";
import { readConfiguration } from "../../../config/read_configuration.ts";
import { hasConfFile, loadZooCfg } from "../../../config/syntax/conf_file.ts";
import { KEY_FILE, OPEN_RISK } from "../../../config/zoo_cfg/secure_settings.ts";
import { admitsStrangers } from "../../../config/zoo_cfg/zoo_cfg.ts";
import { OperationError } from "../../../hosts/errors.ts";
import { type Closing, decideClosing, requireNoData } from "../../../hosts/init/closing.ts";
import type { Existing } from "../../../hosts/init/existing.ts";
import type { GeneratedFile } from "../../../hosts/init/generated_files.ts";
import type { InspectedHost } from "../../../hosts/init/host_checks.ts";
import { type HostNeeds, NO_DATA } from "../../../hosts/init/host_facts.ts";
import { hasOwnServers } from "../../../hosts/init/placement.ts";
import type { ClusterRequest } from "../../../hosts/init/request.ts";
import { findKey, keyFile } from "../../../hosts/secure/secure_files.ts";
import { isShutOut } from "../../../hosts/zookeeper_users.ts";
import { sharedKeyOf } from "../../../zookeeper/access/settings.ts";
import type { CommandContext } from "../../command_context.ts";
import { findDirectories } from "../../configuration_files.ts";
import { UsageError } from "../../errors.ts";

const KEY_FROM = "add --key-from DIRECTORY, with the installation that runs them";

/** There is no key for an open cluster. */
export async function chooseKey(
  context: CommandContext,
  { request, old }: { request: ClusterRequest; old: Existing },
): Promise<{ closing: Closing; key?: GeneratedFile }> {
  const { options, workingDirectory } = context;
  const directories = findDirectories(context);
  const { confDir } = directories;
  const isOwn = hasOwnServers(request, old);
  const from = options.text("key-from");
  if (from !== undefined) {
    if (isOwn) throw new UsageError("--key-from needs --zookeeper");
    const key = await keyFile(confDir, { from: resolve(workingDirectory, from) });
    return { closing: "closed", key };
  }
  const loaded = await readConfiguration({
    ...directories,
    environment: {},
    dynamicProperties: [],
  });
  const hasKeySetting = sharedKeyOf(loaded.configuration.zookeeper.tls) !== undefined;
  const closing = decideClosing(request, old, { hasKeySetting });
  if (closing === "open") return { closing };
  if (!await hasConfFile(confDir, KEY_FILE)) {
    if (!isOwn) throw new UsageError(`the key of the ZooKeeper servers is missing: ${KEY_FROM}`);
    if (closing === "closed") {
      throw new OperationError(
        `Nothing was written, because ${confDir} lacks the cluster's ${KEY_FILE}. ` +
          "Copy it from another host, or run masterd secure --replace-key.",
      );
    }
  }
  return { closing, key: await keyFile(confDir, {}) };
}

/** Throws if this machine has data that prevents the closing. */
export async function requireNoLocalData(
  closing: Closing,
  { needs, homeDir }: { needs: readonly HostNeeds[]; homeDir: string },
): Promise<void> {
  const namesIn = (path: string): Promise<string[]> =>
    readdir(path).catch(({ code }) => code === "EACCES" ? ["unreadable"] : []);
  const used = [];
  for (const path of needs.flatMap(({ dataDirs = [] }) => dataDirs)) {
    if ((await namesIn(path)).some((name) => !NO_DATA.includes(name))) used.push(path);
  }
  const state = join(homeDir, "state");
  const unused = (await namesIn(state)).filter((name) => /^zookeeper-\d+$/.test(name))
    .map((name) => join(state, name));
  requireNoData(closing, [{ host: "this host", used, unused }]);
}

/** Throws if a host has data that prevents the closing. */
export function requireNoDataOnHosts(closing: Closing, hosts: readonly InspectedHost[]): void {
  requireNoData(
    closing,
    hosts.map(({ host, homeDir, usedData, serverIds }) => ({
      host: host.name,
      used: usedData,
      unused: serverIds.map((id) => join(homeDir, "state", `zookeeper-${id}`)),
    })),
  );
}

/** The configuration directory that --key-from names. */
export function keyDirOf({ options, workingDirectory }: CommandContext): string | undefined {
  const from = options.text("key-from");
  return from === undefined ? undefined : dirname(findKey(resolve(workingDirectory, from)));
}

/** Throws if existing servers need a key that the new service does not have. */
export async function requireAdmission(
  zookeeper: ZooKeeperConfiguration,
  signal: AbortSignal,
): Promise<void> {
  const { tls, quorum } = zookeeper;
  // Certificates of the operator may not be in place yet.
  if (tls && !sharedKeyOf(tls) || !await isShutOut(zookeeper, signal)) return;
  const fact = tls ? "do not use this key" : "require a key";
  throw new OperationError(
    `Nothing was written, because the servers ${quorum} ${fact}: ${KEY_FROM}. ` +
      "For servers with certificates of their own, see docs/reference/zookeeper.md#tls-and-logins.",
  );
}

/** Warns if the servers that init has written obey strangers, or if servers without the key may be running. */
export async function warnIfOpen(
  context: CommandContext,
  { closing, isChecked }: { closing: Closing; isChecked: boolean },
): Promise<void> {
  if (closing === "converted" && !isChecked) {
    context.printError(
      "warning: if this cluster has run before, stop it and run masterd secure before the next step: " +
        "daemons with and without the key cannot work together",
    );
  }
  const directories = findDirectories(context);
  const zooCfg = await loadZooCfg(directories.confDir, directories);
  if (zooCfg.servers.length === 0 || !admitsStrangers(zooCfg)) return;
  context.printError(
    `warning: ${OPEN_RISK}; to prevent that, run masterd secure while the cluster is stopped`,
  );
}
