/**
 * Lets a master test the next start of the ZooKeeper servers that run on its host as its user, so that all views show
 * the result. The test runs when somebody asks.
 * @module
 */
import { monotonicNow } from "../../base/clock.ts";
import type { Configuration } from "../../config/configuration.ts";
import { localHostTest } from "../../config/local_host.ts";
import type { ConfigurationSource } from "../../config/sources.ts";
import { loadZooCfg } from "../../config/syntax/conf_file.ts";
import { readLastStart } from "../../zookeeper_daemon/last_start.ts";
import {
  bootProblem,
  checkNextStart,
  findServerData,
  planNextStart,
  usedServerIds,
} from "../../zookeeper_daemon/next_start.ts";
import { abandonAfter } from "../../base/async/abortable.ts";

const VALID_MS = 10_000;
const PATIENCE_MS = 100;

export class ServerCheck {
  readonly #source: ConfigurationSource;
  /** Data directories by server ID. They are remembered, because an invalid zoo.cfg no longer tells them. */
  #servers = new Map<number, string>();
  #problems: string[] = [];
  #dueAt = -Infinity;

  constructor(source: ConfigurationSource) {
    this.#source = source;
  }

  /** Whether a test has not ended yet, so that `run()` returns the result of an earlier one. */
  get isPending(): boolean {
    return this.#dueAt === Infinity;
  }

  /** Returns the last result if the test is slow, because the disk of a server may hang while the master's works. */
  async run({ highAvailability, zookeeper }: Configuration): Promise<string[]> {
    if (highAvailability.mode.kind !== "zookeeper" || monotonicNow() < this.#dueAt) {
      return this.#problems;
    }
    this.#dueAt = Infinity;
    return await abandonAfter(() => this.#test(zookeeper), {
      act: "Testing",
      timeoutMs: PATIENCE_MS,
    }).catch(() => this.#problems);
  }

  async #test(zookeeper: Configuration["zookeeper"]): Promise<string[]> {
    this.#servers = await this.#findServers(zookeeper).catch(() => this.#servers);
    const own = this.#source.environment;
    const problems: string[] = [];
    for (const [peerId, dataDir] of this.#servers) {
      try {
        const last = await readLastStart(dataDir);
        // Units from the templates do not share their variables.
        if (last === undefined && own.MASTERD_UNIT?.includes("@")) continue;
        const environment = last?.environment ?? own;
        await checkNextStart(
          await planNextStart({ ...this.#source, environment, peerId, choice: zookeeper.server }),
        );
        const prefix = /^(.*)-jobmanager-\d+\.service$/.exec(own.MASTERD_UNIT ?? "")?.[1];
        const problem = prefix && await bootProblem(`${prefix}-zookeeper-${peerId}.service`, own);
        if (problem) problems.push(`server ${peerId}: ${problem}`);
      } catch (error) {
        problems.push(`server ${peerId}: ${(error as Error).message}`);
      }
    }
    this.#dueAt = monotonicNow() + VALID_MS;
    return this.#problems = problems;
  }

  async #findServers(zookeeper: Configuration["zookeeper"]): Promise<Map<number, string>> {
    const { confDir, homeDir } = this.#source;
    const zooCfg = await loadZooCfg(confDir, { homeDir });
    const servers = new Map<number, string>();
    // A secure server has a user of its own. Root still notices what is missing.
    const isRootOfSecure = zooCfg.isSecure && Deno.uid() === 0;
    for (const peerId of usedServerIds(zooCfg, { zookeeper, isLocal: localHostTest() })) {
      const data = await findServerData(zooCfg, { peerId, homeDir });
      // If the data of a known server is no longer accessible, the test must say so.
      const dataDir = data && (data.uid === Deno.uid() || isRootOfSecure)
        ? data.dataDir
        : this.#servers.get(peerId);
      if (dataDir !== undefined) servers.set(peerId, dataDir);
    }
    return servers;
  }
}
