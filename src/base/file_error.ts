import { dirname } from "node:path";
import { StartError } from "./start_error.ts";

/** Creates an error for a file among a daemon's own data. If this user has no access to it, explains how to get it. */
export function fileError(
  act: string,
  { cause, path }: { cause: unknown; path: string },
): StartError {
  // The usual reason is that root has started masterd before.
  return accessError(act, cause, `chown -R ${Deno.uid()} ${dirname(path)}`);
}

/** Creates an error for a file that a daemon only reads. Owning its directory would let it change commands of root. */
export function readError(path: string, cause: unknown): StartError {
  const remedy = cause instanceof Deno.errors.PermissionDenied
    ? `: ${cause.message}; let the user with UID ${Deno.uid()} read that file, and enter its directories`
    : "";
  return new StartError(`Cannot read ${path}${remedy}`, { cause });
}

/** Creates a directory for the files of a daemon, if it does not exist. */
export async function createDirectory(path: string): Promise<void> {
  try {
    await Deno.mkdir(path, { recursive: true });
  } catch (cause) {
    throw accessError(`Cannot create ${path}`, cause, `install -d -o ${Deno.uid()} ${path}`);
  }
}

function accessError(act: string, cause: unknown, remedy: string): StartError {
  if (!(cause instanceof Deno.errors.PermissionDenied)) return new StartError(act, { cause });
  return new StartError(`${act}: ${cause.message}; run as root: ${remedy}`, { cause });
}
