import { FileProgram, type FileReply, type FileRequest } from "./file_program.ts";
import type { FileCalls } from "./file_system.ts";

const URL_OF_PROGRAM = `data:text/javascript,${
  encodeURIComponent(`new (${FileProgram})(globalThis);`)
}`;

/** Error code of calls that were pending when the worker ended. */
const ENDED = "ECANCELED";

/** Starts and calls the worker that opens files. The worker uses about 15 MB of memory. */
export class FileWorker implements Disposable {
  readonly #worker: Worker;
  readonly #pending = new Map<number, PromiseWithResolvers<unknown>>();
  readonly #onEnd: () => void;
  #lastId = 0;

  /** Calls `onEnd` if the worker ends because of an error. */
  constructor(onEnd: () => void) {
    this.#onEnd = onEnd;
    this.#worker = new Worker(URL_OF_PROGRAM, { type: "module", name: "masterd-files" });
    this.#worker.onmessage = ({ data }: MessageEvent<FileReply>) => this.#settle(data);
    this.#worker.onerror = (event) => {
      event.preventDefault();
      this.#end(event.message);
    };
  }

  call<K extends keyof FileCalls>(
    call: K,
    ...args: Parameters<FileCalls[K]>
  ): ReturnType<FileCalls[K]> {
    this.#lastId += 1;
    const pending = Promise.withResolvers<unknown>();
    this.#pending.set(this.#lastId, pending);
    // A message would contain the whole buffer of which the bytes are a part.
    const copies = args.map((arg) => arg instanceof Uint8Array ? new Uint8Array(arg) : arg);
    const request: FileRequest = { id: this.#lastId, call, args: copies };
    this.#worker.postMessage(
      request,
      copies.flatMap((arg) => arg instanceof Uint8Array ? [arg.buffer] : []),
    );
    return pending.promise as ReturnType<FileCalls[K]>;
  }

  /** Terminates the worker, even if it hangs, and closes its files. */
  [Symbol.dispose](): void {
    this.#worker.terminate();
    this.#fail("The storage was closed");
  }

  #settle(reply: FileReply): void {
    const pending = this.#pending.get(reply.id);
    this.#pending.delete(reply.id);
    if ("value" in reply) return pending?.resolve(reply.value);
    pending?.reject(Object.assign(new Error(), reply.failure));
  }

  #end(message: string): void {
    this.#worker.terminate();
    this.#onEnd();
    this.#fail(`The file worker ended: ${message}`);
  }

  #fail(message: string): void {
    for (const { reject } of this.#pending.values()) {
      reject(Object.assign(new Error(message), { code: ENDED }));
    }
    this.#pending.clear();
  }
}
