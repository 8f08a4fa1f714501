import type { Bytes } from "../../../state/storage/storage.ts";
import type { StateCommandContext } from "./state_command.ts";

/** Shows the progress of a long operation. */
export interface Progress extends Disposable {
  /** In bytes. */
  update(done: number, total: number): void;
}

const SILENT: Progress = { update: () => {}, [Symbol.dispose]: () => {} };

/** Returns a progress bar, or an object without effect if there is no terminal or the output is JSON. */
export async function openProgress(
  title: string,
  { context: { terminal }, isJson }: Pick<StateCommandContext, "context" | "isJson">,
): Promise<Progress> {
  if (terminal === undefined || isJson) return SILENT;
  const { ProgressBar } = await import("./progress_bar.ts");
  return new ProgressBar(title, terminal);
}

/** Shows a progress bar while an operation runs. */
export async function showingProgress<T>(
  { title, run }: { title: string; run: StateCommandContext },
  act: (onProgress: Progress["update"]) => Promise<T>,
): Promise<T> {
  using progress = await openProgress(title, run);
  return await act((done, total) => progress.update(done, total));
}

/** Passes a content on and shows the progress, unless the total length is unknown. */
export async function* withProgress(
  content: Bytes,
  { progress, total }: { progress: Progress; total: number | undefined },
): AsyncGenerator<Uint8Array, void, void> {
  let done = 0;
  for await (const chunk of content) {
    done += chunk.length;
    if (total !== undefined) progress.update(done, total);
    yield chunk;
  }
}
