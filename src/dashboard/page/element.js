/** @typedef {Node | string | number | null | undefined | false} Child */
/** @typedef {Record<string, string | number | boolean | null | undefined>} Attributes */

/**
 * Creates an element. Strings are always inserted as text, so that untrusted text cannot become markup.
 * @template {keyof HTMLElementTagNameMap} T
 * @param {T} tag
 * @param {Attributes} attributes `key` identifies it among its siblings; null and false are omitted
 * @param {Child[]} children
 * @returns {HTMLElementTagNameMap[T]}
 */
export function element(tag, attributes = {}, ...children) {
  const created = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    if (value === null || value === undefined || value === false) continue;
    created.setAttribute(name === "key" ? "data-key" : name, value === true ? "" : String(value));
  }
  for (const child of children) {
    if (child === null || child === undefined || child === false) continue;
    created.append(child instanceof Node ? child : document.createTextNode(String(child)));
  }
  return created;
}

/**
 * A list of names and values; pairs without a value are omitted.
 * @param {readonly [string, Child][]} pairs
 */
export function factList(pairs) {
  const rows = pairs
    .filter(([, value]) => value !== null && value !== undefined && value !== false)
    .map(([name, value]) => element("div", {}, element("dt", {}, name), element("dd", {}, value)));
  return element("dl", { class: "facts" }, ...rows);
}

/**
 * A list that can be scrolled with the keyboard.
 * @param {string} label
 * @param {Node} list
 */
export function scrollRegion(label, list) {
  const attributes = { class: "scroll", role: "region", "aria-label": label, tabindex: 0 };
  return element("div", attributes, list);
}

/**
 * Shown instead of facts that only the leader reports.
 * @param {object | null} leader
 */
export function unknownText(leader) {
  const reason = leader === null ? "there is no leader" : "the leader does not answer this master";
  return element("p", { class: "muted" }, `Unknown: ${reason}.`);
}

/**
 * The element of the page with this id.
 * @param {string} id
 * @returns {HTMLElement}
 */
export function byId(id) {
  const found = document.getElementById(id);
  if (found === null) throw new Error(`The page has no element ${id}`);
  return found;
}
