import { isGenerationEntry, isPartEntry } from "../../../state/files/archive.ts";
import type { Entry } from "../../../state/entry.ts";
import { EXIT_FAILED, EXIT_OK } from "../../../base/exit_codes.ts";
import {
  entryJson,
  stateCommand,
  type StateCommandContext,
  VERSION_TITLES,
  versionCells,
} from "./state_command.ts";
import { styledTitles, table } from "../../../base/text/table.ts";
import { printable } from "../../../base/text/printable.ts";
import { type Style, styleFor } from "../../../base/text/style.ts";

/** Prints the entries. Broken ones are reported on standard error. */
export const ls = stateCommand({ read: () => undefined, act: (_, run) => listEntries(run) });

export async function listEntries(
  { access, context, isJson, signal }: StateCommandContext,
): Promise<number> {
  const reader = await access.reader({ signal });
  const { entries, broken } = await reader.list({ signal });
  if (isJson) context.print(JSON.stringify({ entries: entries.map(entryJson), broken }));
  else if (entries.length > 0) context.print(toTable(entries, styleFor(context)));
  else context.printError("there are no entries");
  for (const { name, problem } of broken) {
    context.printError(`masterd: ${printable(name)} is broken: ${printable(problem)}`);
  }
  return broken.length === 0 ? EXIT_OK : EXIT_FAILED;
}

function toTable(entries: readonly Entry[], style: Style): string {
  // Hundreds of them would hide the entries of the command.
  const shown = entries.filter(({ name }) => !isPartEntry(name) && !isGenerationEntry(name));
  const rows = shown.map((entry) => [entry.name, ...versionCells(entry)]);
  return table(["NAME", ...VERSION_TITLES], rows, styledTitles(style));
}
