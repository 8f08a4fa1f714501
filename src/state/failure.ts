import { ZkError } from "#zookeeper";
import { StorageError } from "./storage/errors.ts";
import { StateError } from "./errors.ts";

/** Runs a step, and converts its errors like `toStateError`. */
export async function asStateError<T>(act: string, step: () => Promise<T>): Promise<T> {
  try {
    return await step();
  } catch (error) {
    throw toStateError(act, error);
  }
}

/**
 * Converts errors of the storage and of ZooKeeper to a StateError that names the action. Returns
 * other errors, such as the reason of a signal, unchanged.
 */
export function toStateError(act: string, error: unknown): unknown {
  const message = error instanceof Error ? `Cannot ${act}: ${error.message}` : "";
  if (error instanceof StorageError) return new StateError("storage", message, { cause: error });
  if (error instanceof ZkError) return new StateError("unavailable", message, { cause: error });
  return error;
}
