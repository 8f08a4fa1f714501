import { LatestValue } from "../../base/async/latest_value.ts";
import { reloadConfiguredCluster } from "../../diagnosis/collect/configured_cluster.ts";
import type { NodeSurvey } from "../../diagnosis/collect/node_survey.ts";
import { requestStatus } from "../../diagnosis/collect/master_status.ts";
import type { Configuration } from "../../config/configuration.ts";
import type { Pause } from "../../election/pause.ts";
import type { ClusterCalls } from "../../api/cluster_routes.ts";
import { EventHub } from "../../api/events_hub.ts";
import type { Role } from "../../api/status.ts";
import type { StateStatus } from "../../state/status.ts";
import type { Logger } from "../../base/log/logger.ts";
import { AuditLog } from "../access/audit_log.ts";
import type { HistoryWriterOptions } from "../history/history_writer.ts";
import { JournalWriter } from "../journal/journal_writer.ts";
import { Journal } from "../journal/journal.ts";
import { type MasterObserver, observeTogether } from "../master_observer.ts";
import { ClusterFeed, type ClusterFeedOptions } from "./cluster_feed.ts";
import { Viewers } from "./viewers.ts";
import type { AppliedConfiguration } from "../../reload/live_configuration.ts";
import { masterName } from "../../diagnosis/snapshot.ts";
import { FenceAudit } from "../access/fence_audit.ts";
import { giveWay } from "../../net/http/server/give_way.ts";

export interface ClusterWatchOptions
  extends
    Pick<ClusterFeedOptions, "own" | "web" | "acceptsSwitchovers">,
    Pick<HistoryWriterOptions, "onDowntime"> {
  configuration: Configuration;
  applied: LatestValue<AppliedConfiguration>;
  role: () => Role;
  logger: Logger;
}

/** Observes the cluster, keeps the journal, and answers requests about both. */
export interface ClusterWatch extends AsyncDisposable {
  readonly observer: MasterObserver;
  readonly calls: ClusterCalls;
  readonly audit: AuditLog;
  readonly findings: ClusterFeed["findings"];
  readonly servers: ClusterFeed["servers"];
  readonly failover: ClusterFeed["failover"];
  readonly snapshot: ClusterFeed["snapshot"];
  /** Makes the readers of events connect again. */
  readonly endStreams: () => void;
  /** The health of the stored state has changed. */
  stateChanged(state: StateStatus): void;
}

/** Loads the code for ZooKeeper only if it is used. */
export async function openClusterWatch(options: ClusterWatchOptions): Promise<ClusterWatch> {
  const { own, web, acceptsSwitchovers, role, logger } = options;
  const journal = new Journal();
  const audit = new AuditLog(journal, logger);
  const pause = new LatestValue<Pause | undefined>(undefined);
  const hub: EventHub = new EventHub({ journal, onOpen: () => feed.streamOpened() });
  const viewers = new Viewers({ streams: () => hub.size });
  const election = await watchElection(options, { pause, viewers, audit });
  const candidates = election?.watch.candidates;
  const feed: ClusterFeed = new ClusterFeed({
    own,
    web,
    collect: surveyor(options),
    acceptsSwitchovers,
    candidates,
    pause,
    hub,
    viewers,
    logger,
  });
  journal.onEntry(() => feed.changed());
  const hasUnits = options.configuration.jobmanager.command?.units !== undefined;
  const journalWriter = new JournalWriter({ journal, role, pause, hasUnits });
  const fenceAudit = new FenceAudit(audit, () => masterName(own().status.node));
  const others = election === undefined ? [] : [election.watch, election.recorder];
  return {
    observer: observeTogether([journalWriter, fenceAudit, ...others, feed], logger),
    calls: {
      document: () => feed.document(),
      zookeeper: async () =>
        (await import("../../diagnosis/collect/zookeeper_report.ts")).encodeReport(feed.snapshot()),
      events: hub,
    },
    audit,
    findings: () => feed.findings(),
    servers: () => feed.servers(),
    failover: () => feed.failover(),
    snapshot: () => feed.snapshot(),
    endStreams: () => hub.endStreams(),
    stateChanged: (state) => journalWriter.stateChanged(state),
    async [Symbol.asyncDispose]() {
      audit[Symbol.dispose]();
      // An open stream would prevent the server from closing, even before the master runs.
      hub[Symbol.dispose]();
      await election?.recorder[Symbol.asyncDispose]();
    },
  };
}

/** Reads conf/masters and conf/workers each time, as `masterd status` does, so that all views agree before a reload. */
function surveyor(
  { configuration, applied, web }: ClusterWatchOptions,
): ClusterFeedOptions["collect"] {
  let survey: NodeSurvey | undefined;
  return async (election, options) => {
    if (survey === undefined) await giveWay(options.signal);
    const { NodeSurvey } = await import("../../diagnosis/collect/node_survey.ts");
    survey ??= new NodeSurvey(configuration, web);
    const { masters, workerHosts } = applied.value;
    const expected = await reloadConfiguredCluster(configuration, applied.value)
      .catch(() => ({ clusterId: configuration.highAvailability.clusterId, masters, workerHosts }));
    return await survey.collect(election, expected, options);
  };
}

async function watchElection(
  { configuration, own, web, onDowntime, logger }: ClusterWatchOptions,
  { pause, viewers: { wanted }, audit }: {
    pause: LatestValue<Pause | undefined>;
    viewers: Viewers;
    audit: AuditLog;
  },
) {
  const { highAvailability: { mode }, zookeeper } = configuration;
  if (mode.kind !== "zookeeper") return undefined;
  const { electionLayout } = await import("../../election/layout.ts");
  const { nodeAcl } = await import("../../coordination/zookeeper_access.ts");
  const { ElectionWatch } = await import("./election_watch.ts");
  const { HistoryWriter } = await import("../history/history_writer.ts");
  const layout = electionLayout(zookeeper.namespace);
  return {
    watch: new ElectionWatch({ layout, pause, wanted, audit, logger }),
    recorder: new HistoryWriter({
      path: layout.history,
      lastServicePath: layout.lastService,
      acl: nodeAcl(zookeeper),
      node: () => own().status.node,
      ask: (leader, { signal }) => requestStatus(leader, { web, signal }),
      onDowntime,
      logger,
    }),
  };
}
