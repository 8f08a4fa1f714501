import { ownProgram } from "../../../os/own_program.ts";
import { prepareRelease, releaseSession } from "../../../supervisor/release/release_session.ts";
import { aborted } from "../../../base/async/abortable.ts";
import { createLogger } from "../../../base/log/logger.ts";
import { runGuard } from "../../../supervisor/guard/guard.ts";
import { runAddressGuard } from "../../../supervisor/virtual_ip/address_guard.ts";
import { LineWriter, readChunks } from "../../../base/text/lines.ts";
import { DaemonLog } from "../../../os/log/daemon_log.ts";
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
  if (options.flag("addresses")) {
    await runAddressGuard(readChunks(Deno.stdin), new LineWriter(Deno.stdout));
    return EXIT_OK;
  }
  // Standard error would stay the old file after a rotation.
  await using log = new DaemonLog(context.environment.MASTERD_LOG_FILE);
  const logger = createLogger("guard", { write: log.write });
  const sessionFile = options.text("session-file");
  const finished = new AbortController();
  const preparing = sessionFile && prepareRelease(sessionFile, finished.signal);
  await runGuard({
    input: readChunks(Deno.stdin),
    output: new LineWriter(Deno.stdout),
    logger,
    confinement: {
      dropsNetAdmin: options.flag("drop-net-admin"),
      user: options.parsed("user", JSON.parse),
      withheld: options.list("unset"),
    },
    afterDaemonDeath: async ({ id }, { remains, inputEnded }) => {
      if (sessionFile === undefined) return;
      // Each step of the release has a timeout of its own.
      const { signal } = new AbortController();
      const release = () =>
        releaseSession(sessionFile, { logger, signal, guarded: { id, remains } });
      if ((await release()).kind !== "still-held" || inputEnded.aborted) return;
      // A thread of the dead daemon waits for a disk, and keeps the lock meanwhile.
      await aborted(inputEnded);
      await release();
    },
    release: { program: ownProgram(), sessionFile },
  });
  finished.abort();
  await preparing;
  return EXIT_OK;
}
