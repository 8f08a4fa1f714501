/**
 * Generates the lists of docs/reference/metrics.md from the registries that masters and Flink's supervisors serve.
 * @module
 */
import assert from "node:assert/strict";
import type { Registry } from "prom-client";
import { FLINK_GAUGES, FlinkMetrics } from "../../../src/flink/metrics.ts";
import type { Reading } from "../../../src/master/metrics/gauges.ts";
import { MasterMetrics } from "../../../src/master/metrics/master_metrics.ts";
import { STATUS_GAUGES } from "../../../src/master/metrics/status_gauges.ts";
import { codes } from "./key_reference.ts";

/** Describes all metrics in Markdown. */
export function metricReference(): string {
  const master = new MasterMetrics(() => assert.fail("The reference needs no values"));
  const ofMaster = new Set(metricLines(master.registry, STATUS_GAUGES));
  const ofFlink = new Set(metricLines(new FlinkMetrics().registry, FLINK_GAUGES));
  return [
    "## Metrics of a master",
    ...ofMaster.difference(ofFlink),
    "## Metrics for Flink",
    ...ofFlink.difference(ofMaster),
    "## Metrics of both",
    ...ofMaster.intersection(ofFlink),
  ].join("\n");
}

function metricLines(registry: Registry, readings: readonly Reading<never>[]): string[] {
  return registry.getMetricsAsArray().map((metric) => {
    const { name, type, help, labelNames = [] } = metric as typeof metric & {
      labelNames?: string[];
    };
    const labels = labelNames.length > 0 ? `{${labelNames.join(",")}}` : "";
    const reading = readings.find((one) => one.name === name);
    const states = reading && "states" in reading
      ? ` States: ${codes(reading.states, "and")}.`
      : "";
    return `- \`${name}${labels}\` (${type}): ${help}${states}`;
  }).sort();
}
