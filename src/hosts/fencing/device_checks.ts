/** The test of the fence devices by install-units. It switches nothing. */
import { describeError } from "../../base/log/logger.ts";
import type { Configuration } from "../../config/configuration.ts";
import { isDeviceFileDenied } from "../../diagnosis/preflight/fencing.ts";
import { wrongDevice } from "../../master/claims/power.ts";
import { staysSilent } from "../../net/connect.ts";
import { openDevice } from "../../supervisor/fencing/agent.ts";
import type { DaemonSettings } from "../daemons/settings.ts";
import { OperationError } from "../errors.ts";
import { listedMasters } from "../host.ts";
import { isOwnHost } from "../units/needs.ts";

const SILENCE_MS = 1000;

/** Asks the devices of the other masters, which need not run. A failure is an error only if `isFirst`. */
export async function checkDevices(
  configuration: Configuration,
  options: Pick<DaemonSettings, "host" | "output"> & { isFirst: boolean; signal: AbortSignal },
): Promise<void> {
  const { fencing, confDir } = configuration;
  const { isFirst, output, signal } = options;
  const masters = await listedMasters(configuration);
  const hosts = masters.map(({ host }) => host.name);
  const others = new Map(
    masters.filter(({ host }) => !isOwnHost(host, options)).map((
      { host, port },
    ) => [host.name, port]),
  );
  const errors = await Promise.all([...others].map(async ([host, port]) => {
    const problem = await Promise.try(async () => {
      const device = await openDevice(host, { ...fencing!, confDir, hosts });
      const isWrong = await device.status(signal) === "off" &&
        !await staysSilent({ host, port }, { ms: SILENCE_MS, signal });
      return isWrong ? wrongDevice(host) : undefined;
    }).catch(describeError);
    signal.throwIfAborted();
    if (problem === undefined) return [];
    const fact = `The fence device of ${host} fails its test: ${problem}.`;
    if (isFirst && !await isDeviceFileDenied(host, confDir)) return [fact];
    output.printError(`[WARN] ${fact}`);
    return [];
  }));
  if (errors.flat().length === 0) return;
  throw new OperationError(
    `${
      errors.flat().join(" ")
    } After a change in conf/fence, run masterd deploy-cluster. Then repeat this command.`,
  );
}
