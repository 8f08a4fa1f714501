import { TestDirectory } from "../../support/test_directory.ts";
import { EmbeddedServer } from "../../support/embedded_server.ts";
import { until } from "../../support/until.ts";
import { bytes, open } from "../../support/zookeeper_clients.ts";

Deno.test("a server takes a snapshot even if each run is too short for one", async () => {
  await using directory = await TestDirectory.create();
  const options = { directory: directory.path(), settings: { snapshotTransactions: 20 } };
  // Each run logs six transactions; a snapshot is due after 10 to 20.
  for (let life = 0; life < 4; life++) {
    await using server = await EmbeddedServer.start(options);
    await using zk = await open(server.address);
    for (let node = 0; node < 4; node++) await zk.create(`/${life}-${node}`, bytes(""));
  }
  await using _ = await EmbeddedServer.start(options);
  const names = () => Array.fromAsync(Deno.readDir(directory.path("data")), ({ name }) => name);
  await until(names, (found) => found.some((name) => name.endsWith(".snapshot")));
});
