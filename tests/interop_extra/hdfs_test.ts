import assert from "node:assert/strict";
import { userInfo } from "node:os";
import { createLogger } from "../../src/base/log/logger.ts";
import { HadoopConfiguration } from "../../src/state/storage/hdfs/hadoop_configuration.ts";
import { DataNodes } from "../../src/state/storage/hdfs/data_nodes.ts";
import { openHdfsStorage } from "../../src/state/storage/hdfs/hdfs_storage.ts";
import { Identity } from "../../src/state/storage/hdfs/identity.ts";
import { findNameNodes } from "../../src/state/storage/hdfs/name_node_addresses.ts";
import { NameNodes } from "../../src/state/storage/hdfs/name_nodes.ts";
import { WebHdfs } from "../../src/state/storage/hdfs/webhdfs.ts";
import type { HdfsOptions, StorageLocation } from "../../src/state/storage/options.ts";
import { LocalCluster } from "../support/daemons/local_cluster.ts";
import { PUBLISHED } from "../support/daemons/masterd_home.ts";
import { until } from "../support/until.ts";
import { failureOf, pieces, whole } from "../support/hdfs_directory.ts";
import { digestOf, pieces as words, textOf } from "../support/contents.ts";
import { checkStorageContract } from "../support/storage_contract.ts";
import { HdfsCluster } from "./hdfs_cluster.ts";

const MEGABYTE = 1_048_576;
const ROOT = { scheme: "hdfs", url: "hdfs:///", path: "/" } as const;

const { signal } = new AbortController();
let cluster: HdfsCluster;

Deno.test.beforeAll(async () => {
  cluster = await HdfsCluster.start();
});

Deno.test.afterAll(async () => {
  await cluster[Symbol.asyncDispose]();
});

/**
 * Defines a test without Deno's resource checks, because the output of the cluster is read across
 * tests.
 */
function fact(name: string, act: (t: Deno.TestContext) => Promise<void>): void {
  Deno.test({ name, fn: act, sanitizeOps: false });
}

function open(options: Partial<HdfsOptions> & { url?: string } = {}) {
  const { url = "hdfs:///flink/recovery", ...hdfs } = options;
  const [scheme] = url.split(":") as [StorageLocation["scheme"]];
  return openHdfsStorage(
    { scheme, url, path: "/flink/recovery" },
    {
      timeoutMs: 30_000,
      logger: createLogger("test", { level: "error" }),
      s3: { pathStyle: false },
      hdfs: { nameNodes: [], confDir: cluster.confDir, user: "masterd", ...hdfs },
    },
  );
}

async function openWebHdfs(): Promise<WebHdfs> {
  const addresses = await findNameNodes(ROOT, { nameNodes: [], confDir: cluster.confDir });
  const logger = createLogger("test", { level: "error" });
  const options = { identity: new Identity({ user: "masterd" }), timeoutMs: 30_000, logger };
  return new WebHdfs(new NameNodes(addresses, options), new DataNodes(options));
}

/** Returns a unique blob name. */
function newName(directory = "state-1"): string {
  return `${directory}/blob.${crypto.randomUUID()}`;
}

fact("the storage keeps the contract", async (t) => {
  await using storage = await open();
  await checkStorageContract(t, storage);
});

fact("every form of the URL leads to the same directory", async () => {
  await using storage = await open();
  const name = newName();
  await storage.write(name, words("same"), { signal });
  const configuration = await HadoopConfiguration.read(cluster.confDir);
  const rpc = configuration.get("dfs.namenode.rpc-address.minidfs-ns.nn1");
  const http = configuration.get("dfs.namenode.http-address.minidfs-ns.nn1");
  const authorities = ["hdfs://minidfs-ns", `hdfs://${rpc}`, `webhdfs://${http}`];
  for (const authority of authorities) {
    await using other = await open({ url: `${authority}/flink/recovery` });
    assert.equal(await textOf(other.read(name, { signal })), "same");
  }
});

fact("100 MiB are written and read back unchanged", async () => {
  await using storage = await open();
  const name = newName();
  await storage.write(name, pieces(100 * MEGABYTE), { signal });
  const read = await digestOf(storage.read(name, { signal }));
  assert.equal(read, await digestOf(pieces(100 * MEGABYTE)));
  await storage.delete(name, { signal });
});

