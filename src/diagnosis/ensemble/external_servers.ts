/**
 * Finds out whether ZooKeeper belongs to another installation, as for a second service. A server that is started from
 * this one would then have no data.
 * @module
 */
import { abandonAfter } from "../../base/async/abortable.ts";
import { hasConfFile, loadZooCfg } from "../../config/syntax/conf_file.ts";
import type { ServerSnapshot } from "../snapshot.ts";

const READ_LIMIT_MS = 500;

/** Marks the unreachable servers if conf/zoo.cfg does not describe their ensemble. */
export async function markExternal(
  servers: ServerSnapshot[],
  { confDir, signal }: { confDir: string; signal: AbortSignal },
): Promise<ServerSnapshot[]> {
  const isDown = ({ state }: ServerSnapshot): boolean => state.kind === "unreachable";
  if (!servers.some(isDown)) return servers;
  const countOwn = async (): Promise<number> =>
    await hasConfFile(confDir, "zoo.cfg")
      ? (await loadZooCfg(confDir, { homeDir: confDir })).servers.length
      : 0;
  // The start command reports a file that cannot be read.
  const count = await abandonAfter(countOwn, {
    act: "Reading zoo.cfg",
    timeoutMs: READ_LIMIT_MS,
    signal,
  })
    .catch(() => servers.length);
  // The example file has one server, which is not part of any ensemble.
  const isExternal = count === 0 || count === 1 && servers.length > 1;
  return servers.map((server) => isExternal && isDown(server) ? { ...server, isExternal } : server);
}
