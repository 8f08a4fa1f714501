import { Gauge, type Registry } from "prom-client";
import { FAILOVER_STATES, type FailoverStatus } from "../../api/cluster_document.ts";
import { VERSION } from "../../base/version.ts";
import { type Finding, withConsequences } from "../../diagnosis/rules/finding.ts";
import type { UnitStatus } from "../../supervisor/units/unit_status.ts";
import { outdatedServers, SAFE_VERSION } from "../../diagnosis/ensemble/versions.ts";
import type { ServerSnapshot } from "../../diagnosis/snapshot.ts";

/** A gauge, and how its value follows from some facts. It is absent while there is no value. */
export type Reading<Facts> =
  & { name: string; help: string }
  & (
    | { value: (facts: Facts) => number | null | undefined }
    /** Has a series for each state: 1 for the current one, and 0 for the others. */
    | { states: readonly string[]; current: (facts: Facts) => string | undefined }
    /** The same for each unit of the program. */
    | { states: readonly string[]; units: (facts: Facts) => readonly UnitStatus[] }
  );

/** Registers gauges in this order, and returns the function that updates them. */
export function registerGauges<Facts>(
  registry: Registry,
  readings: readonly Reading<Facts>[],
): (facts: Facts) => void {
  const gauges = readings.map((reading) => {
    const { name, help } = reading;
    const labelNames = "units" in reading
      ? ["unit", "state"]
      : "states" in reading
      ? ["state"]
      : [];
    return { reading, gauge: new Gauge({ name, help, labelNames, registers: [registry] }) };
  });
  return (facts) => {
    for (const { gauge, reading } of gauges) show(gauge, reading, facts);
  };
}

/** Registers `masterd_finding`, and returns the function that updates it. */
export function registerFindings(registry: Registry): (findings: readonly Finding[]) => void {
  const gauge = new Gauge({
    name: "masterd_finding",
    help: "1 for each current finding about the cluster, as in masterd status.",
    labelNames: ["name", "severity"],
    registers: [registry],
  });
  return (findings) => {
    gauge.reset();
    for (const { name, severity } of withConsequences(findings)) gauge.set({ name, severity }, 1);
  };
}

/** The answer of judgeFailover(); undefined before the first collection. */
export const FAILOVER_GAUGES: readonly Reading<FailoverStatus | undefined>[] = [
  {
    name: "masterd_failover_state",
    help: "Whether the service would survive the loss of its leader's host, as in masterd status.",
    states: FAILOVER_STATES,
    current: (failover) => failover?.state ?? "unknown",
  },
  {
    name: "masterd_failover_standbys",
    help: "The number of masters that could then take over.",
    value: (failover) => failover?.masters.length ?? 0,
  },
];

/** Not a finding, because the alerts would fire for it. */
export function registerOutdatedServers(
  registry: Registry,
): (servers?: readonly ServerSnapshot[]) => void {
  const gauge = new Gauge({
    name: "masterd_zookeeper_outdated",
    help:
      `1 for each server of the ensemble that is older than ${SAFE_VERSION}; masterd migrate-zookeeper replaces it.`,
    labelNames: ["server", "version"],
    registers: [registry],
  });
  return (servers) => {
    gauge.reset();
    for (const { name, version } of outdatedServers(servers)) {
      gauge.set({ server: name, version }, 1);
    }
  };
}

export function registerBuildInfo(registry: Registry): void {
  new Gauge({
    name: "masterd_build_info",
    help: "Always 1; the labels contain the versions of masterd and Deno.",
    labelNames: ["version", "deno"],
    registers: [registry],
  }).set({ version: VERSION, deno: Deno.version.deno }, 1);
}

function show<Facts>(gauge: Gauge, reading: Reading<Facts>, facts: Facts): void {
  if ("value" in reading) {
    const value = reading.value(facts);
    return value === null || value === undefined ? gauge.remove() : gauge.set(value);
  }
  gauge.reset();
  if ("units" in reading) {
    for (const unit of reading.units(facts)) {
      for (const state of reading.states) {
        gauge.set({ unit: unit.name, state }, Number(state === unit.state));
      }
    }
    return;
  }
  const current = reading.current(facts);
  if (current === undefined) return;
  for (const state of reading.states) gauge.set({ state }, state === current ? 1 : 0);
}