fact("a directory of 2,500 files is listed page by page", async () => {
  await using storage = await open();
  await cluster.order("files /flink/recovery/state-many 2500");
  const infos = await Array.fromAsync(storage.list("state-many", { signal }));
  assert.equal(new Set(infos.map(({ name }) => name)).size, 2500);
});

fact(
  "no write fails and no acknowledged one is lost during name node failovers",
  async () => {
    await using storage = await open();
    const written: string[] = [];
    const stop = new AbortController();
    const writer = async () => {
      while (!stop.signal.aborted) {
        const name = newName();
        await storage.write(name, words(name), { signal });
        written.push(name);
      }
    };
    const writers = Promise.all(Array.from({ length: 4 }, writer));
    for (const index of [1, 0, 1, 0]) {
      const count = written.length;
      await cluster.order(`active ${index}`);
      await until(() => written.length, (length) => length > count + 8, { limitMs: 30_000 });
    }
    stop.abort();
    await writers;
    for (const name of written) assert.equal(await textOf(storage.read(name, { signal })), name);
  },
);

fact("a name node that is gone is skipped", async () => {
  await using storage = await open();
  const name = newName();
  await cluster.order("active 1");
  await cluster.order("stop-name-node 0");
  try {
    await storage.write(name, words("second"), { signal });
    assert.equal(await textOf(storage.read(name, { signal })), "second");
  } finally {
    await cluster.order("start-name-node 0");
  }
});

fact("a file can be read from any offset, as after a broken connection", async () => {
  await using storage = await open();
  const name = newName();
  await storage.write(name, pieces(MEGABYTE), { signal });
  const content = await whole(pieces(MEGABYTE));
  const webHdfs = await openWebHdfs();
  for (const offset of [1, 65_536, MEGABYTE - 1]) {
    const act = { act: "read", signal, failed: [] };
    const { answer } = await webHdfs.open(`/flink/recovery/${name}`, { ...act, offset });
    assert.deepEqual(await whole(answer.body), content.subarray(offset));
  }
});

fact(
  "with one data node dead, blobs can be written and read, and lost ones are reported",
  async () => {
    await using storage = await open();
    const names = Array.from({ length: 12 }, () => newName());
    await Promise.all(names.map((name) => storage.write(name, words(name), { signal })));
    await cluster.order("stop-data-node");
    try {
      const name = newName();
      await storage.write(name, words("alive"), { signal });
      assert.equal(await textOf(storage.read(name, { signal })), "alive");
      const reads = names.map((name) => textOf(storage.read(name, { signal })));
      const results = await Promise.allSettled(reads);
      const lost = reads.filter((_, index) => results[index]!.status === "rejected");
      assert.ok(lost.length > 0 && lost.length < names.length);
      for (const read of lost) await failureOf(read, "failed");
    } finally {
      await cluster.order("start-data-node");
    }
  },
);

fact(
  "a dead data node on this host is avoided while the name node takes it for alive",
  async () => {
    const properties = { "test.separate-hosts": true, "dfs.replication": 2 };
    await using own = await HdfsCluster.start({ properties });
    const [before, after] = [newName(), newName()];
    await using first = await open({ confDir: own.confDir });
    await first.write(before, words("replicated"), { signal });
    await own.order("kill-data-node");

    const [nameNode] = await findNameNodes(ROOT, { nameNodes: [], confDir: own.confDir });
    const query = "op=OPEN&user.name=masterd&excludedatanodes=localhost";
    const url = new URL(`/webhdfs/v1/flink/recovery/${before}?${query}`, nameNode);
    const redirect = await fetch(url, { redirect: "manual" });
    await redirect.body?.cancel();
    assert.match(redirect.headers.get("location")!, /^http:\/\/localhost:/, "its name excludes it");

    // Each storage has to find out for itself.
    await using reader = await open({ confDir: own.confDir });
    assert.equal(await textOf(reader.read(before, { signal })), "replicated");
    await using writer = await open({ confDir: own.confDir });
    await writer.write(after, words("written"), { signal });
    assert.equal(await textOf(writer.read(after, { signal })), "written");

    await own.order("kill-data-node");
    await failureOf(writer.write(newName(), words("lost"), { signal }), "unavailable");
    await failureOf(whole(reader.read(before, { signal })), "unavailable");
  },
);

fact("safe mode is reported as read-only", async () => {
  await using storage = await open();
  const name = newName();
  await storage.write(name, words("before"), { signal });
  await cluster.order("safe-mode ENTER");
  try {
    await failureOf(storage.write(newName(), words("x"), { signal }), "read-only");
    await failureOf(storage.delete(name, { signal }), "read-only");
    assert.equal(await textOf(storage.read(name, { signal })), "before");
  } finally {
    await cluster.order("safe-mode LEAVE");
  }
});

