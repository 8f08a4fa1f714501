import { ConfigError } from "../base/config_error.ts";
import { StartError } from "../base/start_error.ts";
import { OperationError } from "../hosts/errors.ts";
import { TokenError } from "../api/access/token_header.ts";
import {
  CorruptDataError,
  DataDirectoryError,
  StorageFailedError,
} from "../zookeeper/server/storage/errors.ts";
import { StateError } from "../state/errors.ts";
import { StorageError } from "../state/storage/errors.ts";
import { CommandTimeoutError, LocalFileError, UsageError } from "./errors.ts";
import type { CommandContext } from "./command_context.ts";

export const EXIT_OK = 0;
/** A daemon cannot start, or a command failed or found problems. */
export const EXIT_FAILED = 1;
export const EXIT_UNEXPECTED = 2;
/** EX_USAGE of sysexits.h. */
export const EXIT_USAGE = 64;
/** EX_DATAERR of sysexits.h: an invalid or insecure session file, or corrupt data. */
export const EXIT_UNUSABLE_FILE = 65;
/** EX_UNAVAILABLE of sysexits.h: ZooKeeper, the storage or the leader cannot be reached. */
export const EXIT_UNREACHABLE = 69;
export { EXIT_VIOLATION } from "../base/invariant.ts";
/** EX_OSERR of sysexits.h: processes that cannot be killed. */
export const EXIT_PROCESSES_LEFT = 71;
/** EX_IOERR of sysexits.h: the storage failed, is full or is read-only. */
export const EXIT_STORAGE_FAILED = 74;
/** EX_TEMPFAIL of sysexits.h: the daemon that owns the session is running. */
export const EXIT_STILL_HELD = 75;
/** EX_TEMPFAIL of sysexits.h: a switchover was started, but another master is the leader. */
export const EXIT_NOT_COMPLETED = 75;
/** EX_TEMPFAIL of sysexits.h: a temporary problem; it may be unknown whether the operation succeeded. */
export const EXIT_TRY_AGAIN = 75;
/** EX_NOPERM of sysexits.h: the token is missing or invalid. */
export const EXIT_DENIED = 77;
/** EX_CONFIG of sysexits.h. */
export const EXIT_CONFIGURATION = 78;

/** Prints the JSON or the message of a change, a failure on standard error. Returns the exit code. */
export function printOutcome(
  { code, message, json }: { code: number; message: string; json: string },
  context: CommandContext,
): number {
  if (context.options.flag("json")) context.print(json);
  else if (code === EXIT_OK) context.print(message);
  else context.printError(`masterd: ${message}`);
  return code;
}

export function exitCodeOf(error: unknown): number {
  if (error instanceof UsageError) return EXIT_USAGE;
  if (error instanceof ConfigError) return EXIT_CONFIGURATION;
  if (error instanceof OperationError) return error.exitCode;
  if (error instanceof StartError || error instanceof LocalFileError) return EXIT_FAILED;
  if (error instanceof CommandTimeoutError) return EXIT_TRY_AGAIN;
  if (error instanceof TokenError) return EXIT_DENIED;
  if (error instanceof StateError) return stateExitCode(error);
  if (error instanceof StorageError) return storageExitCode(error);
  if (error instanceof StorageFailedError) return EXIT_STORAGE_FAILED;
  if (error instanceof CorruptDataError) return EXIT_UNUSABLE_FILE;
  if (error instanceof DataDirectoryError) return EXIT_FAILED;
  return EXIT_UNEXPECTED;
}

function stateExitCode({ kind, cause }: StateError): number {
  switch (kind) {
    case "invalid-name":
      return EXIT_USAGE;
    case "not-found":
    case "version-mismatch":
    case "broken":
    case "too-large":
      return EXIT_FAILED;
    case "not-leading":
    case "unknown-outcome":
      return EXIT_TRY_AGAIN;
    case "wrong-storage":
      return EXIT_CONFIGURATION;
    case "storage":
      return cause instanceof StorageError ? storageExitCode(cause) : EXIT_STORAGE_FAILED;
    case "unavailable":
      return EXIT_UNREACHABLE;
  }
}

function storageExitCode({ kind }: StorageError): number {
  switch (kind) {
    case "unavailable":
    case "timeout":
      return EXIT_UNREACHABLE;
    case "misconfigured":
      return EXIT_CONFIGURATION;
    default:
      return EXIT_STORAGE_FAILED;
  }
}
