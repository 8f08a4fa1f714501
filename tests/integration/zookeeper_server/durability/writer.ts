import { ErrorCode } from "../../../../src/zookeeper/wire/constants.ts";
import type { Stat } from "../../../../src/zookeeper/wire/records.ts";
import type { RandomSource } from "../../../support/random_source.ts";
import { type Answer, Connection, type Session } from "./connection.ts";
import type { RunReport } from "./run_report.ts";
import {
  applied,
  describe,
  effectiveCount,
  type ExpectedNodes,
  INITIAL,
  PAIR,
  type Write,
} from "./model.ts";

const OPEN = [{ permissions: 31, id: { scheme: "world", id: "anyone" } }];
const NAMES = ["a", "b", "c", "d", "e", "f"];
const DEPTH = 16;
const encoder = new TextEncoder();

/** A client that pipelines writes below its own path and knows which nodes must exist. */
export class Writer {
  readonly path: string;
  readonly #random: RandomSource;
  readonly #report: RunReport;
  readonly #session: Session;
  readonly #sequentialNames = new Set<string>();
  /** The state after all acknowledged writes. */
  #certain: ExpectedNodes = INITIAL;
  /** The state if all pending writes take effect as well. */
  #expected: ExpectedNodes = INITIAL;
  #open: Write[] = [];
  #value = 0;

  static async create(
    port: number,
    path: string,
    options: { random: RandomSource; report: RunReport },
  ): Promise<Writer> {
    await using connection = await Connection.open(port);
    for (const node of ["", "/s", ...PAIR.map((name) => `/${name}`)]) {
      await connection.ask("create", creation(path + node, 0));
    }
    return new Writer(path, connection.session, options);
  }

  private constructor(
    path: string,
    session: Session,
    { random, report }: { random: RandomSource; report: RunReport },
  ) {
    this.path = path;
    this.#session = session;
    this.#random = random;
    this.#report = report;
  }

  /** The nodes that readers may read. */
  get nodes(): readonly string[] {
    return [...PAIR, ...NAMES].map((name) => `${this.path}/${name}`);
  }

