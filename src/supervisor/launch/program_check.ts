import { withLimit } from "../../base/async/abortable.ts";
import { confined, type Confinement } from "./confinement.ts";
import requireProgram from "./require_program.sh" with { type: "text" };

/** Why a program cannot be executed, from the digit that `refuse` was called with. */
export function programProblem(digit: string): string | undefined {
  switch (digit) {
    case "2":
      return "no such file";
    case "3":
      return "it is not a file that this user may execute";
    case "4":
      return "no directory in PATH contains a program with this name";
  }
}

const CHECK_SCRIPT = `${requireProgram}cd -- "$2" 2>/dev/null && require_program "$1"`;
const LIMIT_MS = 5000;

/** Why a command that is started in `cwd` cannot run this program; undefined if it can. */
export async function findProgramProblem(
  program: string,
  { cwd, user, signal }: Pick<Confinement, "user"> & { cwd: string; signal?: AbortSignal },
): Promise<string | undefined> {
  const [first, ...args] = confined(["/bin/sh", "-c", CHECK_SCRIPT, "sh", program, cwd], { user });
  const { stdout } = await withLimit(
    (limited) =>
      new Deno.Command(first, {
        args,
        stdin: "null",
        stderr: "null",
        signal: limited,
      }).output(),
    { act: `Looking for ${program}`, timeoutMs: LIMIT_MS, signal },
  );
  return programProblem(new TextDecoder().decode(stdout));
}
