import assert from "node:assert/strict";
import { chooseServer } from "../../../src/zookeeper_daemon/server_choice.ts";

const missing = "/nowhere/zookeeper.jar";
const here = import.meta.filename!;

for (
  const [what, wanted, facts, chosen] of [
    ["one server and no Apache ZooKeeper", "auto", { debianJar: missing }, "embedded"],
    ["Debian's package", "auto", { debianJar: here }, "apache"],
    ["ZOOKEEPER_HOME", "auto", { debianJar: missing, zookeeperHome: "/opt/zookeeper" }, "apache"],
    ["an empty ZOOKEEPER_HOME", "auto", { debianJar: missing, zookeeperHome: "" }, "embedded"],
    ["data of Apache ZooKeeper", "auto", { debianJar: missing, dataKind: "apache" }, "apache"],
    ["data of the embedded server", "auto", { debianJar: here, dataKind: "embedded" }, "embedded"],
    ["several servers", "auto", { debianJar: missing, serverCount: 3 }, "apache"],
    ["the embedded server configured", "embedded", { debianJar: here }, "embedded"],
    ["Apache ZooKeeper configured", "apache", { debianJar: missing }, "apache"],
  ] as const
) {
  Deno.test(`chooseServer() with ${what} chooses ${chosen}`, async () => {
    const all = { serverCount: 1, zookeeperHome: undefined, ...facts };
    assert.equal(await chooseServer(wanted, all), chosen);
  });
}
