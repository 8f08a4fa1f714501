/** Collects snapshots for a user without ZooKeeper's key. A master reports what that user cannot read. */
import { resolveHost } from "#zookeeper";
import { WebClient } from "../../api/client/web_client.ts";
import { abandonAfter, aborted } from "../../base/async/abortable.ts";
import { delay } from "../../base/async/delay.ts";
import { runTogether } from "../../base/async/run_together.ts";
import { fields } from "../../base/json_document.ts";
import { fillInReferences, referencesIn } from "../../base/text/private_text.ts";
import type { Configuration } from "../../config/configuration.ts";
import type { HostPort } from "../../config/values/host_port.ts";
import type { SnapshotSource } from "../cluster_status.ts";
import type { ClusterSnapshot } from "../snapshot.ts";
import { requireAccess } from "./cluster_collector.ts";
import { loadConfiguredCluster } from "./configured_cluster.ts";
import { failoversOf } from "./failovers.ts";
import { HiddenOutput } from "./hidden_output.ts";
import { type CollectOptions, NodeSurvey } from "./node_survey.ts";
import { parseReport, type ZooKeeperReport } from "./zookeeper_report.ts";

interface AskOptions {
  web: WebClient;
  clusterId: string;
  signal: AbortSignal;
}

/** A master first waits for silent hosts itself. */
const LIMIT_MS = 5000;
const MAX_ANSWER_BYTES = 4 * 1024 * 1024;
const RETRY_MS = 250;

const NO_REPORT: ZooKeeperReport = {
  election: { kind: "unreachable", cause: "this user lacks its key, and no master reports on it" },
};

/** Throws `keyError` where only ZooKeeper could tell, so that a healthy cluster is not reported as down. */
export async function openKeylessCollector(
  configuration: Configuration,
  keyError: Error,
): Promise<SnapshotSource> {
  const web = await WebClient.withToken(configuration);
  const expected = await loadConfiguredCluster(configuration);
  const masters = expected.masters.flatMap(({ host, ports }) =>
    ports.map((port) => ({ host, port }))
  );
  if (masters.every((master) => web.isHidden(master))) throw keyError;
  const survey = new NodeSurvey(configuration, web);
  const hidden = new HiddenOutput(configuration);
  const collect = async (options: CollectOptions): Promise<ClusterSnapshot> => {
    const ask = (web: WebClient) =>
      askMasters(masters, { ...options, web, clusterId: expected.clusterId });
    let report = await ask(web);
    if (configuration.tokenFile !== undefined && referencesIn(report).size > 0) {
      report = fillInReferences(report, await ask(await WebClient.withAnyToken(configuration)));
    }
    const { election, servers } = report ?? NO_REPORT;
    const seen = await survey.collect(election, expected, { ...options, known: { servers } });
    requireAccess(seen.masters);
    const revealed = await hidden.revealWithToken(seen, options.signal);
    return { ...revealed, failovers: failoversOf(election) };
  };
  return { collect };
}

/** The first report of a master that is connected to ZooKeeper, or else that of any master. */
async function askMasters(
  masters: readonly HostPort[],
  options: AskOptions,
): Promise<ZooKeeperReport | undefined> {
  let best: ZooKeeperReport | undefined;
  let pending = masters.length;
  const isFinal = (): boolean => best?.election.kind === "seen";
  await runTogether(
    masters.map((master) => async (signal) => {
      const limit = { act: "Asking for the election", timeoutMs: LIMIT_MS, signal };
      // The survey reports why a master does not answer.
      const report = await abandonAfter((signal) => ask(master, { ...options, signal }), limit)
        .catch(() => undefined);
      if (!isFinal()) best = report ?? best;
      if (--pending > 0 && !isFinal()) await aborted(signal);
    }),
    options.signal,
  );
  options.signal.throwIfAborted();
  return best;
}

async function ask(
  master: HostPort,
  { web, clusterId, signal }: AskOptions,
): Promise<ZooKeeperReport | undefined> {
  const addresses = web.isDirect(master) ? await resolveHost(master.host) : [undefined];
  const limits = { maxBytes: MAX_ANSWER_BYTES, signal };
  while (true) {
    const { body } = await Promise.any(
      addresses.map((address) =>
        web.get({ ...master, address }, "/api/v1/cluster?zookeeper", limits)
      ),
    );
    const { zookeeper } = fields(body);
    if (zookeeper !== null) return parseReport(zookeeper, clusterId);
    await delay(RETRY_MS, { signal });
  }
}
