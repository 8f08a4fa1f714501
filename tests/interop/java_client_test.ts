import assert from "node:assert/strict";
import { fullTest } from "../support/full_run.ts";
import { debianJar } from "../support/zookeeper_installation.ts";
import type { ZooKeeperKind } from "../support/zookeeper_kind.ts";
import { ZooKeeperServer } from "../support/zookeeper_server.ts";
import { curatorClassPath, startJava } from "./java_program.ts";
import { outputLines, serveRequests } from "../support/program_requests.ts";

const CLIENT_LINES = 60;
const CURATOR_LINES = 35;

/** Returns the output of a program for a server, without IDs and times. */
async function transcript(
  name: string,
  classPath: readonly string[],
  kind: ZooKeeperKind,
): Promise<string[]> {
  await using server = await ZooKeeperServer.start({
    kind,
    maxSessionTimeoutMs: 60_000,
    settings: { extendedTypesEnabled: "true" },
  });
  await using java = startJava(name, { classPath, args: [server.address] });
  await serveRequests(java, server, "> done");
  return outputLines(java).filter((line) => line.startsWith("> "));
}

async function assertSame(name: string, classPath: string[], leastLines: number): Promise<void> {
  const [expected, seen] = await Promise.all([
    transcript(name, classPath, "apache"),
    transcript(name, classPath, "embedded"),
  ]);
  assert.ok(expected.length >= leastLines, expected.join("\n"));
  assert.deepEqual(seen, expected);
}

Deno.test("the Java client gets the same results from the embedded server as from Apache ZooKeeper", async () => {
  const classPath = [
    debianJar("zookeeper", "libzookeeper-java"),
    debianJar("slf4j-nop", "libslf4j-java"),
  ];
  await assertSame("ClientExercises", classPath, CLIENT_LINES);
});

fullTest(
  "Curator's recipes get the same results from the embedded server as from Apache ZooKeeper",
  async () => {
    await assertSame("CuratorExercises", curatorClassPath(), CURATOR_LINES);
  },
);
