/** Decides whether `init` closes a cluster, and refuses if that would affect servers that have data. It has no effects. */
import { listed } from "../../base/text/phrases.ts";
import { SECURE_SETTING } from "../../config/zoo_cfg/secure_settings.ts";
import { KEYS } from "../../config/keys.ts";
import { isLoopback } from "../../net/locality.ts";
import { OperationError } from "../errors.ts";
import type { Existing } from "./existing.ts";
import { hadOwnServers, hasOwnServers, type Hosts, placeHosts } from "./placement.ts";
import { changed, type ClusterRequest, isOn, type ListedHost } from "./request.ts";

/**
 * - `open`, `closed`: The cluster is or stays so.
 * - `new`: It gets the key with its first configuration, or with its first servers in a network.
 * - `converted`: It exists and is open, and the call asks to close it.
 */
export type Closing = "open" | "closed" | "new" | "converted";

/** `hasKeySetting`: whether the existing daemons use the key. */
export function decideClosing(
  request: ClusterRequest,
  old: Existing,
  { hasKeySetting }: { hasKeySetting: boolean },
): Closing {
  const isOwn = hasOwnServers(request, old);
  if (hasKeySetting || isOwn && old.zooSettings.get(SECURE_SETTING) === "true") {
    if (request.isSecure !== false) return "closed";
    throw new OperationError(
      "Nothing was written, because this cluster is closed, and --no-secure does not open it. " +
        'Omit the option, or follow "Open the cluster again" in docs/security.md.',
    );
  }
  if (request.isSecure !== undefined) {
    return !request.isSecure ? "open" : old.isCluster ? "converted" : "new";
  }
  // Daemons with and without the key cannot work together, and these may be running.
  const wasInNetwork = old.isCluster && hadOwnServers(old) && isInNetwork(old, old.servers);
  if (!isOwn || wasInNetwork) return "open";
  const settings = changed(old.settings, [...request.settings]);
  if (!isInNetwork(placeHosts(request, old, settings))) return "open";
  const other = settings.get(KEYS.zookeeperServer.name) === "embedded"
    ? `${KEYS.zookeeperServer.name}: embedded`
    : isOn(settings, KEYS.zookeeperTls) && KEYS.zookeeperTls.name;
  if (!other) return "new";
  throw new OperationError(
    `Nothing was written, because a cluster in a network gets a key, which does not work with ${other}. ` +
      "Remove that setting, or add --no-secure.",
  );
}

function isInNetwork(
  { masters, workers = [], witnesses }: Hosts,
  servers: readonly ListedHost[] = [],
): boolean {
  return [...masters, ...workers, ...witnesses, ...servers].some(({ host }) => !isLoopback(host));
}

/** The directories of a host that contain data of ZooKeeper. */
export interface ServerData {
  readonly host: string;
  /** Those that a planned server would use. */
  readonly used: readonly string[];
  readonly unused: readonly string[];
}

/**
 * Data shows that servers have run, possibly for other clients, or in a format that a closed server cannot read.
 * `masterd secure` checks both.
 */
export function requireNoData(closing: Closing, hosts: readonly ServerData[]): void {
  if (closing === "open" || closing === "closed") return;
  const places = hosts.flatMap(({ host, used, unused }) =>
    [...used, ...closing === "converted" ? unused : []].map((path) => `${path} on ${host}`)
  );
  if (places.length === 0) return;
  const found = listed([...new Set(places)]);
  throw new OperationError(
    closing === "converted"
      ? `Nothing was written, because this cluster is open and has data in ${found}. ` +
        "To close it, run masterd stop-cluster and masterd secure. Then repeat this command."
      : `Nothing was written, because init closes only servers without data, and there is data in ${found}. ` +
        "To keep it, repeat this command with --no-secure, and run masterd secure before you start the cluster. " +
        "Otherwise, stop the servers and delete it.",
  );
}
