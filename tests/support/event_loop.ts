import { setImmediate } from "node:timers";

/** Resolves when all pending promise callbacks have run. */
export function nextTurn(): Promise<void> {
  return new Promise((resolve) => void setImmediate(resolve));
}
