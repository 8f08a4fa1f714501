import { REFUSED_CHARACTER } from "../../client/paths.ts";

/** Whether the path is valid by the rules of ZooKeeper's PathUtils. */
export function isValidPath(path: string): boolean {
  if (!path.startsWith("/") || REFUSED_CHARACTER.test(path)) return false;
  if (path === "/") return true;
  return path.slice(1).split("/").every((name) => name !== "" && name !== "." && name !== "..");
}

/**
 * Whether the path has a parent; a NUL character would end the path early (PrepRequestProcessor).
 */
export function hasParent(path: string): boolean {
  return path.includes("/") && !path.includes("\0");
}

/** The path of the parent in ZooKeeper's form: empty for the root. */
export function parentPath(path: string): string {
  return path.slice(0, path.lastIndexOf("/"));
}

/** The last component of the path. */
export function lastName(path: string): string {
  return path.slice(path.lastIndexOf("/") + 1);
}

/** The suffix of a sequential node: Java's `%010d`, in which the sign counts as a digit. */
export function sequenceSuffix(sequence: number): string {
  return sequence < 0
    ? `-${String(-sequence).padStart(9, "0")}`
    : String(sequence).padStart(10, "0");
}

/** A copy of the string: a slice would keep the whole path in memory. */
export function ownString(slice: string): string {
  return JSON.parse(JSON.stringify(slice));
}
