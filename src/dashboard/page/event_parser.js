/** @import { ServerSentEvent } from "./types.ts" */

/** Parses a stream of Server-Sent Events that arrives in pieces of any size. */
export class EventParser {
  #rest = "";
  #type = "";
  /** @type {string | undefined} */
  #id;
  /** @type {string[]} */
  #data = [];

  /**
   * Returns the events that this piece completes.
   * @param {string} text
   * @returns {ServerSentEvent[]}
   */
  push(text) {
    // After a carriage return at the end, the next piece may start with the line feed that belongs to it.
    const lines = (this.#rest + text).split(/\r\n|\n|\r(?!$)/);
    this.#rest = lines.pop() ?? "";
    return lines.flatMap((line) => this.#line(line));
  }

  /**
   * @param {string} line
   * @returns {ServerSentEvent[]}
   */
  #line(line) {
    if (line === "") return this.#end();
    const [, name, value = ""] = /^([^:]*)(?:: ?(.*))?$/s.exec(line) ?? [];
    if (name === "event") this.#type = value;
    else if (name === "data") this.#data.push(value);
    else if (name === "id") this.#id = value;
    return [];
  }

  #end() {
    const event = { type: this.#type || "message", id: this.#id, data: this.#data.join("\n") };
    const isEmpty = this.#data.length === 0;
    this.#type = "";
    this.#id = undefined;
    this.#data = [];
    return isEmpty ? [] : [event];
  }
}
