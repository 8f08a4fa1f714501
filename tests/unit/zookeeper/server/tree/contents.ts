import type { Database } from "../../../../../src/zookeeper/server/tree/database.ts";
import { type Node, pathOf } from "../../../../../src/zookeeper/server/tree/node.ts";
import { restoreSnapshot } from "../../../../../src/zookeeper/server/tree/snapshot_decoder.ts";
import { subtree } from "../../../../../src/zookeeper/server/tree/tree.ts";

/** Returns all data of a database except watches, in a fixed order for comparison. */
export async function contentsOf(database: Database): Promise<object> {
  const { tree, sessions } = await restoreSnapshot(inChunks([...database.snapshot()]));
  const byPath = [...subtree(tree.root)].map((node) => [pathOf(node), fieldsOf(node)] as const);
  const ephemerals = [...database.ephemerals()].map(([id, paths]) => [id, paths.toSorted()]);
  return {
    zxid: database.lastZxid,
    nodes: Object.fromEntries(byPath.toSorted(([one], [other]) => one < other ? -1 : 1)),
    sessions: [...sessions.values()].toSorted((one, other) =>
      Number(one.sessionId - other.sessionId)
    ),
    ephemerals: ephemerals.toSorted(([one], [other]) => Number(one as bigint - (other as bigint))),
    counts: [
      database.nodeCount,
      database.ephemeralCount,
      database.approximateDataSize,
      database.treeBytes,
    ],
    expired: [...database.findExpiredNodes(1n << 60n)].toSorted(),
  };
}

export async function* inChunks(chunks: Iterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  yield* chunks;
}

function fieldsOf(node: Node): object {
  const { parent: _parent, children, acl, ...fields } = node;
  return {
    ...fields,
    data: node.data,
    acl: acl.list,
    children: [...children?.keys() ?? []].toSorted(),
  };
}
