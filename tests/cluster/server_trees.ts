/** `server_trees.ts HOME` fails unless all servers that this installation names have the same nodes. */
import assert from "node:assert/strict";
import { joinPath, orGone, type ZooKeeper } from "../../src/zookeeper/mod.ts";
import { loadConfiguration } from "../../src/config/read_configuration.ts";
import { formatHostPort } from "../../src/config/values/host_port.ts";
import { openZooKeeper } from "../../src/coordination/command_session.ts";
import { until } from "../support/until.ts";

const homeDir = Deno.args[0]!;
const source = { homeDir, confDir: `${homeDir}/conf`, environment: {}, dynamicProperties: [] };
const { zookeeper } = (await loadConfiguration(source)).configuration;
const signal = AbortSignal.timeout(120_000);

/** Heartbeats keep changing the data of ephemeral nodes, so only their creation counts. */
async function treeOf(zk: ZooKeeper, path: string): Promise<string[]> {
  const node = await orGone(zk.getData(path, { signal }));
  if (node === undefined || path === "/zookeeper") return [];
  const { czxid, mzxid, ephemeralOwner } = node.stat;
  const children = await orGone(zk.getChildren(path, { signal }));
  const below = await Promise.all(
    (children?.children ?? []).toSorted().map((child) => treeOf(zk, joinPath(path, child))),
  );
  const content = ephemeralOwner === 0n ? `${mzxid} ${node.data.toBase64()}` : ephemeralOwner;
  return [`${path} ${czxid} ${content}`, ...below.flat()];
}

await using stack = new AsyncDisposableStack();
const sessions: ZooKeeper[] = [];
for (const server of zookeeper.servers) {
  const alone = { ...zookeeper, servers: [server], quorum: formatHostPort(server) };
  sessions.push(stack.use(await openZooKeeper(alone, { signal })));
}
await until(async () => {
  const [first, ...others] = await Promise.all(sessions.map((zk) => treeOf(zk, "/")));
  assert.ok(first!.length > 1);
  for (const other of others) assert.deepEqual(other, first);
  return true;
}, Boolean);
