/**
 * `class_archive.ts FILE` creates a class data sharing archive of Apache ZooKeeper, which shortens
 * the start of each test server by a quarter. Before Java 13 there are no such archives.
 */
import { connect } from "#zookeeper";
import { testTimeout } from "./test_timeout.ts";
import { QUICK_JVM, ZooKeeperServer } from "./zookeeper_server.ts";

const [file] = Deno.args;
if (file === undefined) throw new Error("Usage: class_archive.ts FILE");
await using server = await ZooKeeperServer.start({
  kind: "apache",
  jvmOptions: [
    ...QUICK_JVM,
    "-XX:+IgnoreUnrecognizedVMOptions",
    `-XX:ArchiveClassesAtExit=${file}`,
  ],
});
await using zk = await connect(server.address, { signal: testTimeout() });
const { path } = await zk.create("/a", new Uint8Array(1), { mode: "ephemeralSequential" });
await zk.getData(path, { watch: () => {} });
await zk.delete(path);
// The server must stop gracefully, because the archive is written at its exit.
await server.stop();
