import { Counter, Gauge, Registry } from "prom-client";
import type { MetricsText } from "../api/metrics.ts";
import type { Finding } from "../diagnosis/rules/finding.ts";
import {
  type Reading,
  registerBuildInfo,
  registerFindings,
  registerGauges,
  registerOutdatedServers,
} from "../master/metrics/gauges.ts";
import { registerProcessMetrics } from "../master/metrics/process_gauges.ts";
import { type FlinkSnapshot, isReady, type JobManagerSnapshot } from "./snapshot.ts";
import type { SupervisorReport } from "./supervisor_report.ts";

interface Facts {
  snapshot: FlinkSnapshot;
  findings: readonly Finding[];
  /** The JobManager of this supervisor. */
  self: JobManagerSnapshot | undefined;
  report: SupervisorReport;
}

export const FLINK_GAUGES: readonly Reading<Facts>[] = [
  {
    name: "masterd_role",
    help: "Role of this JobManager: 1 for the one it has.",
    states: ["starting", "standby", "leader"],
    current: ({ self }) =>
      self?.role === "leader" || self?.role === "standby" ? self.role : "starting",
  },
  {
    name: "masterd_ready",
    help: "Whether this JobManager leads, or can take over now.",
    value: ({ self }) => self && isReady(self) ? 1 : 0,
  },
  {
    name: "masterd_flink_taskmanagers",
    help: "TaskManagers that are registered with the leader.",
    value: ({ snapshot: { jobs, taskManagers } }) =>
      jobs && taskManagers.filter(({ state }) => state === "registered").length,
  },
];

const JOB_STATES = ["running", "finished", "canceled", "failed"];

/** The metrics of a JobManager's supervisor. They have the names of a master's, so that the same alerts apply. */
export class FlinkMetrics {
  readonly registry: Registry = new Registry();
  readonly #updateGauges = registerGauges(this.registry, FLINK_GAUGES);
  readonly #updateFindings = registerFindings(this.registry);
  readonly #updateServers = registerOutdatedServers(this.registry);
  readonly #updateProcess = registerProcessMetrics(this.registry);
  readonly #jobs = new Gauge({
    name: "masterd_flink_jobs",
    help: "Jobs that the leader lists, by state: running, finished, canceled, failed or other.",
    labelNames: ["state"],
    registers: [this.registry],
  });
  readonly #restarts = new Counter({
    name: "masterd_command_restarts_total",
    help: "Restarts of this JobManager.",
    registers: [this.registry],
  });

  constructor() {
    registerBuildInfo(this.registry);
  }

  async read(facts: Facts): Promise<MetricsText> {
    this.#updateGauges(facts);
    this.#updateFindings(facts.findings);
    this.#updateServers(facts.snapshot.servers);
    this.#updateProcess();
    this.#restarts.reset();
    this.#restarts.inc(facts.report.restarts);
    this.#jobs.reset();
    const { jobs } = facts.snapshot;
    for (const state of jobs ? [...JOB_STATES, "other"] : []) this.#jobs.set({ state }, 0);
    for (const job of jobs ?? []) {
      this.#jobs.inc({
        state: JOB_STATES.find((state) => state === job.state.toLowerCase()) ?? "other",
      });
    }
    return { contentType: this.registry.contentType, text: await this.registry.metrics() };
  }
}
