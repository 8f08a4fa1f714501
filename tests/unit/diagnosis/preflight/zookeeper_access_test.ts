import assert from "node:assert/strict";
import { checkKeyUse } from "../../../../src/diagnosis/preflight/zookeeper_access.ts";
import { installationOf } from "./installation.ts";

Deno.test("checkKeyUse() names the file that has lost its setting, unless the servers are others", async () => {
  const keys = async (conf: string, text: string): Promise<unknown[]> => {
    const { loaded, zooCfg } = await installationOf({ conf, zooCfg: text });
    return checkKeyUse(loaded, zooCfg!).map(({ key }) => key);
  };
  const client = "masterd.zookeeper.secure: true";
  const server = "secureClientPort=2181\nserver.1=zk1:2888:3888\n";
  assert.deepEqual(await keys(client, `${server}masterd.secure=true`), []);
  assert.deepEqual(await keys(client, server), ["masterd.secure"]);
  assert.deepEqual(await keys("", `${server}masterd.secure=true`), ["masterd.zookeeper.secure"]);
  assert.deepEqual(await keys(client, "clientPort=2181"), []);
  assert.deepEqual(await keys(client, "server.0=localhost:2888:3888"), []);
});
