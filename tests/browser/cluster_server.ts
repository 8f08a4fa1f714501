import { Journal } from "../../src/master/journal/journal.ts";
import type { ClusterDocument, JournalEvent } from "../../src/api/cluster_document.ts";
import { clusterRoutes } from "../../src/api/cluster_routes.ts";
import { dashboardRoutes } from "../../src/dashboard/routes.ts";
import { findingRoutes } from "../../src/api/finding_routes.ts";
import { EventHub } from "../../src/api/events_hub.ts";
import { readJson } from "../../src/net/http/server/request_body.ts";
import { jsonResponse, RequestError } from "../../src/net/http/server/responses.ts";
import { answerBy, type Route } from "../../src/net/http/server/router.ts";
import { HttpServer } from "../../src/net/http/server/server.ts";
import { createLogger } from "../../src/base/log/logger.ts";
import { NODE_STATUS, NOW } from "./example_clusters.ts";

/** A switchover request: its token and target. */
export interface SwitchoverCall {
  token: string | null;
  body: unknown;
}

type EventContent = Pick<JournalEvent, "kind" | "message">;

/** Serves the web page of a master with the cluster data of the test. */
export class ClusterServer implements AsyncDisposable {
  readonly asked: SwitchoverCall[] = [];
  /** The `Last-Event-ID` of each event stream. */
  readonly resumed: (string | null)[] = [];
  switchoverAnswer: { status: number; body: unknown } = {
    status: 200,
    body: { outcome: "done", message: "switched over" },
  };
  /** Whether new event streams are rejected, as at the limit of streams. */
  isFull = false;
  readonly #journal = new Journal({ now: () => this.#now });
  #now = new Date(NOW);
  readonly #port: number;
  #cluster: ClusterDocument;
  #hub: EventHub;
  #server: HttpServer;

  constructor(cluster: ClusterDocument) {
    this.#cluster = cluster;
    this.#hub = this.#newHub();
    this.#server = this.#serve(0);
    this.#port = this.#server.port;
  }

  get url(): string {
    return `http://127.0.0.1:${this.#port}/`;
  }

  get streamCount(): number {
    return this.#hub.size;
  }

  /** Replaces the cluster data and sends it to every stream. */
  setCluster(cluster: ClusterDocument): void {
    this.#cluster = cluster;
    this.#hub.send("cluster", cluster);
  }

  sendLease(leftMs: number, lengthMs: number): void {
    this.#hub.send("lease", { leftMs, lengthMs });
  }

  sendEvent({ at = NOW, kind, message }: Partial<JournalEvent> & EventContent): void {
    this.#now = new Date(at);
    this.#journal.note(kind, message);
  }

  /** Closes all event streams, while other requests still work. */
  endStreams(): void {
    this.#hub[Symbol.dispose]();
    this.#hub = this.#newHub();
  }

  /** Stops the server, as if the master were dead. */
  async stop(): Promise<void> {
    this.#hub[Symbol.dispose]();
    await this.#server[Symbol.asyncDispose]();
  }

  /** Starts the server again on the same port. */
  start(): void {
    this.#hub = this.#newHub();
    this.#server = this.#serve(this.#port);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
  }

  #newHub(): EventHub {
    const hub = new EventHub({ journal: this.#journal });
    hub.send("cluster", this.#cluster);
    return hub;
  }

  #routes(): Route[] {
    return [
      ...dashboardRoutes(() => NODE_STATUS),
      ...clusterRoutes({
        document: () => Promise.resolve(this.#cluster),
        events: { open: (request) => this.#open(request), journal: this.#journal },
      }),
      ...findingRoutes(),
      {
        method: "POST",
        path: "/api/v1/switchover/ticket",
        access: "switchover",
        answer: ({ headers }) =>
          headers.get("masterd-token") === "right"
            ? jsonResponse(200, { ticket: "ticket" })
            : jsonResponse(
              403,
              { error: "A valid token is needed" },
              { "masterd-role": "standby" },
            ),
      },
      {
        method: "POST",
        path: "/api/v1/switchover",
        access: "switchover",
        answer: (request) => this.#ask(request),
      },
    ];
  }

  #open(request: Request): Response {
    if (this.isFull) throw new RequestError(503, "Too many streams are open");
    this.resumed.push(request.headers.get("last-event-id"));
    return this.#hub.open(request);
  }

  async #ask(request: Request): Promise<Response> {
    const body = await readJson(request);
    this.asked.push({ token: request.headers.get("masterd-token"), body });
    return jsonResponse(this.switchoverAnswer.status, this.switchoverAnswer.body);
  }

  #serve(port: number): HttpServer {
    const logger = createLogger("test", { write: () => {} });
    const answer = answerBy(this.#routes());
    return new HttpServer({ hostname: "127.0.0.1", port, answer, logger });
  }
}
