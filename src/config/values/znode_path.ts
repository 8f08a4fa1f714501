import { invalidText } from "../../base/config_error.ts";

// Characters that ZooKeeper rejects in a path: control characters, surrogates, private use, specials.
// deno-lint-ignore no-control-regex
const INVALID_CHARACTER = /[\u0000-\u001f\u007f-\u009f\ud800-\uf8ff\ufff0-\uffff]/;

/** Joins the parts of a znode path, with or without slashes at their ends. Returns `/` if all are empty. */
export function joinZnodePath(...parts: readonly string[]): string {
  const trimmed = parts.map((part) => part.replace(/^\/+|\/+$/g, "")).filter((part) => part !== "");
  return `/${trimmed.join("/")}`;
}

/** Parses a znode path and returns it as `/name` or `/several/names`. Slashes at the ends are optional. */
export function parseZnodePath(text: string): string {
  const path = joinZnodePath(text.trim());
  if (path === "/") return path;
  if (INVALID_CHARACTER.test(path)) {
    throw invalidText(
      text,
      "contains characters that ZooKeeper does not allow in a path; remove them",
    );
  }
  const bad = path.slice(1).split("/").find((name) => ["", ".", ".."].includes(name));
  if (bad === undefined) return path;
  throw invalidText(
    text,
    `has the path part ${JSON.stringify(bad)}, which ZooKeeper does not allow; ` +
      `write a path such as /cluster_one`,
  );
}
