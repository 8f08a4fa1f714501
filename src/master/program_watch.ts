import { resolve } from "node:path";
import { aborted } from "../async/abortable.ts";
import { delay } from "../async/delay.ts";
import type { Configuration } from "../config/configuration.ts";
import { contains } from "../config/saved_files.ts";
import type { CommandUser } from "../process/command_user.ts";
import { findProgramProblem } from "../process/program_check.ts";

const INTERVAL_MS = 10_000;

/** Checks regularly whether this master could start its command, so that a failover is not the first to find out. */
export async function watchProgram(
  { jobmanager: { command }, state: { files } }: Configuration,
  { user, onResult }: { user?: CommandUser; onResult: (problem: string | undefined) => void },
  signal: AbortSignal,
): Promise<void> {
  if (command === undefined) return await aborted(signal);
  const [program] = command.argv;
  const isRestored = files?.paths.values().some((path) => contains(path, resolve(program)));
  if (isRestored) return await aborted(signal);
  while (true) {
    await findProgramProblem(program, { cwd: ".", user, signal }).then(
      (problem) => onResult(problem && `it cannot run ${program}: ${problem}`),
      // A check that fails on a busy host says nothing about the program.
      () => {},
    );
    await delay(INTERVAL_MS, { signal });
  }
}
