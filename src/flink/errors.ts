import { EXIT_NOT_COMPLETED } from "../base/exit_codes.ts";
import { OperationError } from "../hosts/errors.ts";

/** The error of an operation that has not begun. It exits with 1. */
export function refusal(reason: string): OperationError {
  return new OperationError(`${reason}. Nothing was changed.`);
}

/** The error of an operation that has begun. */
export function incomplete(reason: string): OperationError {
  return new OperationError(`${reason}.`, { exitCode: EXIT_NOT_COMPLETED });
}
