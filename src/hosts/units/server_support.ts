import { quoted } from "../../base/text/shell_word.ts";
import type { Host } from "../host.ts";
import { inCluster, type Installation } from "../installation.ts";
import { JAR_LIST, JARS_DIRECTORY } from "../../zookeeper_daemon/shipped_jars.ts";
import { DEBIAN_ZOOKEEPER } from "../../zookeeper_daemon/server_choice.ts";

/**
 * A step of a deployment that fails if it takes the shipped ZooKeeper from a server that has no other. Version numbers
 * do not tell, because a build may lack the jars.
 */
export function requireServerSupport(
  directory: string,
  { host, installation }: { host: Host; installation: Installation },
): string {
  const { homeDir, properties } = installation;
  const check = [
    ...[`MASTERD_HOME=${homeDir}`, `MASTERD_DAEMON_HOST=${host.name}`, `${homeDir}/masterd`],
    ...["zookeeper-start", "require-host", ...properties.flatMap((text) => ["-D", text])],
  ];
  return `ships() { [[ -e $1/${JARS_DIRECTORY}/${JAR_LIST} ]]; }
if [[ ! -e ${DEBIAN_ZOOKEEPER} ]] && ! ships ${quoted(directory)} && ships "$home"; then
  ${inCluster(check, installation)} </dev/null || exit 1
fi`;
}
