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

export interface OperationOptions {
  action: ProgramAction;
  reason: string | undefined;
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
  { action, reason, isForced, skipsValidation, actor, timeoutMs, logger, signal }: OperationOptions,
): Promise<ProgramResult> {
  const { zookeeper, jobmanager: { command }, rest: { bindPort } } = configuration;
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
    detail: reason,
    actor,
    logger,
    signal,
  });
  await markOperation(zk, { zookeeper, logger, signal });
  const electionMs = 2 * (zookeeper.sessionTimeoutMs + zookeeper.tickTimeMs);
  return await controlProgram(zk, action, {
    layout: electionLayout(zookeeper.namespace),
    acl: nodeAcl(zookeeper),
    stop: {
      since: new Date().toISOString(),
      by: `${actor.by}@${actor.from}`,
      reason: reason?.slice(0, MAX_REASON) || null,
    },
    configured,
    hasCommand: command !== undefined,
    mayLeaveRemains: command?.standby === "hot" || command?.afterStop !== undefined,
    isForced,
    skipsValidation,
    timeoutMs: timeoutMs ??
      switchoverTimeoutMs(command) + electionMs + 2 * (command?.validate?.timeoutMs ?? 0),
    electionMs,
    signal,
  });
}
