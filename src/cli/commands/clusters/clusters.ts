import { retryOnConnectionLoss } from "#zookeeper";
import { TimeLimit } from "../../../base/async/time_limit.ts";
import type { Configuration, ZooKeeperConfiguration } from "../../../config/configuration.ts";
import { clusterId, findClusters } from "../../../diagnosis/listing/find_clusters.ts";
import { reportServices, type ServiceVerdict } from "../../../diagnosis/listing/service_report.ts";
import { asStateError } from "../../../state/failure.ts";
import { CommandTimeoutError } from "../../errors.ts";
import { listingJson, listingTable, type ServiceListing } from "./listing_text.ts";
import type { CommandContext } from "../../command_context.ts";
import { loadFor, requireZooKeeper } from "../../configuration_files.ts";
import { EXIT_FAILED, EXIT_OK } from "../../../base/exit_codes.ts";
import { interruptible } from "../../interruption.ts";
import { counted } from "../../../base/text/phrases.ts";
import { printable } from "../../../base/text/printable.ts";
import { styleFor } from "../../../base/text/style.ts";
import { openZooKeeper } from "../../../coordination/command_session.ts";

const DEFAULT_TIMEOUT_MS = 30_000;
/** Monitoring systems that run Nagios plugins take 1 for a warning, and 2 for a critical state. */
const CHECK_CODES: Readonly<Record<ServiceVerdict["severity"], number>> = {
  ok: 0,
  warning: 1,
  unknown: 1,
  critical: 2,
};

/** Lists the clusters under the root in ZooKeeper. */
export async function clusters(context: CommandContext): Promise<number> {
  const timeoutMs = context.options.durationMs("timeout") ?? DEFAULT_TIMEOUT_MS;
  const loaded = await loadFor(context);
  const configuration = requireZooKeeper(loaded, "there are no clusters in ZooKeeper");
  const { zookeeper } = configuration;
  return await interruptible(context, async (signal) => {
    const listing = await list(configuration, { timeoutMs, signal });
    if (context.options.flag("json")) context.print(listingJson(listing, zookeeper));
    else printListing(listing, zookeeper, context);
    const code = listing.isComplete ? EXIT_OK : EXIT_FAILED;
    if (!context.options.flag("check")) return code;
    const problems = problemsOf(listing, zookeeper);
    for (const { id, severity, sentence } of context.options.flag("json") ? [] : problems) {
      context.printError(printable(`${id}: ${severity}: ${sentence}`));
    }
    return Math.max(code, ...problems.map(({ severity }) => CHECK_CODES[severity]));
  });
}

/** A cluster that cannot be read, and a configured one that does not exist, must not pass for healthy. */
function problemsOf({ nodes }: ServiceListing, { root, namespace }: ZooKeeperConfiguration) {
  const unreadable = { severity: "unknown", sentence: "Its znodes cannot be read" } as const;
  const verdicts = nodes.flatMap(({ path, kind, report }) => {
    const verdict = kind === "unreadable" ? unreadable : report?.verdict;
    if (verdict === undefined) return [];
    const more = report?.omitted ? ` (and ${counted(report.omitted, "more finding")})` : "";
    return [{ id: clusterId(path, root), ...verdict, sentence: verdict.sentence + more }];
  });
  const missing = { severity: "critical", sentence: "No master has run yet" } as const;
  const isFound = nodes.some(({ path }) => path === namespace);
  return [...verdicts, ...isFound ? [] : [{ id: clusterId(namespace, root), ...missing }]]
    .filter(({ severity }) => severity !== "ok");
}

async function list(
  local: Configuration,
  { timeoutMs, signal }: { timeoutMs: number; signal: AbortSignal },
): Promise<ServiceListing> {
  const { zookeeper } = local;
  using limit = new TimeLimit({
    ms: timeoutMs,
    reason: new CommandTimeoutError(timeoutMs),
    signal,
  });
  await using zk = await openZooKeeper(zookeeper, { timeoutMs, signal });
  const search = { root: zookeeper.root, signal: limit.signal };
  return await asStateError("list the clusters", async () => {
    // Without sync, the server of this session could return old data.
    await retryOnConnectionLoss(() => zk.sync(search.root, search), search);
    const { nodes, isComplete } = await findClusters(zk, search);
    return {
      nodes: await reportServices(zk, nodes, {
        local,
        timeoutMs: timeoutMs / 2,
        signal: limit.signal,
      }),
      isComplete,
    };
  });
}

function printListing(
  listing: ServiceListing,
  zookeeper: ZooKeeperConfiguration,
  context: CommandContext,
): void {
  const { root, namespace } = zookeeper;
  const { nodes, isComplete } = listing;
  if (nodes.length > 0) context.print(listingTable(listing, zookeeper, styleFor(context)));
  else context.printError(`there are no clusters below ${printable(root)}`);
  if (!isComplete) {
    context.printError("masterd: there are too many znodes: the list may be incomplete");
  } else if (!nodes.some(({ path }) => path === namespace)) {
    const own = printable(clusterId(namespace, root));
    context.printError(`the configured cluster ${own} was not found`);
  }
}
