/** `migrate-zookeeper` for the servers of a Flink, whose jobs must keep running. */
import { KEYS } from "../../config/keys.ts";
import { flinkNotifyPath } from "../../election/layout.ts";
import { diagnoseFlink } from "../../flink/diagnosis.ts";
import { masterdForFlink, restartServer } from "../../flink/host_control.ts";
import { isActive } from "../../flink/rest_api.ts";
import { FlinkCollector } from "../../flink/snapshot.ts";
import { askHost } from "../../hosts/servers/host_steps.ts";
import { openServerOperation } from "../../hosts/servers/planned_restart.ts";
import { RECONNECT_MS } from "../../hosts/units/local_control.ts";
import { requireRights } from "../../hosts/units/rights.ts";
import type { CommandContext } from "../command_context.ts";
import { migrateZooKeeper } from "../commands/migrate_zookeeper/migrate_zookeeper.ts";

const TOLERATE = KEYS.tolerateSuspendedConnections.name;

export function migrateFlinkZooKeeper(context: CommandContext): Promise<number> {
  const flink = context.flink!;
  return migrateZooKeeper(context, async (daemons, { configuration, stack, ...operation }) => {
    await requireRights({ ...operation, verb: "restart", daemons });
    const cluster = stack.use(new FlinkCollector(flink, operation));
    const path = flinkNotifyPath(configuration.zookeeper.namespace);
    stack.use(await openServerOperation(configuration, { path, signal: operation.signal }));
    return {
      ask: (server, args) => askHost(server, args, { ...operation, commandOf: masterdForFlink }),
      restart: (server) => restartServer(server, operation),
      risk: () => riskForJobs(cluster),
      settle: () =>
        cluster.until(
          (now) =>
            now.election.kind === "seen" &&
            (now.candidates === 0 || diagnoseFlink(now).obstacles.length === 0),
          { timeoutMs: RECONNECT_MS },
        ),
    };
  });
}

/** By default, a JobManager gives up its jobs with its connection. With a lease, masterd turns that off. */
async function riskForJobs(cluster: FlinkCollector): Promise<string | undefined> {
  if (cluster.flink.values.get(TOLERATE)?.toLowerCase() === "true") return undefined;
  const { election, candidates, jobs, jobManagers } = await cluster.collect();
  const isIdle = election.kind === "seen" && candidates === 0 || jobs?.some(isActive) === false;
  if (isIdle || jobManagers.find(({ isPublished }) => isPublished)?.supervisor?.leaseMs) {
    return undefined;
  }
  return `Flink would restart its jobs, because the leader has no lease, and ${TOLERATE} is not true`;
}
