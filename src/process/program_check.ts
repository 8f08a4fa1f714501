import { withLimit } from "../async/abortable.ts";
import { confined, type Confinement } from "./confinement.ts";

/**
 * Shell functions that check the program of a command before it starts. `require_program PROGRAM` returns if this
 * user may execute it; otherwise it calls `refuse` with a digit, which `programProblem()` explains.
 */
export const REQUIRE_PROGRAM = `
may_run() { [ -f "$1" ] && [ -x "$1" ]; }

require_program() {
  case $1 in
    */*)
      if may_run "$1"; then return; fi
      if [ -e "$1" ]; then refuse 3; else refuse 2; fi
      ;;
  esac
  masterd_directories=\${PATH-/bin:/usr/bin}:
  while [ -n "$masterd_directories" ]; do
    masterd_text=\${masterd_directories%%:*}
    masterd_directories=\${masterd_directories#*:}
    if may_run "\${masterd_text:-.}/$1"; then return; fi
  done
  refuse 4
}
`;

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

const CHECK_SCRIPT = `
refuse() {
  printf %s "$1"
  exit
}
${REQUIRE_PROGRAM}
cd -- "$2" 2>/dev/null || exit 0
require_program "$1"
`;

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
