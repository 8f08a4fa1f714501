import { type Actor, recordAction } from "../../api/access/audit_records.ts";
import type { Logger } from "../../base/log/logger.ts";
import type { Configuration } from "../../config/configuration.ts";
import { switchoverTimeoutMs } from "../../config/sections/leader_command.ts";
import { electedMasters } from "../../diagnosis/collect/configured_cluster.ts";
import { parsePlace } from "../../diagnosis/collect/master_snapshot.ts";
import { nameOf } from "../../diagnosis/snapshot.ts";
import { isSameName } from "../../diagnosis/text.ts";
import { electionLayout } from "../../election/layout.ts";
import { controlProgram, type ProgramResult } from "../../election/program/control.ts";
import type { ProgramAction } from "../../election/program/records.ts";
import { openZooKeeper } from "../../coordination/command_session.ts";
import { markOperation } from "../../coordination/planned_operation.ts";
import { nodeAcl } from "../../coordination/zookeeper_access.ts";
import { followUnits } from "../../switchover/target_check.ts";

export interface OperationOptions {
  action: ProgramAction;
  reason: string | undefined;
  /** For a stop: the first unit to stop, as the operator has written it. */
  unit?: string;
  isForced: boolean;
  skipsValidation?: boolean;
  actor: Actor;
  timeoutMs?: number;
  logger?: Logger;
  signal: AbortSignal;
}

const MAX_REASON = 300;

/**
 * Executes `masterd program ACTION` with a session of its own, and leaves an audit record.
 * @throws {StateError} `unavailable`: ZooKeeper is unreachable, and nothing was changed
 */
export async function operateProgram(
  configuration: Configuration,
  options: OperationOptions,
): Promise<ProgramResult> {
  const { action, reason, isForced, skipsValidation, actor, timeoutMs, logger, signal } = options;
  const { zookeeper, jobmanager: { command }, rest: { bindPort } } = configuration;
  const { units } = command ?? {};
  const unit = options.unit === undefined
    ? undefined
    : units?.find((name) => [options.unit, `${options.unit}.service`].includes(name));
  if (options.unit !== undefined && unit === undefined) {
    const fact = units ? `which lists ${units.join(" ")}` : "which is not set";
    return {
      outcome: "refused",
      message: `${JSON.stringify(options.unit)} is not in masterd.jobmanager.units, ${fact}`,
    };
  }
  const masters = action === "stop" ? await electedMasters(configuration) : [];
  const configured = masters.map(({ host, ports }) => ({
    name: nameOf({ host, port: ports[0] }),
    matches(participant: string) {
      const place = parsePlace(participant);
      const hasPort = bindPort !== undefined || ports.length === 0 || ports.includes(place.port!);
      return hasPort && isSameName(place.host, host);
    },
  }));
  await using zk = await openZooKeeper(zookeeper, { signal });
  await recordAction(zk, `program ${action}`, {
    zookeeper,
    createsCluster: action === "stop" && isForced,
    detail:
      [action === "start" && isForced && "--force", unit, reason].filter(Boolean).join(": ") ||
      undefined,
    actor,
    logger,
    signal,
  });
  await markOperation(zk, { zookeeper, logger, signal });
  const electionMs = 2 * (zookeeper.sessionTimeoutMs + zookeeper.tickTimeMs);
  await using clock = units && timeoutMs === undefined ? followUnits(zk, configuration) : undefined;
  return await controlProgram(zk, action, {
    layout: electionLayout(zookeeper.namespace),
    acl: nodeAcl(zookeeper),
    stop: {
      since: new Date().toISOString(),
      by: `${actor.by}@${actor.from}`,
      reason: reason?.slice(0, MAX_REASON) || null,
      unit,
    },
    configured,
    hasCommand: command !== undefined,
    mayLeaveRemains: command?.standby === "hot" || command?.cleanup !== undefined,
    isForced,
    skipsValidation,
    timeoutMs: timeoutMs ??
      switchoverTimeoutMs(command) + electionMs + 2 * (command?.validate?.timeoutMs ?? 0),
    now: clock?.now,
    electionMs,
    signal,
  });
}
