import { runAddressGuard } from "../../../supervisor/virtual_ip/address_guard.ts";
import { LineWriter, readChunks } from "../../../base/text/lines.ts";
import type { CommandContext } from "../../command_context.ts";
import { EXIT_OK } from "../../../base/exit_codes.ts";

// The service manager sends these signals to all processes of a unit. The guard must ignore them and wait for the
// daemon, because it has to exit after its command to be able to kill it.
const IGNORED_SIGNALS = ["SIGTERM", "SIGINT", "SIGHUP", "SIGUSR1", "SIGUSR2"] as const;

/** Runs a command for the daemon that started this process, and kills it when the daemon requests it or dies. */
export async function guard(context: CommandContext): Promise<number> {
  const { options } = context;
  context.limitTo?.({ sasl: options.flag("sasl") });
  for (const name of IGNORED_SIGNALS) Deno.addSignalListener(name, () => {});
  const sessionFile = options.text("session-file");
  // Each kind of guard needs neither the code of the others, nor the memory for it.
  if (!options.flag("addresses")) await (await import("./command_guard.ts")).guardCommand(context);
  else if (sessionFile) {
    await (await import("./outer_guard.ts")).guardOutsideUnit(context, sessionFile);
  } else await runAddressGuard(readChunks(Deno.stdin), new LineWriter(Deno.stdout));
  return EXIT_OK;
}
