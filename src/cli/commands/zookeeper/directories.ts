import { join } from "node:path";
import type { ZooCfg } from "../../../config/zoo_cfg/zoo_cfg.ts";
import { dataDirectoriesOf } from "../../../zookeeper_daemon/data_directory.ts";
import { embeddedDirectory } from "../../../zookeeper_daemon/embedded_directory.ts";
import type { CommandContext } from "../../command_context.ts";

/** Temporary directories. If a server loses its data, acknowledged writes of the whole ensemble can be lost. */
const TEMPORARY = /^\/(?:tmp|var\/tmp|dev\/shm|run)(?:\/|$)/;

/**
 * The data directory of the embedded server, which is a subdirectory of `dataDir`. Warns of temporary directories, and
 * rejects a directory with data of Apache ZooKeeper. Does not create or change files.
 */
export async function embeddedDirectoriesOf(
  zooCfg: ZooCfg,
  { peerId, homeDir }: { peerId: number; homeDir: string },
  context: CommandContext,
): Promise<{ dataDir: string; directory: string }> {
  const { dataDir } = await dataDirectoriesOf(zooCfg, { peerId, homeDir, isInstalled: true });
  warnOfDirectory(zooCfg, { homeDir, dataDir }, context);
  return { dataDir, directory: await embeddedDirectory(dataDir) };
}

/** Prints the data directory of a new server if zoo.cfg does not set it. */
export function reportDefaultDirectory(
  { file, dataDir: configured }: ZooCfg,
  { peerId, dataDir }: { peerId: number; dataDir: string },
  context: CommandContext,
): void {
  if (configured !== undefined) return;
  context.printError(
    `${file} does not set dataDir: server ${peerId} stores its data in ${dataDir}`,
  );
}

export function warnOfDirectory(
  { file }: ZooCfg,
  { homeDir, dataDir }: { homeDir: string; dataDir: string },
  context: CommandContext,
): void {
  if (!TEMPORARY.test(dataDir) || dataDir.startsWith(join(homeDir, "/"))) return;
  const danger = "is a temporary directory: the data of the server can be deleted at any time";
  context.printError(`warning: ${file}: dataDir: ${dataDir} ${danger}`);
}
