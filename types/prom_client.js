// @ts-self-types="./prom_client.d.ts"
// The index of the package also loads OpenTelemetry, node:cluster and node:https, which would delay each start.
export { default as Counter } from "npm:prom-client@15.1.3/lib/counter.js";
export { default as Gauge } from "npm:prom-client@15.1.3/lib/gauge.js";
export { default as Histogram } from "npm:prom-client@15.1.3/lib/histogram.js";
export { default as Registry } from "npm:prom-client@15.1.3/lib/registry.js";
