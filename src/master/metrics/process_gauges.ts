import process from "node:process";
import { Counter, type Registry } from "prom-client";
import { type Reading, registerGauges } from "./gauges.ts";
import { countOpenFiles } from "../../os/processes.ts";

const GAUGES: readonly Reading<void>[] = [
  {
    name: "process_resident_memory_bytes",
    help: "Resident memory of this process in bytes.",
    value: () => Deno.memoryUsage().rss,
  },
  {
    name: "process_open_fds",
    help: "Open file descriptors of this process, connections included.",
    value: countOpenFiles,
  },
  {
    name: "process_start_time_seconds",
    help: "When this process was started, in seconds since 1970.",
    value: () => performance.timeOrigin / 1000,
  },
];

/**
 * Registers the standard metrics of a process, and returns the function that updates them. prom-client's own
 * implementation is not used, because it reads files below /proc that require all permissions.
 */
export function registerProcessMetrics(registry: Registry): () => void {
  const processor = new Counter({
    name: "process_cpu_seconds_total",
    help: "Processor time of this process, of the user and of the system, in seconds.",
    registers: [registry],
  });
  const updateGauges = registerGauges<void>(registry, GAUGES);
  return () => {
    const { user, system } = process.cpuUsage();
    processor.reset();
    processor.inc((user + system) / 1e6);
    updateGauges();
  };
}
