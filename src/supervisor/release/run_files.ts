import { tmpdir } from "node:os";
import { join } from "node:path";
import { createLogger, type Logger } from "../../base/log/logger.ts";
import { releaseSession } from "./release_session.ts";
import { StartError } from "../../base/start_error.ts";

/** Enough for the end of another release. A lock that is held for longer belongs to a running command. */
const LOCK_LIMIT_MS = 200;
/** The command starts after this time, even if ZooKeeper does not respond. */
const CLOSE_LIMIT_MS = 2000;

/**
 * Returns a new path for the session file of `masterd run`, in a directory that only this user can read. First closes
 * the sessions in the files of runs that were killed together with their guard: a program that is started again must
 * not find its own ephemeral nodes.
 */
export async function newRunFile(
  { logger, signal }: { logger: Logger; signal: AbortSignal },
): Promise<string> {
  const directory = await privateDirectory();
  const files = [...Deno.readDirSync(directory)].map(({ name }) => join(directory, name));
  await Promise.all(files.map((file) => releaseDeadRun(file, { logger, signal })));
  return join(directory, `${crypto.randomUUID()}.session`);
}

async function releaseDeadRun(
  file: string,
  { logger, signal }: { logger: Logger; signal: AbortSignal },
): Promise<void> {
  const outcome = await releaseSession(file, {
    // Its messages do not say that they concern an earlier run.
    logger: createLogger("release", { level: "off" }),
    signal,
    lockLimitMs: LOCK_LIMIT_MS,
    closeLimitMs: CLOSE_LIMIT_MS,
  });
  if (outcome.kind === "processes-left") {
    logger.error("processes of an earlier run survive SIGKILL", { reason: outcome.reason });
  } else if (outcome.kind === "untracked") {
    logger.warn("processes of an earlier run may be alive", { reason: outcome.reason });
  } else if (outcome.kind === "unreachable") {
    logger.warn("cannot close the ZooKeeper sessions of an earlier run, they will expire", {
      error: outcome.error,
    });
  }
  // One attempt is enough: when the servers respond again, the sessions will have expired.
  if (["unreachable", "unusable", "untracked"].includes(outcome.kind)) {
    // If the file remains, the next run tries again.
    await Deno.remove(file).catch(() => {});
  }
}

async function privateDirectory(): Promise<string> {
  const name = `masterd-run-${Deno.uid()}`;
  // `su` and `sudo` can keep the TMPDIR of another user, which is not writable.
  const path = await createIn(tmpdir(), name).catch(() => createIn("/tmp", name)).catch((cause) => {
    const message = "Cannot create a temporary directory: set TMPDIR, or use --session-file";
    throw new StartError(message, { cause });
  });
  const { isDirectory, uid, mode } = await Deno.lstat(path);
  if (isDirectory && uid === Deno.uid() && (mode! & 0o077) === 0) return path;
  throw new StartError(
    `${path} is not a directory that only this user can read; delete it, or use --session-file`,
  );
}

async function createIn(parent: string, name: string): Promise<string> {
  const path = join(parent, name);
  await Deno.mkdir(path, { mode: 0o700 }).catch((error) => {
    if (!(error instanceof Deno.errors.AlreadyExists)) throw error;
  });
  return path;
}
