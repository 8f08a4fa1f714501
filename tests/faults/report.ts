import { median, percentile } from "../../bench/statistics.ts";
import { formatTable } from "../../bench/table.ts";
import type { Outcome } from "./outcome.ts";

/** The parameters of a series of runs. */
export interface Setting {
  sessionTimeoutMs: number;
  servers: number;
}

const HEADER = [
  "fault",
  "T",
  "servers",
  "runs",
  "takeover median",
  "95 %",
  "max",
  "idle median",
  "max",
  "overlaps",
  "changes",
  "stops",
  "failed",
];

/** Collects the results of all runs, prints each failure immediately and a table at the end. */
export class Report {
  readonly #rows: string[][] = [];
  readonly #notes: string[] = [];
  passed = 0;
  failed = 0;

  /** Adds a series of runs; each counts as passed or failed. */
  add(title: string, setting: Setting, outcomes: readonly Outcome[]): void {
    const failed = outcomes.filter(({ failures }) => failures.length > 0).length;
    this.failed += failed;
    this.passed += outcomes.length - failed;
    const row = cells(title, setting, outcomes, failed);
    this.#rows.push(row);
    console.log(row.join(" | "));
  }

  /** Adds a line below the table. */
  note(line: string): void {
    this.#notes.push(line);
    console.log(line);
  }

  /** Counts one check of the measured values as passed or failed. */
  expect(holds: boolean, expectation: string): void {
    if (holds) this.passed++;
    else this.failed++;
    console.log(`${holds ? "ok" : "FAILED"}: ${expectation}`);
  }

  /** Checks the median of a time against a multiple of the baseline, and its maximum against four times that. */
  expectQuick(
    title: string,
    outcomes: readonly Outcome[],
    { of, ratio }: { of: "takeoverMs" | "idleMs"; ratio: number },
  ): void {
    const times = outcomes.flatMap((outcome) => outcome[of] ?? []);
    if (times.length === 0) return this.expect(false, `${title}: some takeover`);
    const baselineMs = median(outcomes.flatMap(({ baselineMs }) => baselineMs ?? []));
    const check = (name: string, ms: number, limit: number) =>
      this.expect(
        ms <= limit * baselineMs,
        `${title}: ${name} ${round(ms)} ms <= ${limit} x baseline ${round(baselineMs)} ms`,
      );
    check("median", median(times), ratio);
    check("maximum", Math.max(...times), 4 * ratio);
  }

  /** The table of all series with times in milliseconds, and the notes. */
  get table(): string {
    return [formatTable([HEADER, ...this.#rows]), ...this.#notes].join("\n");
  }
}

function cells(
  title: string,
  { sessionTimeoutMs, servers }: Setting,
  outcomes: readonly Outcome[],
  failed: number,
): string[] {
  const takeovers = outcomes.flatMap(({ takeoverMs }) => takeoverMs ?? []);
  const idles = outcomes.flatMap(({ idleMs }) => idleMs ?? []);
  const overlaps = outcomes.filter(({ overlapMs }) => overlapMs !== undefined).length;
  return [
    title,
    `${sessionTimeoutMs / 1000} s`,
    String(servers),
    String(outcomes.length),
    ...figures(takeovers, 0.5, 0.95, 1),
    ...figures(idles, 0.5, 1),
    String(overlaps),
    String(sum(outcomes.map(({ changes }) => changes))),
    String(sum(outcomes.map(({ stops }) => stops))),
    String(failed),
  ];
}

function figures(values: readonly number[], ...shares: number[]): string[] {
  return shares.map((share) => values.length === 0 ? "-" : round(percentile(values, share)));
}

function round(value: number): string {
  return value.toFixed(0);
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
