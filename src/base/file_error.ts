import { dirname } from "node:path";
import { StartError } from "./start_error.ts";

/** Creates an error for a file that a daemon cannot use. If this user has no access to it, explains how to get it. */
export function fileError(
  act: string,
  { cause, path }: { cause: unknown; path: string },
): StartError {
  // The usual reason is that root has started masterd before.
  return accessError(act, cause, `chown -R ${Deno.uid()} ${dirname(path)}`);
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
