import type { RandomSource } from "../../../support/random_source.ts";
import { Connection, type Session } from "./connection.ts";
import type { RunReport } from "./run_report.ts";

const OPEN = [{ permissions: 31, id: { scheme: "world", id: "anyone" } }];
const LIMIT = 20;

interface Visit {
  readonly session: Session;
  readonly path: string;
  /** Whether the server has confirmed that the session's node exists. */
  hasNode: boolean;
  /** Whether the server has confirmed that the session was closed. */
  state: "open" | "unknown" | "closed";
}

/**
 * Opens sessions, creates an ephemeral node in each and closes them; some are open when the server
 * dies.
 */
export class ShortSessions {
  readonly #random: RandomSource;
  readonly #report: RunReport;
  #visits: Visit[] = [];
  #count = 0;

  constructor(options: { random: RandomSource; report: RunReport }) {
    this.#random = options.random;
    this.#report = options.report;
  }

  /** Opens and closes sessions until the server is down. */
  async visit(port: number): Promise<void> {
    while (await this.#once(port));
  }

  /** Checks every acknowledged session; called when the server is back. */
  async verify(port: number): Promise<void> {
    for (const visit of this.#visits) await this.#verifyVisit(port, visit);
    this.#visits = this.#visits.filter(({ state }) => state === "open").slice(-LIMIT);
  }

  async #once(port: number): Promise<boolean> {
    const path = `/visit-${++this.#count}`;
    await using connection = await Connection.openIfServed(port);
    if (connection === undefined) return false;
    this.#report.sessionsOpened++;
    const { sessionId, password } = connection.session;
    const visit: Visit = { session: { sessionId, password }, path, hasNode: false, state: "open" };
    // From here on, an acknowledged session must exist, whatever happens to its node.
    this.#visits.push(visit);
    const answer = await connection.ask("create", { path, data: null, acl: OPEN, flags: 1 });
    if (answer === undefined) return false;
    if (answer.error !== 0) this.#report.fail(`${path}: create gave ${answer.error}`);
    visit.hasNode = true;
    return this.#random.below(3) > 0 || await this.#leave(connection, visit);
  }

  async #leave(connection: Connection, visit: Visit): Promise<boolean> {
    visit.state = "unknown";
    const answer = await connection.ask("closeSession", undefined);
    if (answer === undefined) return false;
    this.#report.saw(answer.zxid);
    visit.state = "closed";
    this.#report.sessionsClosed++;
    return true;
  }

  async #verifyVisit(port: number, visit: Visit): Promise<void> {
    await using connection = await Connection.open(port, visit.session);
    const isThere = connection.session.sessionId === visit.session.sessionId;
    if (visit.state === "closed" && isThere) {
      this.#report.fail(`the session of ${visit.path} was closed, and is there again`);
    }
    if (visit.state === "open" && !isThere) {
      this.#report.fail(`the session of ${visit.path} is lost`);
    }
    if (isThere) {
      this.#report.sessionsTakenUp++;
      visit.state = "open";
    }
    await this.#verifyNode(port, visit, isThere);
  }

  async #verifyNode(port: number, visit: Visit, isExpected: boolean): Promise<void> {
    const { path } = visit;
    await using connection = await Connection.open(port);
    const answer = await connection.ask("exists", { path, watch: false });
    const isThere = answer?.error === 0;
    if (isThere !== isExpected && (isThere || visit.hasNode)) {
      this.#report.fail(`${path} is ${isExpected ? "gone before" : "there after"} its session`);
    }
    visit.hasNode = isThere;
    await connection.ask("closeSession", undefined);
  }
}
