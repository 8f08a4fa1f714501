import { TokenError } from "../api/access/token_header.ts";
import { describeError } from "../base/log/logger.ts";
import { formatProblem, type Problem } from "../base/config_error.ts";
import { StateError } from "../state/errors.ts";
import { StorageError } from "../state/storage/errors.ts";
import { StorageFailedError } from "../zookeeper/server/storage/errors.ts";

/** The command line is invalid. */
export class UsageError extends Error {
  override readonly name = "UsageError";
}

/** A file given on the command line cannot be read or written. */
export class LocalFileError extends Error {
  override readonly name = "LocalFileError";
}

/** The timeout of a command expired. */
export class CommandTimeoutError extends Error {
  override readonly name = "CommandTimeoutError";

  constructor(timeoutMs: number) {
    super(`Timeout after ${timeoutMs / 1000} s`);
  }
}

/** Accesses a local file. If that fails, throws a LocalFileError with `act`, such as `read /data/copy`. */
export async function asLocalFileError<T>(act: string, access: () => Promise<T>): Promise<T> {
  try {
    return await access();
  } catch (cause) {
    throw new LocalFileError(`Cannot ${act}: ${(cause as Error).message}`, { cause });
  }
}

// The messages of these errors already contain the cause.
const COMPLETE = [StateError, StorageError, StorageFailedError, TokenError, LocalFileError];

/** Formats an error and its cause in one line. */
export function errorMessage(error: unknown): string {
  const isComplete = COMPLETE.some((kind) => error instanceof kind);
  return isComplete ? (error as Error).message : describeError(error);
}

export function printWarnings(
  warnings: readonly Problem[],
  { printError }: { printError(line: string): void },
): void {
  for (const warning of warnings) printError(`warning: ${formatProblem(warning)}`);
}
