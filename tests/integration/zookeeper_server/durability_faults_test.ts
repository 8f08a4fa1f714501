import assert from "node:assert/strict";
import { StorageFailedError } from "../../../src/zookeeper/server/storage/errors.ts";
import { OpCode } from "../../../src/zookeeper/wire/constants.ts";
import { operations } from "../../../src/zookeeper/wire/operations.ts";
import type { Stat } from "../../../src/zookeeper/wire/records.ts";
import { Connection } from "./durability/connection.ts";
import { EmbeddedServer } from "../../support/embedded_server.ts";
import { RawZooKeeper, request } from "../../support/raw_zookeeper.ts";
import { freePort } from "../../support/ports.ts";
import { MasterdHome } from "../../support/daemons/masterd_home.ts";
import { canTrace, traced } from "../../support/injected_fault.ts";

const OPEN = [{ permissions: 31, id: { scheme: "world", id: "anyone" } }];

async function installation() {
  const port = freePort();
  const home = await MasterdHome.create({
    "conf/flink-conf.yaml": "",
    "conf/zoo.cfg": [
      "dataDir=data",
      `clientPort=${port}`,
      "clientPortAddress=127.0.0.1",
      "minSessionTimeout=60000",
      "maxSessionTimeout=60000",
      "",
    ].join("\n"),
  });
  const start = async (words: readonly string[] = []) => {
    const process = home.startBy(["env", ...words], "zookeeper");
    await process.waitForLine("zookeeper - serving");
    return process;
  };
  const log = `${home.homeDir}/data/masterd-zookeeper/0000000000000001.log`;
  return { home, port, start, log };
}

/** Creates an ephemeral node whose version counts the writes. */
async function createNode(connection: Connection): Promise<void> {
  const body = { path: "/mine", data: null, acl: OPEN, flags: 1 };
  assert.equal((await connection.ask("create", body))?.error, 0);
}

/**
 * Sends writes until the server dies or the given number is reached, and returns how many were
 * acknowledged.
 */
async function write(connection: Connection, limit = Infinity): Promise<number> {
  const body = { path: "/mine", data: new Uint8Array(100).fill(1), version: -1 };
  let count = 0;
  while (count < limit && (await connection.ask("setData", body))?.error === 0) count++;
  return count;
}

async function versionFound(port: number, session: Connection["session"]): Promise<number> {
  await using connection = await Connection.open(port, session);
  assert.equal(connection.session.sessionId, session.sessionId, "the session is there");
  const answer = await connection.ask("exists", { path: "/mine", watch: false });
  assert.equal(answer?.error, 0);
  return (answer.body as { stat: Stat }).stat.version;
}

/** A client that requests more data than the socket buffers hold, and never reads. */
async function clientThatNeverReads(port: number): Promise<Disposable> {
  const { client } = await RawZooKeeper.open(port);
  const create = { path: "/large", data: new Uint8Array(900_000), acl: OPEN, flags: 1 };
  await client.send(
    request(1, OpCode.create, (writer) => operations.create.request.write(writer, create)),
  );
  assert.equal((await client.reply())?.error, 0);
  const get = { path: "/large", watch: false };
  for (let xid = 2; xid < 20; xid++) {
    await client.send(
      request(xid, OpCode.getData, (writer) => operations.getData.request.write(writer, get)),
    );
  }
  return client;
}

Deno.test({
  name:
    "a server with a full disk exits with 74, and keeps all acknowledged data (requires strace)",
  ignore: !canTrace,
  async fn() {
    const { home, port, start, log } = await installation();
    await using _ = home;
    await (await start()).stop();
    const words = traced({ call: "write", effect: "error=ENOSPC:when=30+", path: log });
    const full = await start(words);
    await using connection = await Connection.open(port);
    await createNode(connection);
    using _deaf = await clientThatNeverReads(port);
    const acknowledged = await write(connection);
    assert.ok(acknowledged > 5);
    assert.equal((await full.ends()).code, 74);
    const said = full.text.split("\n").filter((line) =>
      line.includes("no space left on the device (ENOSPC)")
    );
    assert.equal(said.length, 1, full.text);
    await start();
    // Writes that were not acknowledged are not on disk.
    assert.equal(await versionFound(port, connection.session), acknowledged);
  },
});

Deno.test("a server whose disk fails during shutdown exits with an error", async () => {
  const server = await EmbeddedServer.start();
  const { truncate } = Deno.FsFile.prototype;
  // The last system call on a log.
  Deno.FsFile.prototype.truncate = () =>
    Promise.reject(new Error("input/output error of the device (EIO)"));
  try {
    await assert.rejects(server.stop(), StorageFailedError);
  } finally {
    Deno.FsFile.prototype.truncate = truncate;
  }
});

Deno.test("a server killed during a write truncates the partial write and keeps all acknowledged data", async () => {
  const { home, port, start, log } = await installation();
  await using _ = home;
  const first = await start();
  await using connection = await Connection.open(port);
  await createNode(connection);
  const acknowledged = await write(connection, 20);
  await first.kill();
  const content = await Deno.readFile(log);
  const end = content.findLastIndex((byte) => byte !== 0);
  // After the last batch, which may itself end in zeros.
  content.fill(1, end + 64, end + 100);
  await Deno.writeFile(log, content);
  const second = await start();
  assert.match(second.text, /removed an incomplete write from the end of the log/);
  assert.equal(await versionFound(port, connection.session), acknowledged);
});
