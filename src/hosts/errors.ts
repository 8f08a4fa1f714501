import { EXIT_CONFIGURATION, EXIT_FAILED } from "../base/exit_codes.ts";

/** An operation on hosts cannot continue. Printed as `[ERROR] message`, which callers on other hosts look for. */
export class OperationError extends Error {
  override readonly name = "OperationError";
  readonly exitCode: number;

  constructor(message: string, options: ErrorOptions & { exitCode?: number } = {}) {
    super(message, options);
    this.exitCode = options.exitCode ?? EXIT_FAILED;
  }
}

/** Parses an environment variable that contains a positive number; undefined if it is not set. */
export function numberVariable(
  environment: Readonly<Record<string, string | undefined>>,
  name: string,
  { unit = "seconds", max = 999_999 }: { unit?: string; max?: number } = {},
): number | undefined {
  const text = environment[name];
  if (!text) return undefined;
  if (/^[1-9]\d*$/.test(text) && Number(text) <= max) return Number(text);
  throw new OperationError(`${name}=${text} is not a number of ${unit} from 1 to ${max}.`, {
    exitCode: EXIT_CONFIGURATION,
  });
}
