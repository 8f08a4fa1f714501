import type { ServerChoice } from "../config/values/zookeeper_server.ts";
import { ignoreMissing } from "../os/files.ts";
import type { ZooCfg } from "../config/zoo_cfg/zoo_cfg.ts";
import { dataDirectoriesOf } from "./data_directory.ts";
import { hasApacheData, hasEmbeddedData } from "./embedded_directory.ts";

/** The server that uses conf/zoo.cfg. */
export type ServerKind = "embedded" | "apache";

/** The library of Debian's ZooKeeper package. */
export const DEBIAN_ZOOKEEPER = "/usr/share/java/zookeeper.jar";

/**
 * Chooses the server to start: the one in `masterd.zookeeper.server`. With `auto`, a single server keeps the kind
 * of its data. A new one is the embedded server, unless the host has an Apache ZooKeeper of its own, and so has Java.
 */
export async function chooseServer(
  wanted: ServerChoice,
  facts: {
    serverCount: number;
    isSecure?: boolean;
    zookeeperHome: string | undefined;
    dataKind?: ServerKind;
    debianJar?: string;
  },
): Promise<ServerKind> {
  if (wanted !== "auto") return wanted;
  if (facts.serverCount > 1 || facts.isSecure) return "apache";
  if (facts.dataKind) return facts.dataKind;
  if (facts.zookeeperHome) return "apache";
  const jar = await Deno.stat(facts.debianJar ?? DEBIAN_ZOOKEEPER).catch(ignoreMissing);
  return jar ? "apache" : "embedded";
}

/** Which server has written the data of a single server. If that is unreadable, its start reports the reason. */
export async function kindOfData(
  zooCfg: ZooCfg,
  { homeDir, peerId = zooCfg.servers[0]?.id ?? 0 }: { homeDir: string; peerId?: number },
): Promise<ServerKind | undefined> {
  if (zooCfg.servers.length > 1) return undefined;
  try {
    const { dataDir } = await dataDirectoriesOf(zooCfg, { peerId, homeDir, isInstalled: true });
    if (await hasApacheData(dataDir)) return "apache";
    return await hasEmbeddedData(dataDir) ? "embedded" : undefined;
  } catch {
    return undefined;
  }
}
