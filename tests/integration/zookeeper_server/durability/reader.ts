import type { Stat } from "../../../../src/zookeeper/wire/records.ts";
import type { RandomSource } from "../../../support/random_source.ts";
import { Connection } from "./connection.ts";
import type { RunReport } from "./run_report.ts";

const DEPTH = 4;

/** A client that reads the nodes of others: no crash may undo what it has read. */
export class Reader {
  readonly #paths: readonly string[];
  readonly #random: RandomSource;
  readonly #report: RunReport;
  /** The newest zxid and data that was read of each node. */
  readonly #shown = new Map<string, { mzxid: bigint; data: string }>();

  constructor(paths: readonly string[], options: { random: RandomSource; report: RunReport }) {
    this.#paths = paths;
    this.#random = options.random;
    this.#report = options.report;
  }

  /** Reads until the connection ends. */
  async read(port: number): Promise<void> {
    await using connection = await Connection.openIfServed(port);
    if (connection === undefined) return;
    await Promise.all(Array.from({ length: DEPTH }, async () => {
      while (await this.#look(connection, this.#paths[this.#random.below(this.#paths.length)]!));
    }));
  }

  /** Compares everything that was read with the current nodes; called while there are no writes. */
  async verify(port: number): Promise<void> {
    await using connection = await Connection.open(port);
    for (const path of this.#shown.keys()) await this.#look(connection, path);
    await connection.ask("closeSession", undefined);
  }

  async #look(connection: Connection, path: string): Promise<boolean> {
    const answer = await connection.ask("getData", { path, watch: false });
    if (answer === undefined) return false;
    this.#report.saw(answer.zxid);
    this.#report.reads++;
    // Deleted nodes are checked by the writers.
    if (answer.error !== 0) return true;
    const { data, stat: { mzxid } } = answer.body as { data: Uint8Array; stat: Stat };
    const found = { mzxid, data: new TextDecoder().decode(data) };
    const before = this.#shown.get(path);
    if (before && before.mzxid > mzxid) {
      this.#report.fail(`${path} was seen changed by ${before.mzxid}, and is as of ${mzxid}`);
    }
    if (before?.mzxid === mzxid && before.data !== found.data) {
      this.#report.fail(`${path} was ${before.data} as of ${mzxid}, and is ${found.data}`);
    }
    this.#shown.set(path, found);
    return true;
  }
}
