import process from "node:process";

/** The processor time of this thread. Unlike a clock, it does not count the work of other tests and programs. */
export function processorMs(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1000;
}
