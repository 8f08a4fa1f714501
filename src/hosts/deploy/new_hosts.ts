import { type Host, localHost } from "../host.ts";
import { HostCalls } from "../host_calls.ts";
import { EXIT_NOT_INSTALLED, type Operation, requireInstallation } from "../installation.ts";
import { quoted, runShell } from "../ssh.ts";
import { deployTo } from "./deploy.ts";
import { listed } from "../../base/text/phrases.ts";

const CONF_FILES = "flink-conf.yaml config.yaml masters workers zoo.cfg";

/**
 * Deploys to the hosts that have no installation. A different configuration on the others is only reported: it may be
 * the newer one. Hosts that fail here also fail in the start that follows, which sets the exit code.
 */
export async function installOnNewHosts(
  hosts: readonly Host[],
  operation: Operation,
): Promise<void> {
  const { installation, output } = operation;
  const others = hosts.filter(({ isLocal }) => !isLocal);
  if (others.length === 0) return;
  const script = `${requireInstallation(installation)}; cd ${quoted(installation.confDir)} && ` +
    `cat ${CONF_FILES} 2>/dev/null | sha256sum`;
  const [ownChecksum = ""] = (await runShell(localHost(), script, operation)).output;
  const different = new Set<Host>();
  const calls = new HostCalls(operation);
  await calls.forEach(others, async (host) => {
    const { output: lines, failure } = await runShell(host, script, operation);
    if (failure === undefined && !lines.some((line) => line.endsWith(ownChecksum))) {
      different.add(host);
    }
    return failure;
  });
  const names = (hosts: readonly Host[]) => listed(hosts.map(({ name }) => name));
  if (different.size > 0) {
    output.printError(
      `[WARN] The configuration is different on ${
        names(others.filter((host) => different.has(host)))
      }: ` +
        (installation.package
          ? "masterd deploy-cluster copies that of this host to all others."
          : "bin/deploy-cluster.sh copies that of this host to all others."),
    );
  }
  const missing = others.filter((host) => calls.failureOf(host)?.exitCode === EXIT_NOT_INSTALLED);
  if (missing.length === 0 || installation.package) return;
  output.print(`Installing masterd on ${names(missing)}.`);
  await deployTo(missing, operation, { isPartial: true });
}
