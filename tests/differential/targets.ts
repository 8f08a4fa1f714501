import type { RandomSource } from "../support/random_source.ts";

const NAMES = ["a", "b", "c"];
const ROOT = "/";
const ODD_PATHS = [
  "/",
  "",
  "/a/",
  "//",
  "a",
  "/zookeeper",
  "/zookeeper/quota/a",
  "/zookeeper/config",
  "/a\u0000",
  "/./a",
  "/..",
];
// How many of the newest paths are reused; sequential names would not be hit by chance.
const REMEMBERED = 30;
// Most watches fire soon.
const WATCHES_REMEMBERED = 5;

/** The small set of paths that a program uses, so that its clients interact often. */
export class Targets {
  readonly #random: RandomSource;
  #created: string[] = [];
  #latest = ROOT;
  readonly #watched = new Map<number, string[]>();

  constructor(random: RandomSource) {
    this.#random = random;
  }

  /** The nodes created or changed last. */
  get latest(): string {
    return this.#latest;
  }

  changed(path: string): void {
    this.#latest = path;
  }

  created(path: string): void {
    this.#latest = path;
    this.#created.push(path);
    if (this.#created.length > REMEMBERED) this.#created.shift();
  }

  watched(client: number, path: string): void {
    const paths = this.#watched.get(client) ?? [];
    this.#watched.set(client, [...paths, path].slice(-WATCHES_REMEMBERED));
  }

  deleted(path: string): void {
    this.#created = this.#created.filter((other) => other !== path);
  }

  any(): string {
    if (this.#created.length > 0 && this.#random.below(3) > 0) return this.#known();
    if (this.#random.below(20) === 0) return this.#pick(ODD_PATHS);
    return Array.from({ length: 1 + this.#random.below(3) }, () => `/${this.#pick(NAMES)}`).join(
      "",
    );
  }

  /** A path to create, mostly one with an existing parent. */
  newPath(): string {
    const kind = this.#random.below(6);
    if (kind === 0) return this.any();
    const parent = kind < 3 || this.#created.length === 0 ? "" : this.#known();
    return `${parent}/${this.#pick(NAMES)}`;
  }

  /** Usually an existing node without children. */
  existingPath(): string {
    if (this.#created.length === 0 || this.#random.below(4) === 0) return this.any();
    const some = Array.from({ length: 4 }, () => this.#known());
    return some.reduce((one, other) => depth(other) > depth(one) ? other : one);
  }

  /** A path to watch: one that others use, its parent, or one that may be created next. */
  view(): string {
    const kind = this.#random.below(3);
    if (kind === 0) return this.newPath();
    const path = this.any();
    return kind === 1 ? path : path.slice(0, path.lastIndexOf("/")) || ROOT;
  }

  /** Usually a path that the client watches. */
  watchedBy(client: number): string {
    const paths = this.#watched.get(client) ?? [];
    return paths.length > 0 && this.#random.below(4) > 0 ? this.#pick(paths) : this.any();
  }

  /** A prefix of a path, which may end within a name. */
  prefix(): string {
    const path = this.any();
    return this.#random.below(2) === 0 ? path : path.slice(0, this.#random.below(path.length + 1));
  }

  #known(): string {
    return this.#pick(this.#created);
  }

  #pick(list: readonly string[]): string {
    return list[this.#random.below(list.length)]!;
  }
}

function depth(path: string): number {
  return path.split("/").length;
}
