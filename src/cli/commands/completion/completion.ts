import type { CommandContext } from "../../command_context.ts";
import { UsageError } from "../../errors.ts";
import { EXIT_OK } from "../../../base/exit_codes.ts";
import { runTool } from "../../../os/run_tool.ts";
import { suggestion } from "../../suggestion.ts";
import bash from "./bash.sh" with { type: "text" };
import { findCandidates } from "./candidates.ts";
import fish from "./masterd.fish" with { type: "text" };
import zsh from "./masterd.zsh" with { type: "text" };

const SCRIPTS: Readonly<Record<string, string>> = { bash, zsh, fish };
const LIST_LIMIT_MS = 5000;

export function completion(context: CommandContext): Promise<number> {
  const shell = context.options.operands[0]!;
  const names = Object.keys(SCRIPTS);
  if (!names.includes(shell)) {
    const meant = suggestion(shell, names);
    const hint = meant === undefined ? names.join(", ") : `did you mean ${meant}?`;
    throw new UsageError(`no completion for ${shell}: ${hint}`);
  }
  context.print(SCRIPTS[shell]!.trimEnd());
  return Promise.resolve(EXIT_OK);
}

/** Prints the kind and the prefix of the candidates, and then one per line. Saved scripts rely on this format. */
export async function complete({ options, print }: CommandContext): Promise<number> {
  const [program, ...typed] = options.list("");
  const { kind, prefix, words } = await findCandidates(typed, async (args) => {
    return await runTool([program!, ...args], { cwd: ".", timeoutMs: LIST_LIMIT_MS })
      .then(({ stdout }) => stdout.split("\n").filter(Boolean), () => []);
  });
  print([`${kind} ${prefix}`, ...words].join("\n"));
  return EXIT_OK;
}
