import { join } from "node:path";

/** A temporary directory of a test. */
export class TestDirectory implements AsyncDisposable {
  readonly #root: string;

  private constructor(root: string) {
    this.#root = root;
  }

  static async create(): Promise<TestDirectory> {
    return new TestDirectory(await Deno.makeTempDir({ prefix: "masterd_test_" }));
  }

  path(...names: string[]): string {
    return join(this.#root, ...names);
  }

  /** The names in it, sorted. */
  async names(): Promise<string[]> {
    return (await Array.fromAsync(Deno.readDir(this.#root))).map(({ name }) => name).sort();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Deno.remove(this.#root, { recursive: true });
  }
}
