import { Registry } from "prom-client";
import { aborted } from "../../base/async/abortable.ts";
import { runTogether } from "../../base/async/run_together.ts";
import type { Finding } from "../../diagnosis/rules/finding.ts";
import type { LeaderInformation } from "../../election/leadership.ts";
import type { MetricsText } from "../../api/metrics.ts";
import type { ConnectionState, SessionObserver } from "../../coordination/services.ts";
import { FailoverTimer } from "../history/failover_timer.ts";
import type { FollowedValues, MasterObserver, ObservedHeartbeat } from "../master_observer.ts";
import { CommandMemory } from "./command_memory.ts";
import { registerEvents } from "./events.ts";
import {
  FAILOVER_GAUGES,
  registerBuildInfo,
  registerFindings,
  registerGauges,
  registerOutdatedServers,
} from "./gauges.ts";
import { registerProcessMetrics } from "./process_gauges.ts";
import { type MeasuredFacts, STATUS_GAUGES } from "./status_gauges.ts";
import type { FailoverStatus } from "../../api/cluster_document.ts";
import type { ServerSnapshot } from "../../diagnosis/snapshot.ts";
import type { FenceEvent } from "../../supervisor/fencing/status.ts";

const FENCE_EVENTS = ["off", "on", "off-failed", "on-failed", "operator", "watchdog"] as const;

/**
 * The metrics of a master for Prometheus. No label contains names or texts of other programs, so
 * the number of time series is limited.
 */
export class MasterMetrics implements SessionObserver, MasterObserver {
  readonly commandMemory: CommandMemory = new CommandMemory();
  readonly registry: Registry = new Registry();
  readonly #events = registerEvents(this.registry);
  readonly #updateStatus = registerGauges(this.registry, STATUS_GAUGES);
  readonly #updateProcess = registerProcessMetrics(this.registry);
  readonly #failoverTimer = new FailoverTimer();
  readonly #updateFindings = registerFindings(this.registry);
  readonly #updateFailover = registerGauges(this.registry, FAILOVER_GAUGES);
  readonly #updateServers = registerOutdatedServers(this.registry);
  readonly #facts: () => MeasuredFacts;

  constructor(facts: () => MeasuredFacts) {
    this.#facts = facts;
    registerBuildInfo(this.registry);
  }

  async read(
    findings: readonly Finding[] = [],
    servers?: readonly ServerSnapshot[],
    failover?: FailoverStatus,
  ): Promise<MetricsText> {
    this.#updateProcess();
    const facts = this.#facts();
    this.#updateStatus(facts);
    this.#events.droppedLogLines.reset();
    this.#events.droppedLogLines.inc(facts.status.droppedLogLines ?? 0);
    // Prometheus sees no increase in the first value of a series.
    for (const event of FENCE_EVENTS) this.#events.fenceEvents.inc({ event }, 0);
    this.#updateFindings(findings);
    this.#updateFailover(failover);
    this.#updateServers(servers);
    const { contentType } = this.registry;
    return { contentType, text: await this.registry.metrics() };
  }

  heartbeatAnswered(latencyMs: number): void {
    this.#events.heartbeatSeconds.observe(latencyMs / 1000);
  }

  heartbeatFailed(): void {
    this.#events.heartbeatFailures.inc();
  }

  connectionLost(): void {
    this.#events.connectionLosses.inc();
  }

  published(): void {
    this.#events.leaderships.inc();
  }

  fenced(event: FenceEvent): void {
    if (event.kind !== "settled") this.#events.fenceEvents.inc({ event: event.kind });
    else if (event.proof !== "off") this.#events.fenceEvents.inc({ event: event.proof });
  }

  commandRestarts(): void {
    this.#events.commandRestarts.inc();
  }

  storageFailed(): void {
    this.#events.storageFailures.inc();
  }

  async follow(
    { leader, connection, heartbeat, command }: FollowedValues,
    signal: AbortSignal,
  ): Promise<void> {
    const onConnection = ({ kind }: ConnectionState) =>
      this.#failoverTimer.connected(kind === "connected" || kind === "none");
    await runTogether([
      (signal) => connection.follow(onConnection, signal),
      (signal) => leader.follow((known) => this.#leaderSeen(known, heartbeat), signal),
      (signal) => command ? this.commandMemory.follow(command, signal) : aborted(signal),
    ], signal);
  }

  #leaderSeen(
    known: LeaderInformation | undefined,
    heartbeat: ObservedHeartbeat | undefined,
  ): void {
    const { leaderChange: before } = this.#failoverTimer;
    this.#failoverTimer.observe(known, heartbeat?.silentSince, heartbeat?.failsafeServedAt);
    const { leaderChange } = this.#failoverTimer;
    if (leaderChange === before || leaderChange?.predecessor === undefined) return;
    const { leaderSessionId, predecessor, gapMs } = leaderChange;
    if (predecessor.leaderSessionId === leaderSessionId) return;
    this.#events.leaderChanges.inc();
    if (gapMs === null) this.#events.unmeasuredFailovers.inc();
    else this.#events.failoverSeconds.observe(gapMs / 1000);
  }
}
