import type { Configuration } from "../../config/configuration.ts";
import { switchoverTimeoutMs } from "../../config/sections/leader_command.ts";
import { formatHostPort } from "../../config/values/host_port.ts";
import { nodeAcl } from "../../coordination/zookeeper_access.ts";
import type { ConfiguredMaster } from "../../diagnosis/collect/configured_cluster.ts";
import { isSameName } from "../../diagnosis/text.ts";
import { electionLayout } from "../../election/layout.ts";
import type { LeaderAddress } from "../../election/leadership.ts";
import { AutomaticMoves, type AutomaticMovesOptions } from "./automatic_moves.ts";
import type { OwnFitnessOptions } from "./own_fitness.ts";

export interface Placed {
  address: LeaderAddress;
  /** The configuration and conf/masters, as last loaded. */
  settings: () => { configuration: Configuration; masters: readonly ConfiguredMaster[] };
}

type Parts = Pick<
  AutomaticMovesOptions,
  | "role"
  | "fitness"
  | "isCommandReady"
  | "command"
  | "claims"
  | "onStopForMove"
  | "saveFiles"
  | "retest"
  | "logger"
>;

/** Applies the rule for who leads with the configuration of a master. */
export function openMoves(master: Placed, parts: Parts): AutomaticMoves {
  const { address: { host, webuiPort: port }, settings } = master;
  const { highAvailability: { mode }, zookeeper } = settings().configuration;
  return new AutomaticMoves({
    ...parts,
    participant: formatHostPort({ host, port }),
    layout: electionLayout(zookeeper.namespace),
    acl: nodeAcl(zookeeper),
    usesModule: mode.kind === "module",
    settings: () => moveSettings(master),
    async switchOver(to, options) {
      const { configuration } = settings();
      const { planAndSwitchOver } = await import("../../switchover/planned_switchover.ts");
      const { switchoverText } = await import("../../switchover/switchover_text.ts");
      const { isUnanswered } = await import("../../election/switchover/switch_over.ts");
      const timeoutMs = switchoverTimeoutMs(configuration.jobmanager.command);
      const actor = { by: options.cause.replace("-", " "), from: host };
      const request = { ...options, to, timeoutMs, actor, logger: parts.logger };
      const result = await planAndSwitchOver(configuration, request);
      if (result.kind === "switched") return undefined;
      const isCancelled = result.kind === "failed" && result.hold?.isCancelled;
      if (isCancelled && options.cause === "failback") await options.onCancel();
      const problem = switchoverText(result, timeoutMs);
      if (result.kind === "failed" && isUnanswered(result) && !result.filesProblem) {
        throw new Error(problem);
      }
      return problem;
    },
  });
}

export function moveSettings(
  { address, settings }: Placed,
): ReturnType<AutomaticMovesOptions["settings"]> & ReturnType<OwnFitnessOptions["settings"]> {
  const { configuration: { highAvailability, jobmanager: { command } }, masters } = settings();
  const lines = masters.filter(({ host }) => isSameName(host, address.host));
  // With a range of ports, no line has the port that is in use.
  const line = lines.find(({ linePort }) => linePort === address.webuiPort) ?? lines[0];
  return {
    priority: line?.priority ?? 0,
    failbackDelayMs: highAvailability.failbackDelayMs,
    coolDownMs: command?.coolDownMs,
  };
}
