import { resolve } from "node:path";
import { delay, untilTickMs } from "../base/async/delay.ts";
import type { Configuration } from "../config/configuration.ts";
import { type RequiredFile, requiredFiles } from "../config/required_files/required_files.ts";
import type { CommandUser } from "../supervisor/launch/command_user.ts";
import { findMissingFiles, type MissingFile } from "../supervisor/launch/program_check.ts";
import type { Program } from "../supervisor/program.ts";
import type { DefectText, ProgramDefect } from "./policy/defects.ts";

const INTERVAL_MS = 10_000;

/** Checks regularly whether this master could start its command, so that a failover is not the first to find out. */
export async function watchProgram(
  configuration: () => Configuration,
  { program, user, onResult }: {
    program?: Program;
    user?: CommandUser;
    onResult: (problem: ProgramDefect | undefined) => void;
  },
  signal: AbortSignal,
): Promise<void> {
  const findDefect = async () => {
    const obstacle = await program?.findObstacle?.(signal);
    if (obstacle) return { ...obstacle, isCertain: true };
    const directory = Deno.cwd();
    const files = requiredFiles(configuration(), directory);
    const [missing] = await findMissingFiles(files, { cwd: ".", user, signal });
    return missing && describe(missing, { directory, user });
  };
  while (true) {
    await findDefect().then(
      onResult,
      // A check that fails on a busy host says nothing about the program.
      () => {},
    );
    await delay(untilTickMs(INTERVAL_MS), { signal });
  }
}

function describe(
  { kind, path, key, problem, isOfCommandUser }: MissingFile<RequiredFile>,
  { directory, user }: { directory: string; user?: CommandUser },
): DefectText {
  const place = kind === "program" && !path.includes("/") ? path : resolve(directory, path);
  const who = user && isOfCommandUser ? `the user ${user.name}` : "the master's user";
  const [verb, remedy] = kind === "program"
    ? ["run", `Install ${place} on`]
    : ["read", `Copy ${place} to`];
  return {
    reason: `it cannot ${verb} ${place}: ${problem}`,
    advice: `${remedy} that host and let ${who} ${verb} it, or correct ${key.name}`,
  };
}
