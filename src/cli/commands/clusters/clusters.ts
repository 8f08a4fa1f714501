import { retryOnConnectionLoss, type ZooKeeper } from "zookeeper";
import { AnySignal } from "../../../base/async/any_signal.ts";
import type { ZooKeeperConfiguration } from "../../../config/configuration.ts";
import { type ClusterListing, findClusters } from "../../../diagnosis/listing/find_clusters.ts";
import { asStateError } from "../../../state/failure.ts";
import { clusterId, listingJson, listingTable } from "./listing_text.ts";
import type { CommandContext } from "../../command_context.ts";
import { CommandTimeout } from "../../command_timeout.ts";
import { loadFor, requireZooKeeper } from "../../configuration_files.ts";
import { EXIT_FAILED, EXIT_OK } from "../../exit_code.ts";
import { Interruption } from "../../interruption.ts";
import type { Options } from "../../options.ts";
import { printable } from "../../../base/text/printable.ts";
import { styleFor } from "../../../base/text/style.ts";
import { openZooKeeper } from "../../zookeeper_session.ts";

const MAX_TIMEOUT_SECONDS = 86_400;
const DEFAULT_TIMEOUT_MS = 30_000;

/** Lists the clusters under the root in ZooKeeper. */
export async function clusters(options: Options, context: CommandContext): Promise<number> {
  const maxSeconds = MAX_TIMEOUT_SECONDS;
  const timeoutMs = options.durationMs("timeout", { maxSeconds }) ?? DEFAULT_TIMEOUT_MS;
  const loaded = await loadFor(options, context);
  const { zookeeper } = requireZooKeeper(loaded, "there are no clusters in ZooKeeper");
  using interruption = new Interruption();
  try {
    const listing = await list(zookeeper, { timeoutMs, signal: interruption.signal });
    if (options.flag("json")) context.print(listingJson(listing, zookeeper));
    else printListing(listing, zookeeper, context);
    return listing.isComplete ? EXIT_OK : EXIT_FAILED;
  } catch (error) {
    return interruption.exitCodeFor(error, context);
  }
}

async function list(
  zookeeper: ZooKeeperConfiguration,
  { timeoutMs, signal }: { timeoutMs: number; signal: AbortSignal },
): Promise<ClusterListing> {
  using timeout = new CommandTimeout(timeoutMs);
  using either = new AnySignal([signal, timeout.signal]);
  await using zk = await openZooKeeper(zookeeper, { timeoutMs, signal });
  return await readListing(zk, { root: zookeeper.root, signal: either.signal });
}

async function readListing(
  zk: ZooKeeper,
  { root, signal }: { root: string; signal: AbortSignal },
): Promise<ClusterListing> {
  return await asStateError("list the clusters", async () => {
    // Without sync, the server of this session could return old data.
    await retryOnConnectionLoss(() => zk.sync(root, { signal }), { signal });
    return await findClusters(zk, { root, signal });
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
