import { EXIT_OK } from "../../../base/exit_codes.ts";
import {
  entryJson,
  entryName,
  printTables,
  stateCommand,
  type StateCommandContext,
  VERSION_TITLES,
  versionCells,
} from "./state_command.ts";

/** Prints the stored versions of an entry, newest first. */
export const history = stateCommand({ read: entryName, act: listVersions });

export async function listVersions(
  name: string,
  { access, context, isJson, signal }: StateCommandContext,
): Promise<number> {
  const reader = await access.reader({ signal });
  const versions = await reader.history(name, { signal });
  const rows = versions.map((version) => [...versionCells(version), version.sha256]);
  if (isJson) context.print(JSON.stringify({ name, versions: versions.map(entryJson) }));
  else printTables([[[...VERSION_TITLES, "SHA-256"], rows]], context);
  return EXIT_OK;
}
