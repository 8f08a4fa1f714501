import { element, scrollRegion } from "./element.js";
import { timeText } from "./format.js";
import { prose } from "./prose.js";
/** @import { JournalEntry } from "./types.ts" */

const SHOWN = 60;

/**
 * The events that this master observed, newest first.
 * @param {readonly JournalEntry[]} journal oldest first
 * @param {number} nowMs
 */
export function renderJournal(journal, nowMs) {
  if (journal.length === 0) return [element("p", { class: "muted" }, "No events yet.")];
  const items = journal.slice(-SHOWN).reverse().map(({ id, at, kind, message }) =>
    element(
      "li",
      { key: id },
      element("time", { datetime: at }, timeText(at, nowMs)),
      element("span", { class: `kind ${kind}` }, kind),
      element("span", {}, ...prose(message, nowMs)),
    )
  );
  return [
    scrollRegion("Events", element("ol", { class: "journal" }, ...items)),
  ];
}
