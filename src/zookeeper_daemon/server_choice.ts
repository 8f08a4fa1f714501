import type { ServerChoice } from "../config/values/zookeeper_server.ts";
import { ignoreMissing } from "../os/files.ts";

/** The server that uses conf/zoo.cfg. */
export type ServerKind = "embedded" | "apache";

/** The library of Debian's ZooKeeper package. */
export const DEBIAN_ZOOKEEPER = "/usr/share/java/zookeeper.jar";

/**
 * Chooses the server to start: the one in `masterd.zookeeper.server`. With `auto`, the embedded server, unless
 * zoo.cfg has several servers or Apache ZooKeeper is configured or installed.
 */
export async function chooseServer(
  wanted: ServerChoice,
  facts: { serverCount: number; zookeeperHome: string | undefined; debianJar?: string },
): Promise<ServerKind> {
  if (wanted !== "auto") return wanted;
  if (facts.serverCount > 1 || facts.zookeeperHome) return "apache";
  const jar = await Deno.stat(facts.debianJar ?? DEBIAN_ZOOKEEPER).catch(ignoreMissing);
  return jar ? "apache" : "embedded";
}
