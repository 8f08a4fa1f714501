/**
 * The user of a secure ZooKeeper server in a system unit. It owns only the data, so a flaw in the server gives nobody
 * the configuration, which names the commands of the masters.
 * @module
 */
import { dirname, join } from "node:path";
import { programDirOf } from "../../os/own_program.ts";
import { withoutComments } from "../../supervisor/launch/shell.ts";
import { type DaemonSettings, realPath } from "../daemons/settings.ts";
import { OperationError } from "../errors.ts";
import script from "./server_account.sh" with { type: "text" };
import type { Systemd } from "./systemd.ts";
import type { Unit } from "./unit.ts";
import { SERVER_USER } from "./unit_file.ts";

/** Creates the user. Throws if it could not reach the installation, or would get more than data. */
export async function prepareServerAccount(
  data: readonly string[],
  place: Omit<DaemonSettings, "kind"> & { systemd: Systemd },
): Promise<void> {
  const { homeDir, confDir, logDir, pidDir, program, systemd } = place;
  const others = [confDir, program, logDir, pidDir, join(homeDir, "state")].map(realPath);
  for (const directory of data) {
    const other = others.find((path) => join(path, "/").startsWith(join(realPath(directory), "/")));
    if (other === undefined) continue;
    throw new OperationError(
      `The user of ZooKeeper would own ${other}. Move its data from ${directory} into a directory of its own, ` +
        "and name that in conf/zoo.cfg.",
    );
  }
  const parents = data.flatMap((path) => [dirname(path), dirname(realPath(path))]);
  const paths = [program, join(programDirOf(place), "bin/zookeeper.sh"), ...parents];
  await systemd.run(["bash", "-s", SERVER_USER, realPath(homeDir), ...paths], {
    input: withoutComments(script),
  });
}

export function hasServerAccount({ text = "" }: Pick<Unit, "text">): boolean {
  return text.includes(`\nUser=${SERVER_USER}\n`);
}

/** The user of the installation's daemons, according to a unit that install-units has written. */
export function daemonUserOf({ text = "" }: Unit): string | undefined {
  return (/^X-DaemonUser=(.*)/m.exec(text) ?? /^User=(.*)/m.exec(text))?.[1];
}

/** Gives the data back to the user of the daemons, who runs the server without this unit. */
export async function returnServerData(unit: Unit): Promise<void> {
  for (const [, directory] of unit.text?.matchAll(/^X-Data=(.*)/gm) ?? []) {
    const script = `cd -- "$0" 2>/dev/null || exit 0; chown -hR --from=${SERVER_USER} "$1:" .`;
    await unit.systemd.run(["sh", "-c", script, directory!, daemonUserOf(unit)!]);
  }
}
