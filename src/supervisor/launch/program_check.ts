import { dirname } from "node:path";
import { runTool } from "../../os/run_tool.ts";
import { confined, type Confinement } from "./confinement.ts";
import { withoutComments } from "./shell.ts";
import provisionScript from "./may_be_provided.sh" with { type: "text" };
import requireFiles from "./require_files.sh" with { type: "text" };
import requireProgram from "./require_program.sh" with { type: "text" };

/** Why a file cannot be executed or read, from the digit that `refuse` was called with. */
export function programProblem(digit: string): string | undefined {
  switch (digit) {
    case "2":
      return "no such file";
    case "3":
      return "it is not a file that this user may execute";
    case "4":
      return "no directory in PATH contains a program with this name";
    case "6":
      return "permission denied";
  }
}

/** A file without which a command would fail. */
export interface FileNeed {
  readonly kind: "program" | "script" | "configuration";
  /** A program without a slash is searched in PATH. */
  readonly path: string;
  /** Otherwise it is for the user of this process. */
  readonly isOfCommandUser?: boolean;
  /** How to tell that something that runs earlier provides it. */
  readonly provision?: {
    readonly mayBeMounted: boolean;
    readonly scripts: readonly string[];
    /** It counts as provided if one of the scripts contains one of these texts. */
    readonly clues: readonly string[];
  };
}

export type MissingFile<Need extends FileNeed> = Need & { readonly problem: string };

type Place = Pick<Confinement, "user"> & { cwd: string; signal?: AbortSignal };

const LIMIT_MS = 5000;

/** Why a command that is started in `cwd` cannot run this program; undefined if it can. */
export async function findProgramProblem(path: string, place: Place): Promise<string | undefined> {
  const [missing] = await findMissingFiles(
    [{ kind: "program", path, isOfCommandUser: true }],
    place,
  );
  return missing?.problem;
}

/** Looks for the files in other processes, because a disk can hang. `user` is that of the command. */
export async function findMissingFiles<Need extends FileNeed>(
  needs: readonly Need[],
  place: Place,
): Promise<MissingFile<Need>[]> {
  const missing: MissingFile<Need>[] = [];
  const byUser = Map.groupBy(needs, (need) => need.isOfCommandUser ? place.user : undefined);
  for (const [user, files] of byUser) {
    const args = files.flatMap(({ kind, path }) => [kind, path]);
    const digits = await run(requireProgram + requireFiles, args, { ...place, user });
    for (const [index, file] of files.entries()) {
      const problem = programProblem(digits[index] ?? "");
      if (problem && !await mayBeProvided(file, place)) missing.push({ ...file, problem });
    }
  }
  return missing;
}

async function mayBeProvided({ path, provision }: FileNeed, place: Place): Promise<boolean> {
  if (provision === undefined) return false;
  const { mayBeMounted, clues, scripts } = provision;
  const args = [mayBeMounted ? dirname(path) : "", clues.join("\n"), ...scripts];
  return (await run(provisionScript, args, { ...place, user: undefined })).some(Boolean);
}

/** Returns the lines of its output; none if the directory cannot be entered. */
async function run(
  script: string,
  args: string[],
  { cwd, user, signal }: Place,
): Promise<string[]> {
  // A command of another user also starts in a directory that it could not enter.
  const text = `[ "$0" = . ] || cd -- "$0" >/dev/null || exit\n${withoutComments(script)}`;
  const check = confined(["/bin/sh", "-c", text, cwd, ...args], { user });
  const act = `Looking for ${args[1]}`;
  const { stdout } = await runTool(check, { act, cwd: ".", timeoutMs: LIMIT_MS, signal });
  return stdout.split("\n");
}
