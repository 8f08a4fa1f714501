import { splitWords } from "./argv.ts";
import { invalidText } from "../../base/config_error.ts";
import { parseText } from "./plain_values.ts";

/** Parses ssh options that are separated by blanks and quoted as in a shell. Nothing is expanded. */
export function parseSshOptions(text: string): readonly string[] {
  return splitWords(parseText(text), invalidOptions);
}

/** Checks ssh options that are written as a list. */
export function checkSshOptions(options: readonly string[]): readonly string[] {
  // The scripts read one option per line.
  return options.map(parseText);
}

function invalidOptions(text: string, fact: string) {
  return invalidText(text, `${fact}; write for example -p 2222 -i '/home/a b/key'`);
}