fact("an exhausted quota is reported as full", async () => {
  await using storage = await open();
  await cluster.order("mkdir /flink/recovery/state-small");
  await cluster.order("space-quota /flink/recovery/state-small 1000");
  const name = newName("state-small");
  const { message } = await failureOf(storage.write(name, pieces(5000), { signal }), "full");
  assert.match(message, /DSQuotaExceededException: The DiskSpace quota of \/flink[^\n]*$/);
});

fact("another user is denied, even in the middle of a large upload", async () => {
  await using storage = await open();
  const name = newName();
  await storage.write(name, words("mine"), { signal });
  await using other = await open({ user: "nobody" });
  await failureOf(whole(other.read(name, { signal })), "denied");
  const write = other.write(newName("state-theirs"), pieces(50 * MEGABYTE), { signal });
  const { message } = await failureOf(write, "denied");
  assert.match(message, /AccessControlException: Permission denied: user=nobody[^\n]*$/);
});

fact(
  "an aborted write leaves nothing that removeUnfinished() does not delete",
  async () => {
    const storage = await open();
    const stop = new AbortController();
    const reason = new Error("no longer leader");
    async function* endless() {
      for (let count = 0;; count++) {
        yield* pieces(MEGABYTE);
        if (count === 20) stop.abort(reason);
      }
    }
    const write = storage.write(newName("state-left"), endless(), { signal: stop.signal });
    await assert.rejects(write, reason);
    await storage[Symbol.asyncDispose]();
    await storage.removeUnfinished("state-left", { signal });
    assert.deepEqual(await storage.removeUnfinished("state-left", { signal }), []);
    assert.deepEqual(await Array.fromAsync(storage.list("state-left", { signal })), []);
  },
);

fact("the five keys of Flink's example work as the user who runs masterd", async () => {
  await cluster.order("mkdir /flink/recovery");
  await cluster.order(`chown /flink ${userInfo().username}`);
  await cluster.order(`chown /flink/recovery ${userInfo().username}`);
  await using masters = await LocalCluster.create({ server: { kind: "embedded" } });
  await Deno.writeTextFile(
    masters.path("conf/flink-conf.yaml"),
    `high-availability: zookeeper
high-availability.zookeeper.quorum: ${masters.server.address}
high-availability.zookeeper.path.root: /flink
high-availability.cluster-id: /cluster_one
high-availability.storageDir: hdfs:///flink/recovery
`,
  );
  const start = (line: string) =>
    masters.home.startBy(
      ["env", "-u", "HADOOP_USER_NAME", `HADOOP_CONF_DIR=${cluster.confDir}`],
      ...line.split(" "),
    );
  const master = (index: number) =>
    start(`jobmanager --host localhost --webui-port ${masters.ports[index]}`);
  const leader = master(0);
  await leader.waitForLine(PUBLISHED);
  const standby = master(1);
  await Deno.writeTextFile(masters.path("value"), "kept\n");
  const put = await start("state put entry value").output();
  assert.equal(put.code, 0, put.errors.join("\n"));
  await leader.kill();
  await standby.waitForLine(PUBLISHED);
  assert.deepEqual((await start("state get entry").output()).out, ["kept"]);
});

fact("the error about state of the guest user names the key that opens it", async () => {
  await cluster.order("mkdir /flink/recovery/state-guest");
  for (const path of ["/flink", "/flink/recovery", "/flink/recovery/state-guest"]) {
    await cluster.order(`chown ${path} dr.who`);
  }
  const name = newName("state-guest");
  await using guest = await open({ user: "dr.who" });
  await guest.write(name, words("old"), { signal });
  await using own = await open({ user: undefined });
  for (
    const act of [
      () => textOf(own.read(name, { signal })),
      () => own.write(newName("state-guest"), words("new"), { signal }),
    ]
  ) {
    assert.match((await failureOf(act(), "denied")).message, /masterd.storage.hdfs.user: dr.who/);
  }
});

fact("the error about a user name that HDFS rejects names the key", async () => {
  for (const user of ["ann@corp.example", "11100215"]) {
    await using storage = await open({ user });
    await assert.rejects(
      storage.write(newName("state-rejected"), words("new"), { signal }),
      /masterd\.storage\.hdfs\.user/,
    );
  }
});