  /** Writes until the connection ends. */
  async write(port: number): Promise<void> {
    await using connection = await Connection.openIfServed(port, this.#session);
    if (connection === undefined) return;
    await Promise.all(Array.from({ length: DEPTH }, async () => {
      while (await this.#writeOnce(connection));
    }));
  }

  /**
   * Checks that every acknowledged write exists and that no transaction is incomplete; called while
   * there are no writes.
   */
  async verify(port: number): Promise<void> {
    await using connection = await Connection.open(port, this.#session);
    if (connection.session.sessionId !== this.#session.sessionId) {
      return this.#report.fail(`${this.path}: the session of this writer is lost`);
    }
    this.#report.sessionsTakenUp++;
    const found = await this.#look(connection);
    const count = effectiveCount(this.#certain, this.#open, found);
    if (count === undefined) this.#report.fail(this.#complaint(found));
    this.#report.openWrites += this.#open.length;
    this.#report.openWritesThatTookEffect += count ?? 0;
    this.#open = [];
    this.#certain = this.#expected = found;
  }

  async #writeOnce(connection: Connection): Promise<boolean> {
    const write = this.#next();
    this.#open.push(write);
    this.#expected = applied(this.#expected, write);
    const answer = await this.#send(connection, write);
    if (answer === undefined) return false;
    this.#report.saw(answer.zxid);
    this.#report.acknowledgedWrites++;
    // Replies arrive in the order of the requests.
    this.#open.shift();
    this.#certain = applied(this.#certain, write);
    if (answer.error !== 0) this.#report.fail(`${this.path}: ${write.kind} gave ${answer.error}`);
    if (write.kind === "createSequential") {
      this.#sequentialNames.add((answer.body as { path: string }).path);
    }
    if (write.kind === "refused" && !isRefused(answer)) {
      this.#report.fail(`${this.path}: a transaction with a wrong version was not refused`);
    }
    return true;
  }

  #send(connection: Connection, write: Write): Promise<Answer | undefined> {
    const at = (name: string) => `${this.path}/${name}`;
    const setting = (name: string, value: number) => ({
      path: at(name),
      data: encoder.encode(String(value)),
      version: -1,
    });
    switch (write.kind) {
      case "create":
        return connection.ask("create", creation(at(write.name), write.isEphemeral ? 1 : 0));
      case "set":
        return connection.ask("setData", setting(write.name, write.value));
      case "delete":
        return connection.ask("delete", { path: at(write.name), version: -1 });
      case "createSequential":
        return connection.ask("create", creation(at("s/n-"), 2));
      case "setPair":
      case "refused": {
        const parts: unknown[] = PAIR.map((name) => ({
          operation: "setData",
          body: setting(name, write.value),
        }));
        const wrong = { operation: "check", body: { path: this.path, version: 1_000_000 } };
        return connection.ask("multi", write.kind === "refused" ? [...parts, wrong] : parts);
      }
    }
  }

  /** A random write that is valid in the expected state. */
  #next(): Write {
    const value = ++this.#value;
    const name = NAMES[this.#random.below(NAMES.length)]!;
    const kind = this.#random.below(10);
    if (kind < 2) return { kind: "setPair", value };
    if (kind < 3) return { kind: "refused", value };
    if (kind < 4) return { kind: "createSequential" };
    if (!this.#expected.nodes.has(name)) {
      return { kind: "create", name, isEphemeral: this.#random.below(2) === 0 };
    }
    return kind < 6 ? { kind: "delete", name } : { kind: "set", name, value };
  }

  async #look(connection: Connection): Promise<ExpectedNodes> {
    const children = await connection.ask("getChildren", { path: this.path, watch: false });
    if (children!.zxid < this.#report.newestZxid) {
      this.#report.fail(`the server is at ${children!.zxid}, behind ${this.#report.newestZxid}`);
    }
    const nodes = new Map<string, string>();
    for (const name of (children!.body as { children: string[] }).children) {
      if (name !== "s") nodes.set(name, await this.#contentOf(connection, name));
    }
    return { nodes, sequential: await this.#countSequential(connection) };
  }

  async #contentOf(connection: Connection, name: string): Promise<string> {
    const path = `${this.path}/${name}`;
    const answer = await connection.ask("getData", { path, watch: false });
    const { data, stat } = answer!.body as { data: Uint8Array; stat: Stat };
    const isEphemeral = stat.ephemeralOwner !== 0n;
    if (isEphemeral && stat.ephemeralOwner !== this.#session.sessionId) return "of another session";
    return describe({
      value: Number(new TextDecoder().decode(data)),
      version: stat.version,
      isEphemeral,
    });
  }

  async #countSequential(connection: Connection): Promise<number> {
    const answer = await connection.ask("getChildren", { path: `${this.path}/s`, watch: false });
    const { children } = answer!.body as { children: string[] };
    const found = new Set(children.map((name) => `${this.path}/s/${name}`));
    for (const name of this.#sequentialNames) {
      if (!found.has(name)) this.#report.fail(`${name} was acknowledged and is not there`);
    }
    found.forEach((name) => this.#sequentialNames.add(name));
    return children.length;
  }

  #complaint(found: ExpectedNodes): string {
    const show = (value: unknown) => Deno.inspect(value, { breakLength: 100, depth: 5 });
    return `${this.path}: no number of the open writes explains what is there\n` +
      `certain: ${show(this.#certain)}\nopen: ${show(this.#open)}\nfound: ${show(found)}`;
  }
}

function creation(path: string, flags: number) {
  return { path, data: encoder.encode("0"), acl: OPEN, flags };
}

function isRefused({ body }: Answer): boolean {
  const last = (body as { kind: string; error?: number }[]).at(-1);
  return last?.kind === "error" && last.error === ErrorCode.BadVersion;
}
