import { LatestValue } from "../../../base/async/latest_value.ts";
import { runTogether } from "../../../base/async/run_together.ts";
import { ConfigError } from "../../../base/config_error.ts";
import { formatHostPort, type HostPort } from "../../../config/values/host_port.ts";
import { parseForwardAddress } from "../../../config/sections/service.ts";
import { forwardToLeader, listen } from "../../../forwarder/forwarder.ts";
import { openHighAvailabilityServices } from "../../../coordination/open.ts";
import { followLeader } from "../../../coordination/leader_follower.ts";
import { reportToServiceManager } from "../../../os/systemd/service_manager.ts";
import type { LeaderInformation } from "../../../election/leadership.ts";
import type { CommandContext } from "../../command_context.ts";
import { loadFor } from "../../configuration_files.ts";
import { UsageError } from "../../errors.ts";
import type { Options } from "../../options.ts";
import { type DaemonContext, runDaemonProcess } from "../../daemon.ts";

/** Forwards a local port to the leader's service until it is stopped. */
export async function forward(context: CommandContext): Promise<number> {
  const address = listenAddress(context.options);
  const start = { ...await loadFor(context), facts: { listen: formatHostPort(address) } };
  using listener = listen(address);
  return await runDaemonProcess(
    "forward",
    start,
    context,
    (daemon) => (signal) => serve(listener, daemon, signal),
  );
}

function listenAddress(options: Options): HostPort {
  const text = options.text("listen");
  if (text === undefined) throw new UsageError("--listen [IP:]PORT is missing");
  try {
    return parseForwardAddress(text);
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    throw new UsageError(`--listen ${error.problems[0]!.message}`);
  }
}

async function serve(
  listener: Deno.TcpListener,
  { configuration, logger, serviceManager }: DaemonContext,
  signal: AbortSignal,
): Promise<void> {
  const { address, holdTimeoutMs } = configuration.service;
  if (address?.port === listener.addr.port) {
    logger.warn(
      "the service has the same port: a leader on this host may be unable to listen on it",
    );
  }
  await using services = await openHighAvailabilityServices(configuration, { logger, signal });
  const leader = new LatestValue<LeaderInformation | undefined>(undefined);
  const describe = (): string => {
    const target = leader.value?.details?.serviceAddress;
    return target ? `forwarding to ${target}` : "no leader with a service address is known";
  };
  await runTogether([
    (signal) => followLeader({ services, leader, logger }, signal),
    (signal) => forwardToLeader(listener, { leader, holdTimeoutMs, logger }, signal),
    (signal) => reportToServiceManager(serviceManager, { services, describe }, signal),
  ], signal);
}
