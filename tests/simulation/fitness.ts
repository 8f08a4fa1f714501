/** Connects the real rule for who leads to a simulated master, as `BoundMaster` does for a real one. */
import { OPEN_ACL } from "zookeeper";
import type { Logger } from "../../src/base/log/logger.ts";
import { AutomaticMoves } from "../../src/master/automatic_moves.ts";
import { defectsOf, isCommandReady, type Reports } from "../../src/master/defects.ts";
import { Standing } from "../../src/master/standing.ts";
import type { HostCheck } from "../../src/supervisor/health/host_check.ts";
import { layout } from "./cluster.ts";
import { type Master, PORT } from "./master.ts";

const MISSING = { reason: "its program is missing", advice: "" };

/** An old master reports no defects and has no failback, so it never moves leadership. */
export function openFitness(
  master: Master,
  logger: Logger,
): { standing: Standing; moves: AutomaticMoves } {
  const { cluster, name, role, restarts, isOld } = master;
  const settings = () => ({
    priority: cluster.priorities[name] ?? 0,
    failbackDelayMs: isOld ? undefined : cluster.settings.failbackDelayMs,
    coolDownMs: cluster.settings.coolDownMs,
  });
  const standing = new Standing({
    settings,
    defects: () => isOld ? [] : defectsOf(reportsOf(master)),
    command: () => undefined,
    nextStart: () => master.program?.nextStart,
    logger,
  });
  const moves = new AutomaticMoves({
    participant: `${name}:${PORT}`,
    layout,
    acl: OPEN_ACL,
    role,
    standing,
    settings,
    isCommandReady: () => isCommandReady(restarts.state),
    saveFiles: (signal) => master.state?.saveFiles(signal),
    retest: (signal) => Promise.all([master.check?.retest(signal), master.virtualIps?.retest()]),
    async switchOver(to, options) {
      const outcome = options.cause === "failback"
        ? await cluster.failBack(master, to, options)
        : await cluster.switchOverFrom(master, to, options);
      return outcome === "switched" ? undefined : outcome;
    },
    logger,
  });
  return { standing, moves };
}

export async function reviewAfterFailures(
  check: HostCheck,
  moves: AutomaticMoves,
  signal: AbortSignal,
): Promise<void> {
  for await (const status of check.status.changes({ signal })) {
    if (status?.kind === "failing") await moves.review();
  }
}

function reportsOf(master: Master): Reports {
  const { cluster, name, role, restarts, check, virtualIps, state, services } = master;
  return {
    isElected: role.term !== undefined,
    command: { state: restarts.state },
    hostCheck: check?.status.value,
    address: virtualIps?.defect,
    requiredFile: cluster.isUnfit(name) ? MISSING : undefined,
    storage: state?.obstacle,
    lease: services?.leaseProblem,
  };
}
