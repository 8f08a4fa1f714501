import { retryOnConnectionLoss } from "zookeeper";
import { TimeLimit } from "../../../base/async/time_limit.ts";
import type { ZooKeeperConfiguration } from "../../../config/configuration.ts";
import { type ClusterListing, findClusters } from "../../../diagnosis/listing/find_clusters.ts";
import { asStateError } from "../../../state/failure.ts";
import { CommandTimeoutError } from "../../errors.ts";
import { clusterId, listingJson, listingTable } from "./listing_text.ts";
import type { CommandContext } from "../../command_context.ts";
import { loadFor, requireZooKeeper } from "../../configuration_files.ts";
import { EXIT_FAILED, EXIT_OK } from "../../exit_code.ts";
import { interruptible } from "../../interruption.ts";
import { printable } from "../../../base/text/printable.ts";
import { styleFor } from "../../../base/text/style.ts";
import { openZooKeeper } from "../../../election/services/command_session.ts";

const DEFAULT_TIMEOUT_MS = 30_000;

/** Lists the clusters under the root in ZooKeeper. */
export async function clusters(context: CommandContext): Promise<number> {
  const timeoutMs = context.options.durationMs("timeout") ?? DEFAULT_TIMEOUT_MS;
  const loaded = await loadFor(context);
  const { zookeeper } = requireZooKeeper(loaded, "there are no clusters in ZooKeeper");
  return await interruptible(context, async (signal) => {
    const listing = await list(zookeeper, { timeoutMs, signal });
    if (context.options.flag("json")) context.print(listingJson(listing, zookeeper));
    else printListing(listing, zookeeper, context);
    return listing.isComplete ? EXIT_OK : EXIT_FAILED;
  });
}

async function list(
  zookeeper: ZooKeeperConfiguration,
  { timeoutMs, signal }: { timeoutMs: number; signal: AbortSignal },
): Promise<ClusterListing> {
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
    return await findClusters(zk, search);
  });
}

function printListing(
  listing: ClusterListing,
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
