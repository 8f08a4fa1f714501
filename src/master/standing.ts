import type { NodeStatus } from "../api/status.ts";
import { runTogether } from "../base/async/run_together.ts";
import type { Logger } from "../base/log/logger.ts";
import type { Configuration } from "../config/configuration.ts";
import { switchoverTimeoutMs } from "../config/sections/leader_command.ts";
import { formatHostPort } from "../config/values/host_port.ts";
import type { ConfiguredMaster } from "../diagnosis/collect/configured_cluster.ts";
import { HOST_CHECK_ADVICE } from "../diagnosis/rules/host_check_rules.ts";
import { describePause, isSameName } from "../diagnosis/text.ts";
import { UNFIT } from "../election/latch_order.ts";
import { electionLayout } from "../election/layout.ts";
import type { LeaderAddress } from "../election/leadership.ts";
import type { Maintenance } from "../election/maintenance.ts";
import { type Eligibility, rankWith } from "../election/queue_place.ts";
import { nodeAcl } from "../coordination/zookeeper_access.ts";
import { Evacuation } from "../election/switchover/evacuation.ts";
import { Failback, type FailbackOptions } from "../election/move_record.ts";
import { HostCheck, type HostCheckSettings } from "../supervisor/health/host_check.ts";
import type { Confinement } from "../supervisor/launch/confinement.ts";
import { masterEnvironment } from "./command_environment.ts";
import type { Obstacle } from "./program_watch.ts";
import type { MasterRole } from "./role.ts";

export interface StandingOptions {
  address: LeaderAddress;
  role: Pick<MasterRole, "state">;
  /** The configuration and conf/masters, as last loaded. */
  settings: () => { configuration: Configuration; masters: readonly ConfiguredMaster[] };
  /** Whether this host could run the command. */
  isFit: () => boolean;
  /** Whether there is a command, and it is not ready. */
  isCommandDown: () => boolean;
  /** That of the command, which also applies to a host check. */
  confinement: Confinement;
  logger: Logger;
}

/** The priority, host check and maintenance of this master, and the switchovers from it to a better one. */
export class Standing implements Eligibility {
  readonly #options: StandingOptions;
  readonly #check: HostCheck;
  #failback: Failback | undefined;
  #maintenance: Maintenance | undefined;

  constructor(options: StandingOptions) {
    this.#options = options;
    const environment = () =>
      masterEnvironment(options.address, options.settings().configuration.confDir);
    this.#check = new HostCheck({
      settings: () => this.#checkSettings,
      environment,
      logger: options.logger,
    });
  }

  get status(): Pick<NodeStatus, "priority" | "maintenance" | "failback" | "hostCheck"> {
    const [priority, maintenance, failback] = [
      this.#priority,
      this.#maintenance,
      this.#failback?.status,
    ];
    const hostCheck = this.#check.status.value;
    return {
      ...(hostCheck && { hostCheck }),
      ...(priority > 0 && { priority }),
      ...(maintenance && { maintenance }),
      ...(failback && { failback }),
    };
  }

  /** Why this master stays out of the election. */
  get problem(): string | undefined {
    return this.#maintenance && `it is in maintenance ${describePause(this.#maintenance)}`;
  }

  /** Why this master goes last. */
  get checkFailure(): Obstacle | undefined {
    const { kind, error } = this.#check.status.value ?? {};
    if (kind !== "failing") return undefined;
    return { reason: `it fails its host check (${error})`, advice: HOST_CHECK_ADVICE };
  }

  readonly rank = (): number =>
    this.#options.isFit() ? rankWith(this.#priority, this.#check.status.value) : UNFIT;

  readonly onMaintenance = (own: Maintenance | undefined): void => {
    if (own?.since !== this.#maintenance?.since) {
      this.#options.logger.info(own ? "in maintenance" : "the maintenance has ended", {
        by: own?.by,
        reason: own?.reason ?? undefined,
      });
    }
    this.#maintenance = own;
  };

  /** Checks the host, and switches over when that is due, until the signal aborts. */
  run(signal: AbortSignal): Promise<void> {
    const { address: { host, webuiPort: port }, role, settings, logger } = this.#options;
    const { highAvailability: { mode }, zookeeper } = settings().configuration;
    if (mode.kind !== "zookeeper") return this.#check.run(signal);
    const leader = {
      layout: electionLayout(zookeeper.namespace),
      leadership: () => role.state.kind === "leading" ? role.state.leadership : undefined,
      logger,
    };
    const evacuation = new Evacuation({
      ...leader,
      check: this.#check,
      isCommandDown: this.#options.isCommandDown,
      switchOver: this.#switchOverBy("host check"),
    });
    this.#failback = new Failback({
      ...leader,
      acl: nodeAcl(zookeeper),
      participant: formatHostPort({ host, port }),
      settings: () => ({
        priority: this.#priority,
        delayMs: settings().configuration.highAvailability.failbackDelayMs,
      }),
      switchOver: this.#switchOverBy("failback"),
    });
    const services = [this.#check, evacuation, this.#failback];
    return runTogether(services.map((service) => (signal) => service.run(signal)), signal);
  }

  get #checkSettings(): HostCheckSettings | undefined {
    const { settings, confinement } = this.#options;
    const { hostCheck } = settings().configuration;
    if (hostCheck?.target.kind !== "command") return hostCheck;
    return { ...hostCheck, target: { ...hostCheck.target, confinement } };
  }

  /** With a range of ports, no line has the port that is in use. */
  get #priority(): number {
    const { address, settings } = this.#options;
    const lines = settings().masters.filter(({ host }) => isSameName(host, address.host));
    return (lines.find(({ linePort }) => linePort === address.webuiPort) ?? lines[0])?.priority ??
      0;
  }

  readonly #switchOverBy = (by: string): FailbackOptions["switchOver"] => async (to, options) => {
    const { address, settings, logger } = this.#options;
    const { configuration } = settings();
    const { planAndSwitchOver } = await import(
      "../switchover/planned_switchover.ts"
    );
    const { switchoverText } = await import("../switchover/switchover_text.ts");
    const timeoutMs = switchoverTimeoutMs(configuration.jobmanager.command);
    const actor = { by, from: address.host };
    const request = { ...options, to, timeoutMs, isAutomatic: true, actor, logger };
    return switchoverText(await planAndSwitchOver(configuration, request), timeoutMs);
  };
}
