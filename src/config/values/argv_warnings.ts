import type { Argv } from "../../supervisor/command_options.ts";
import { containsSecret } from "../secrets.ts";

/** Warns of secrets and of shell syntax in a command. The warnings do not contain the secrets. */
export function argvWarnings(argv: Argv): string[] {
  return [...secretWarnings(argv), ...shellWarnings(argv)];
}

function* secretWarnings(argv: Argv): Generator<string> {
  for (const [index, word] of argv.entries()) {
    if (!containsSecret(word, argv[index + 1])) continue;
    yield `word ${index + 1} looks like a secret, which all users of this machine can see in the ` +
      "process list; let the program read it from a file";
  }
}

const OPERATOR = /^(?:&&?|\|\|?|[012]?>>?|<|2>&1)$/;
const EXPANSION = /^~\/|^\$\{?[A-Za-z_]/;

function* shellWarnings(argv: Argv): Generator<string> {
  const found = argv.find((word) => OPERATOR.test(word) || EXPANSION.test(word));
  if (found === undefined) return;
  yield `${JSON.stringify(found)} is passed to the program unchanged, because no shell runs the ` +
    "command; to use a shell, write sh -c '…'";
}
