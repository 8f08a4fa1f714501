import { randomBytes } from "node:crypto";
import { dirname } from "node:path";
import { digestOf } from "../../auth/tokens.ts";
import { replaceFile } from "../../os/files.ts";

/** Gives the command access to the state during one leadership. */
export class LeadershipToken implements AsyncDisposable {
  /** The file with the token, for the command. */
  readonly path: string;
  readonly #token = randomBytes(32).toString("hex");
  readonly #digest = digestOf(this.#token);

  /** Only creates the token, so that this can be done before the leadership begins. */
  constructor(path: string) {
    this.path = path;
  }

  matches(candidate: string): boolean {
    return digestOf(candidate) === this.#digest;
  }

  /**
   * Replaces the file, which only its owner may read. A new leader waits for this, and synchronous calls need a
   * fraction of the time.
   */
  write(ownerId?: number): void {
    const { path } = this;
    Deno.mkdirSync(dirname(path), { recursive: true });
    replaceFile(path, `${this.#token}\n`, { mode: 0o600, ownerId });
  }

  /** Deletes the file of a dead master. Its token is no longer valid. */
  static async forget(path: string): Promise<void> {
    await Deno.remove(path).catch(() => {});
  }

  /** Deletes the file. The token becomes invalid even if that fails. */
  async [Symbol.asyncDispose](): Promise<void> {
    await Deno.remove(this.path).catch(() => {});
  }
}
