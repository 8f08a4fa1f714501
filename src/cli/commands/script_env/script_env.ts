import { VERSION } from "../../../base/version.ts";
import { findDirectories, loadFor } from "../../configuration_files.ts";
import { EXIT_OK } from "../../../base/exit_codes.ts";
import type { CommandContext } from "../../command_context.ts";

/** Prints the settings for the scripts in bin: one name and value per line, separated by a tab. */
export async function scriptEnv(context: CommandContext): Promise<number> {
  const { configuration } = await loadFor(context);
  const { env, highAvailability, zookeeper } = configuration;
  const values = {
    ha: highAvailability.mode.kind,
    pid_dir: env.pidDir,
    log_dir: env.logDir,
    log_max: env.logMax,
    quorum_peers: zookeeper.servers.length,
    zookeeper_server: zookeeper.server,
    version: VERSION,
    config_dir: findDirectories(context).confDir,
  };
  for (const [name, value] of Object.entries(values)) context.print(`${name}\t${value}`);
  for (const option of env.sshOptions) context.print(`ssh_option\t${option}`);
  return EXIT_OK;
}
