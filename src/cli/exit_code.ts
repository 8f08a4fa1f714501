import {
  EXIT_CONFIGURATION,
  EXIT_DENIED,
  EXIT_FAILED,
  EXIT_OK,
  EXIT_STORAGE_FAILED,
  EXIT_TRY_AGAIN,
  EXIT_UNEXPECTED,
  EXIT_UNREACHABLE,
  EXIT_UNUSABLE_FILE,
  EXIT_USAGE,
} from "../base/exit_codes.ts";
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
