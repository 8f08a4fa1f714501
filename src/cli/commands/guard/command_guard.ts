import { ownProgram } from "../../../os/own_program.ts";
import {
  noteLateCleanup,
  prepareRelease,
  releaseSession,
} from "../../../supervisor/release/release_session.ts";
import { aborted } from "../../../base/async/abortable.ts";
import { createLogger } from "../../../base/log/logger.ts";
import { runGuard } from "../../../supervisor/guard/guard.ts";
import { LineWriter, readChunks } from "../../../base/text/lines.ts";
import { DaemonLog } from "../../../os/log/daemon_log.ts";
import type { CommandContext } from "../../command_context.ts";

/** Guards a command, and releases the session of its daemon if that dies. */
export async function guardCommand(context: CommandContext): Promise<void> {
  const { options } = context;
  // Standard error would stay the old file after a rotation.
  await using log = new DaemonLog(context.environment.MASTERD_LOG_FILE);
  const logger = createLogger("guard", { write: log.write });
  const sessionFile = options.text("session-file");
  const finished = new AbortController();
  const preparing = sessionFile && prepareRelease(sessionFile, finished.signal);
  let noting: Promise<void> | undefined;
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
    onDeadline: (remains) => {
      if (sessionFile) {
        noting = noteLateCleanup(sessionFile, { remains, logger, signal: finished.signal });
      }
    },
    release: { program: ownProgram(), sessionFile },
  });
  await noting;
  finished.abort();
  await preparing;
}
