/**
 * The copy of masterd that operators call, such as /usr/local/bin/masterd, if an installation was created from there.
 * Daemons run the binary in the installation, so this copy is not part of a version.
 * @module
 */
import { quoted } from "../../base/text/shell_word.ts";
import type { ShellSession } from "./shell_session.ts";
import updateScript from "./update_path_copy.sh" with { type: "text" };

/** This file of an installation contains the path of the copy. */
export const PATH_COPY_FILE = ".path-copy";

export async function readPathCopy(homeDir: string): Promise<string | undefined> {
  const path = (await Deno.readTextFile(`${homeDir}/${PATH_COPY_FILE}`).catch(() => "")).trim();
  return path.startsWith("/") ? path : undefined;
}

/** Gives the copy on a host the current version. Returns a line for the operator, or "" if it had that version. */
export async function updatePathCopy(session: ShellSession, path: string): Promise<string> {
  return await session.run(`copy=${quoted(path)} record=${PATH_COPY_FILE}\n${updateScript}`);
}
