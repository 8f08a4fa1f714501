/** Milliseconds since the start of this process. The clock of all deadlines. */
export function monotonicNow(): number {
  return performance.now();
}
