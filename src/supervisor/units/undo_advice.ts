/** What an operator must do about a resource whose stop has failed. It travels in the reason of a failed cleanup. */
import { quoted } from "../../base/text/shell_word.ts";

const ADVICE = "; undo its work, and run systemctl reset-failed ";

export function withUndoAdvice(fact: string, unit: string): string {
  return fact + ADVICE + quoted(unit);
}

/** For a leader that starts its units again. Undoing the work of a resource would then end the service. */
export function withoutUndoAdvice(reason: string): string {
  return reason.replaceAll(new RegExp(`${ADVICE}[^\\s;,)]+`, "g"), "");
}
