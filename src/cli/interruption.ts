import type { CommandContext } from "./command_context.ts";
import { errorMessage } from "./errors.ts";

const SIGNALS = [["SIGINT", 130], ["SIGTERM", 143]] as const;

/** Aborts a signal on SIGINT and SIGTERM, so that a command can clean up, until this object is disposed. */
export class Interruption implements Disposable {
  readonly #controller = new AbortController();
  readonly #listeners = new DisposableStack();
  readonly signal: AbortSignal = this.#controller.signal;
  /** The exit code for the received signal; undefined if there was none. */
  exitCode: number | undefined;

  constructor() {
    for (const [name, code] of SIGNALS) {
      const onSignal = () => {
        this.exitCode ??= code;
        this.#controller.abort(new Error(`Interrupted by ${name}`));
      };
      Deno.addSignalListener(name, onSignal);
      this.#listeners.defer(() => Deno.removeSignalListener(name, onSignal));
    }
  }

  [Symbol.dispose](): void {
    this.#listeners.dispose();
  }
}

/**
 * Runs a command until it returns its exit code. If it fails because it is interrupted, this prints what `explain`
 * returns, and the exit code is that of the signal.
 */
export async function interruptible(
  context: Pick<CommandContext, "printError">,
  act: (signal: AbortSignal, interruption: Interruption) => Promise<number>,
  explain: (error: unknown) => string | undefined = errorMessage,
): Promise<number> {
  using interruption = new Interruption();
  try {
    return await act(interruption.signal, interruption);
  } catch (error) {
    if (interruption.exitCode === undefined) throw error;
    const message = explain(error);
    if (message !== undefined) context.printError(`masterd: ${message}`);
    return interruption.exitCode;
  }
}
