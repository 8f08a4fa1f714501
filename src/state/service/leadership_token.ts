import { randomBytes } from "node:crypto";
import { dirname } from "node:path";
import { digestOf } from "../../auth/tokens.ts";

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
    // Overwriting the old file would follow a symbolic link and keep a wrong mode.
    const newPath = `${path}.${crypto.randomUUID()}`;
    try {
      Deno.writeTextFileSync(newPath, `${this.#token}\n`, { createNew: true, mode: 0o600 });
      if (ownerId !== undefined) Deno.chownSync(newPath, ownerId, null);
      Deno.renameSync(newPath, path);
    } catch (error) {
      remove(newPath).catch(() => {});
      throw error;
    }
  }

  /** Deletes the file of a dead master. Its token is no longer valid. */
  static async forget(path: string): Promise<void> {
    await remove(path).catch(() => {});
  }

  /** Deletes the file. The token becomes invalid even if that fails. */
  async [Symbol.asyncDispose](): Promise<void> {
    await remove(this.path).catch(() => {});
  }
}

async function remove(path: string): Promise<void> {
  try {
    await Deno.remove(path);
  } catch (error) {
    if (!(error instanceof Deno.errors.NotFound)) throw error;
  }
}
