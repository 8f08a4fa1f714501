import { InvalidArgumentError } from "./errors.ts";

// ZooKeeper rejects control characters and code points that are not characters (PathUtils).
// deno-lint-ignore no-control-regex
export const REFUSED_CHARACTER = /[\u0000-\u001f\u007f-\u009f\ud800-\uf8ff\ufff0-\uffff]/;

/**
 * Validates a path by ZooKeeper's rules; the server would close the connection instead of naming
 * the mistake.
 * @throws {InvalidArgumentError}
 */
export function validatePath(path: string, options: { isSequential?: boolean } = {}): void {
  const fail = (why: string) => {
    throw new InvalidArgumentError(`Cannot use path ${JSON.stringify(path)}: ${why}`);
  };
  if (!path.startsWith("/")) fail("it does not start with a slash");
  const refused = REFUSED_CHARACTER.exec(path);
  if (refused !== null) fail(`it holds the character ${JSON.stringify(refused[0])}`);
  if (path === "/") return;
  // The name of a sequential node may be only its number: then the path ends with a slash.
  const names = (options.isSequential ? `${path}0` : path).slice(1).split("/");
  if (names.includes("")) fail("it has an empty name");
  if (names.includes(".") || names.includes("..")) fail("it has a relative name");
}

/** The path of the parent; the root is its own parent. */
export function parentPath(path: string): string {
  return path.slice(0, path.lastIndexOf("/")) || "/";
}

/** The path of a child. */
export function joinPath(parent: string, name: string): string {
  return parent === "/" ? `/${name}` : `${parent}/${name}`;
}

/** Converts between client paths and server paths, which include the chroot. */
export class Chroot {
  readonly #root: string;

  /** @param root a path, or "" or "/" for none */
  constructor(root: string) {
    this.#root = root === "/" ? "" : root;
  }

  /** The path for the server. A trailing slash, which is valid for sequential nodes, is kept. */
  toServer(path: string, options: { isSequential?: boolean } = {}): string {
    if (this.#root === "") return path;
    return path === "/" && !options.isSequential ? this.#root : this.#root + path;
  }

  /** The path for the client. A path outside the chroot, such as /zookeeper, is unchanged. */
  toClient(path: string): string {
    if (path === this.#root) return "/";
    return path.startsWith(`${this.#root}/`) ? path.slice(this.#root.length) : path;
  }
}
