import { constants } from "node:os";

const NAMES: ReadonlyMap<number, string> = new Map(
  Object.entries(constants.errno).map(([name, number]) => [number, name]),
);

/** The system's error code, such as `ENOSPC`; the name of the error if it has none. */
export function systemErrorCode(error: unknown): string {
  if (!(error instanceof Error)) return "unknown";
  const { code, message, name } = error as Error & { code?: string };
  // Deno 2.6 does not set `code` for some error numbers; they are only in the message.
  const number = /\(os error (\d+)\)/.exec(message)?.[1];
  return code ?? (number === undefined ? name : NAMES.get(Number(number)) ?? name);
}
