import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { EmbeddedServer } from "../support/embedded_server.ts";
import { ZooKeeperServer } from "../support/zookeeper_server.ts";
import type { ServerPair } from "./comparison.ts";
import { SUPER_DIGEST } from "./identities.ts";
import type { TestedServer } from "./server_under_test.ts";
import { DEBIAN_HOME } from "../support/zookeeper_installation.ts";

const TICK_MS = 200;
const MAX_TIMEOUT_MS = 60_000;
// Each server deletes expired nodes at its own times.
const NEVER_MS = 2 ** 31 - 1;
// Several snapshots per program, so that restarts load one.
const SNAPSHOT_TRANSACTIONS = 200;

/** Apache ZooKeeper and the embedded server, both without automatic deletion of nodes. */
export const servers: ServerPair = { reference: startApache, tested: startEmbedded };

async function startApache(): Promise<TestedServer> {
  return await ZooKeeperServer.start({
    kind: "apache",
    // The embedded server has the behavior of 3.8.0, not that of the shipped version.
    home: Deno.env.get("ZOOKEEPER_HOME") ?? DEBIAN_HOME,
    tickTimeMs: TICK_MS,
    maxSessionTimeoutMs: MAX_TIMEOUT_MS,
    settings: {
      extendedTypesEnabled: "true",
      "DigestAuthenticationProvider.superDigest": SUPER_DIGEST,
    },
    jvmOptions: [
      "-Xmx256m",
      "-XX:+UseSerialGC",
      "-Xshare:auto",
      `-Dznode.container.checkIntervalMs=${NEVER_MS}`,
    ],
  });
}

async function startEmbedded(): Promise<TestedServer> {
  const directory = await mkdtemp(join(tmpdir(), "masterd-differential-"));
  return new RestartableServer(directory, await startIn(directory));
}

function startIn(directory: string): Promise<EmbeddedServer> {
  return EmbeddedServer.start({
    directory: directory,
    settings: {
      tickTimeMs: TICK_MS,
      maxSessionTimeoutMs: MAX_TIMEOUT_MS,
      areTtlNodesAllowed: true,
      superDigest: SUPER_DIGEST,
      containerCheckIntervalMs: NEVER_MS,
      snapshotTransactions: SNAPSHOT_TRANSACTIONS,
    },
  });
}

class RestartableServer implements TestedServer {
  readonly #directory: string;
  #server: EmbeddedServer;

  constructor(directory: string, server: EmbeddedServer) {
    this.#directory = directory;
    this.#server = server;
  }

  get port(): number {
    return this.#server.port;
  }

  fourLetterWord(word: string): Promise<string> {
    return this.#server.fourLetterWord(word);
  }

  async restart(): Promise<void> {
    await this.#server[Symbol.asyncDispose]();
    this.#server = await startIn(this.#directory);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#server[Symbol.asyncDispose]();
    await rm(this.#directory, { recursive: true });
  }
}
