import process from "node:process";
import { Counter, Gauge, type Registry } from "prom-client";
import { OptionalGauge } from "./gauges.ts";
import { countOpenFiles } from "../../os/processes.ts";

/**
 * The standard metrics of a process. prom-client's own implementation is not used, because it reads files
 * below /proc that require all permissions.
 */
export class ProcessGauges {
  readonly #processor: Counter;
  readonly #memory: Gauge;
  readonly #openFiles: OptionalGauge;

  constructor(registry: Registry) {
    const registers = [registry];
    this.#processor = new Counter({
      name: "process_cpu_seconds_total",
      help: "Processor time of this process, of the user and of the system, in seconds.",
      registers,
    });
    this.#memory = new Gauge({
      name: "process_resident_memory_bytes",
      help: "Resident memory of this process in bytes.",
      registers,
    });
    this.#openFiles = new OptionalGauge(registry, {
      name: "process_open_fds",
      help: "Open file descriptors of this process, connections included.",
    });
    new Gauge({
      name: "process_start_time_seconds",
      help: "When this process was started, in seconds since 1970.",
      registers,
    }).set(performance.timeOrigin / 1000);
  }

  update(): void {
    const { user, system } = process.cpuUsage();
    this.#processor.reset();
    this.#processor.inc((user + system) / 1e6);
    this.#memory.set(Deno.memoryUsage().rss);
    this.#openFiles.show(countOpenFiles());
  }
}
