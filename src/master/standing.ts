import type { NodeStatus } from "../api/status.ts";
import { aborted } from "../base/async/abortable.ts";
import type { Logger } from "../base/log/logger.ts";
import type { Configuration } from "../config/configuration.ts";
import { switchoverTimeoutMs } from "../config/sections/leader_command.ts";
import { formatHostPort } from "../config/values/host_port.ts";
import type { ConfiguredMaster } from "../diagnosis/collect/configured_cluster.ts";
import { describePause, isSameName } from "../diagnosis/text.ts";
import { UNFIT } from "../election/latch_order.ts";
import { electionLayout } from "../election/layout.ts";
import type { LeaderAddress } from "../election/leadership.ts";
import type { Maintenance } from "../election/maintenance.ts";
import type { Eligibility } from "../election/queue_place.ts";
import { nodeAcl } from "../election/services/zookeeper_access.ts";
import { Failback, type FailbackOptions } from "../election/switchover/failback.ts";
import type { MasterRole } from "./role.ts";

export interface StandingOptions {
  address: LeaderAddress;
  role: Pick<MasterRole, "state">;
  /** The configuration and conf/masters, as last loaded. */
  settings: () => { configuration: Configuration; masters: readonly ConfiguredMaster[] };
  /** Whether this host could run the command. */
  isFit: () => boolean;
  logger: Logger;
}

/** The priority and the maintenance of this master, and the failback from it to a preferred one. */
export class Standing implements Eligibility {
  readonly #options: StandingOptions;
  #failback: Failback | undefined;
  #maintenance: Maintenance | undefined;

  constructor(options: StandingOptions) {
    this.#options = options;
  }

  get status(): Pick<NodeStatus, "priority" | "maintenance" | "failback"> {
    const [priority, maintenance, failback] = [
      this.#priority,
      this.#maintenance,
      this.#failback?.status,
    ];
    return {
      ...(priority > 0 && { priority }),
      ...(maintenance && { maintenance }),
      ...(failback && { failback }),
    };
  }

  /** Why this master stays out of the election. */
  get problem(): string | undefined {
    return this.#maintenance && `it is in maintenance ${describePause(this.#maintenance)}`;
  }

  readonly rank = (): number => this.#options.isFit() ? this.#priority : UNFIT;

  readonly onMaintenance = (own: Maintenance | undefined): void => {
    if (own?.since !== this.#maintenance?.since) {
      this.#options.logger.info(own ? "in maintenance" : "the maintenance has ended", {
        by: own?.by,
        reason: own?.reason ?? undefined,
      });
    }
    this.#maintenance = own;
  };

  /** Fails back when it is due, until the signal aborts. */
  run(signal: AbortSignal): Promise<void> {
    const { address: { host, webuiPort: port }, role, settings, logger } = this.#options;
    const { highAvailability: { mode }, zookeeper } = settings().configuration;
    if (mode.kind !== "zookeeper") return aborted(signal);
    this.#failback = new Failback({
      layout: electionLayout(zookeeper.namespace),
      acl: nodeAcl(zookeeper),
      participant: formatHostPort({ host, port }),
      leadership: () => role.state.kind === "leading" ? role.state.leadership : undefined,
      settings: () => ({
        priority: this.#priority,
        delayMs: settings().configuration.highAvailability.failbackDelayMs,
      }),
      switchOver: this.#switchOver,
      logger,
    });
    return this.#failback.run(signal);
  }

  /** With a range of ports, no line has the port that is in use. */
  get #priority(): number {
    const { address, settings } = this.#options;
    const lines = settings().masters.filter(({ host }) => isSameName(host, address.host));
    return (lines.find(({ linePort }) => linePort === address.webuiPort) ?? lines[0])?.priority ??
      0;
  }

  readonly #switchOver: FailbackOptions["switchOver"] = async (to, options) => {
    const { address, settings, logger } = this.#options;
    const { configuration } = settings();
    const { planAndSwitchOver } = await import(
      "../election/switchover/operation/planned_switchover.ts"
    );
    const { switchoverText } = await import("../election/switchover/operation/switchover_text.ts");
    const timeoutMs = switchoverTimeoutMs(configuration.jobmanager.command);
    const actor = { by: "failback", from: address.host };
    const request = { ...options, to, timeoutMs, isFailback: true, actor, logger };
    return switchoverText(await planAndSwitchOver(configuration, request), timeoutMs);
  };
}
