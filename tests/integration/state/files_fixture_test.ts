import assert from "node:assert/strict";
import { createLogger } from "../../../src/base/log/logger.ts";
import { Handover } from "../../../src/state/files/handover.ts";
import { LocalPath, localPathId } from "../../../src/state/files/local_path.ts";
import { connect } from "../../../src/zookeeper/mod.ts";
import { EmbeddedServer } from "../../support/embedded_server.ts";
import { testTimeout } from "../../support/test_timeout.ts";
import { MasterdHome } from "../daemon/masterd_home.ts";

const RECORD =
  '{"base":"1a","writer":"2b","stateId":"3c","origin":"4d","mountPoint":"/srv","atStop":"5e","backlog":"unsaved"}';
const UNSAVED = '{"master":"a:8081","problem":"The storage is full","base":"1a","writer":"2b"}';

Deno.test("a stored record of a path is read completely", async () => {
  const path = "/srv/data";
  await using home = await MasterdHome.create({ [`path-${localPathId(path)}.json`]: RECORD });
  const logger = createLogger("files");
  const local = new LocalPath({ name: path, path, backupDir: home.homeDir }, { logger });
  assert.deepEqual(local.record, JSON.parse(RECORD));
});

Deno.test("a stored mark of unsaved files is read completely", async () => {
  const signal = testTimeout();
  await using server = await EmbeddedServer.start();
  await using zk = await connect(server.address, { signal });
  const path = "/test/masterd/unsaved-files";
  await zk.createPath(path, { signal });
  await zk.setData(path, new TextEncoder().encode(UNSAVED), { signal });
  const fence = { path: "/test", epoch: 1n, lost: signal };
  const handover = new Handover({ zk, namespace: "/test", fence, acl: [] });
  assert.deepEqual(await handover.unsaved({ signal }), JSON.parse(UNSAVED));
});
