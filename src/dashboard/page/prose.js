import { element } from "./element.js";
import { timeText } from "./format.js";

const UTC_TIME = /\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?Z/g;

/**
 * Renders a sentence that was written for a terminal: text in backticks becomes code, and other times become local.
 * @param {string} text
 * @param {number} nowMs
 */
export function prose(text, nowMs) {
  return text.split(/`([^`]+)`/).map((part, index) =>
    index % 2 === 0
      ? part.replace(UTC_TIME, (iso) => timeText(iso, nowMs))
      : element("code", {}, part)
  );
}
