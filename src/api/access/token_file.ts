import { abortable } from "../../base/async/abortable.ts";
import { delay, untilTickMs } from "../../base/async/delay.ts";
import type { Configuration } from "../../config/configuration.ts";
import { TokenError } from "./token_header.ts";
import type { Logger } from "../../base/log/logger.ts";
import { readSecretFile, SecretFileError } from "../../auth/secret_file.ts";
import { type TokenRole, Tokens } from "../../auth/tokens.ts";
import { fileVersion } from "../../os/files.ts";
import { StartError } from "../../base/start_error.ts";

type AccessConfiguration = Pick<Configuration, "tokenFile" | "isReadProtected">;

const CHECK_INTERVAL_MS = 1000;
/** Daemons use a changed file after two checks. The third is a reserve. */
export const TOKENS_RELOADED_MS = 3 * CHECK_INTERVAL_MS;

/**
 * Reads masterd.token-file, which must have a token for `role` if that is given.
 * @throws {StartError}
 */
export async function readTokens(path: string, role?: TokenRole): Promise<Tokens> {
  let reason = `it has no token with the role ${role}`;
  try {
    const tokens = new Tokens(await readSecretFile(path));
    if (role === undefined || tokens.for(role) !== undefined) return tokens;
  } catch (error) {
    reason = error instanceof SecretFileError ? error.reason : (error as SyntaxError).message;
  }
  throw new StartError(`Cannot use the token file ${path} (masterd.token-file): ${reason}`);
}

/**
 * The token with which a command of the CLI reads the status of masters. It also opens the saved files, and any program
 * may listen on the port of a master that is down. So only the configuration decides whether it is sent, never a reply.
 * @throws {TokenError} if it needs one and has none
 */
export async function readStatusToken(
  { tokenFile, isReadProtected }: AccessConfiguration,
): Promise<string | undefined> {
  if (tokenFile === undefined || !isReadProtected) return undefined;
  try {
    return (await readTokens(tokenFile, "read")).for("read");
  } catch (cause) {
    throw new TokenError((cause as Error).message, { cause });
  }
}

/** The tokens of a daemon, which follow the changes of their file. */
export class TokenFile {
  readonly #path: string;
  readonly #role: TokenRole | undefined;
  #tokens: Tokens;
  #version: string;

  /** Reads the file like `readTokens()`; undefined if none is configured. */
  static async open(path: string | undefined, role?: TokenRole): Promise<TokenFile | undefined> {
    if (path === undefined) return undefined;
    const version = await versionOf(path);
    return new TokenFile(path, { role, version, tokens: await readTokens(path, role) });
  }

  private constructor(path: string, read: { role?: TokenRole; version: string; tokens: Tokens }) {
    this.#path = path;
    this.#role = read.role;
    this.#version = read.version;
    this.#tokens = read.tokens;
  }

  get tokens(): Tokens {
    return this.#tokens;
  }

  /** Reads the file after each change, until the signal aborts. A mistake in it must not lock out the cluster. */
  async watch(
    { logger, onChange }: { logger: Logger; onChange?: () => void },
    signal: AbortSignal,
  ): Promise<void> {
    let seen = this.#version;
    let reported: string | undefined;
    while (true) {
      await delay(untilTickMs(CHECK_INTERVAL_MS), { signal });
      const before = seen;
      seen = await abortable(versionOf(this.#path), signal);
      // A file that has changed since the last check may be incomplete.
      if (seen === this.#version || seen !== before) continue;
      try {
        this.#tokens = await readTokens(this.#path, this.#role);
        this.#version = seen;
        logger.info("tokens reloaded", { names: this.#tokens.names.join() });
        onChange?.();
      } catch (error) {
        if (reported !== seen) {
          logger.error("the previous tokens remain valid", { error: error as Error });
        }
        reported = seen;
      }
    }
  }
}

// Unlike opening the file, this does not block the heartbeat if its file server is dead.
async function versionOf(path: string): Promise<string> {
  return fileVersion(await Deno.stat(path).catch(() => undefined));
}
