import { programOf } from "../../../config/sections/leader_command.ts";
import { table } from "../../../base/text/table.ts";
import { misspellingWarnings } from "../../../config/precedence.ts";
import { requireLease } from "../../../diagnosis/preflight/lease_check.ts";
import { NOT_FOUND, reloadCluster, type ReloadRow, reloadThisHost } from "../../../hosts/reload.ts";
import type { CommandContext } from "../../command_context.ts";
import { loadFor } from "../../configuration_files.ts";
import { printWarnings } from "../../errors.ts";
import { EXIT_CONFIGURATION, EXIT_FAILED, EXIT_OK } from "../../../base/exit_codes.ts";
import { runOperation } from "../../host_operation.ts";

const MAX_PID = 2 ** 22;

/** Makes daemons read their configuration again, and prints the result of each. */
export async function reload(context: CommandContext): Promise<number> {
  const pid = context.options.integer("pid", MAX_PID);
  const loaded = await loadFor(context);
  const { configuration } = loaded;
  requireLease(loaded);
  if (!context.options.flag("json")) printWarnings(misspellingWarnings(loaded.given), context);
  const hasCommand = programOf(configuration.jobmanager.command) !== undefined;
  return await runOperation(context, configuration, async (operation) => {
    if (pid === undefined && !context.options.flag("local")) {
      return report(
        { daemons: await reloadCluster(configuration, operation) },
        context,
        hasCommand,
      );
    }
    const { installation: { homeDir }, signal } = operation;
    const local = await reloadThisHost(configuration, { homeDir, pid, signal });
    const daemons = local.daemons.map((daemon) => ({ host: Deno.hostname(), ...daemon }));
    return report({ ...local, daemons }, context, hasCommand);
  });
}

function report(
  document: { daemons: readonly ReloadRow[] },
  context: CommandContext,
  hasCommand: boolean,
): number {
  const { daemons } = document;
  if (context.options.flag("json")) context.print(JSON.stringify(document));
  else if (daemons.length > 0) context.print(formatRows(daemons));
  else context.printError(`masterd: No daemon of this user was found: it is ${NOT_FOUND}.`);
  if (hasCommand && !context.options.flag("json")) {
    context.printError(
      "masterd: note: this does not reload the program; `masterd program reload` does",
    );
  }
  const kinds = daemons.map(({ result }) => result.kind);
  if (kinds.includes("rejected")) return EXIT_CONFIGURATION;
  return kinds.length === 0 || kinds.includes("failed") ? EXIT_FAILED : EXIT_OK;
}

function formatRows(rows: readonly ReloadRow[]): string {
  const cells = rows.flatMap(({ host, role, pid, result }) =>
    describe(result).map((line, index) =>
      index === 0 ? [host, role, pid, line] : ["", "", "", line]
    )
  );
  const lines = [table(["HOST", "DAEMON", "PID", "RESULT"], cells)];
  if (rows.some(({ result }) => result.kind === "rejected")) {
    lines.push(
      "A daemon that rejects a configuration keeps its previous one. Fix the problem, and reload again.",
    );
  } else if (
    rows.some(({ result }) => result.kind === "reloaded" && result.needsRestart.length > 0)
  ) {
    lines.push("To apply the changes that need a restart: masterd rolling-restart");
  }
  return lines.join("\n");
}

function describe(result: ReloadRow["result"]): string[] {
  if (result.kind !== "reloaded") {
    return result.problems.map((problem) => `${result.kind}: ${problem}`);
  }
  const lines = [
    ...result.applied.map((name) => `applied: ${name}`),
    ...result.needsRestart.map((name) => `needs a restart: ${name}`),
  ];
  return lines.length > 0 ? lines : ["no changes"];
}
