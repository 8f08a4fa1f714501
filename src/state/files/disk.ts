import { abortable } from "../../base/async/abortable.ts";
import { AnySignal } from "../../base/async/any_signal.ts";
import { Semaphore } from "../../base/async/semaphore.ts";
import { monotonicNow } from "../../base/clock.ts";
import { type DiskCall, DiskProgram, type DiskReply, type DiskRequest } from "./disk_program.ts";
import { NativeProgram } from "./native_program.ts";

const URL_OF_PROGRAM = `data:text/javascript,${
  encodeURIComponent(
    `const program = new (${DiskProgram})(new (${NativeProgram})());
    const largeBuffers = ${largeBuffers};
    onmessage = ({ data }) => {
      const reply = program.answer(data);
      // An idle thread collects no garbage.
      for (const buffer of largeBuffers(data.batch)) buffer.transfer(0);
      postMessage(reply, largeBuffers(reply.values ?? []));
    };`,
  )
}`;

/** The daemon's thread copies the arguments and results of this many calls without a pause. */
const BATCH_SIZE = 1000;
/** Less than the limit of the last save. */
const STALL_MS = 15_000;
const WATCH_INTERVAL_MS = 250;

type Arguments<K extends DiskCall> = Parameters<DiskProgram[K]>;
type Result<K extends DiskCall> = ReturnType<DiskProgram[K]>;

interface CallOptions {
  signal?: AbortSignal;
  /** Fails once one call has taken this long, also an earlier one that this one waits for. */
  stallMs?: number;
}

export interface DiskOptions {
  stallMs?: number;
  /** Called before the thread is started, which blocks the calling one. Must not reject. */
  beforeStart?: (signal: AbortSignal) => Promise<void>;
}

interface Running {
  request: DiskRequest;
  reply: PromiseWithResolvers<DiskReply>;
  position: number;
  progressAt: number;
}

/**
 * Makes file system calls on its own thread, which starts with the first call and uses about 15 MB. Calls run strictly
 * one after another. So at most one hangs, and if it completes after its caller has given up, that is before any
 * later call: it cannot disturb the restore or the command of a later leadership. The rest of its batch is skipped.
 */
export class Disk implements Disposable {
  readonly #turn = new Semaphore(1);
  readonly #control = { position: sharedNumber(), cancelled: sharedNumber() };
  readonly #stallMs: number;
  readonly #beforeStart: DiskOptions["beforeStart"];
  #worker: Worker | undefined;
  #running: Running | undefined;
  #isClosed = false;

  constructor({ stallMs = STALL_MS, beforeStart }: DiskOptions = {}) {
    this.#beforeStart = beforeStart;
    this.#stallMs = stallMs;
  }

  async call<K extends DiskCall>(
    call: K,
    args: Arguments<K>,
    options: CallOptions,
  ): Promise<Result<K>> {
    return (await this.each(call, [args], options))[0]!;
  }

  /** Makes one call for each list of arguments, in order, and stops at the first failure. */
  async each<K extends DiskCall>(
    call: K,
    all: readonly Arguments<K>[],
    options: CallOptions,
  ): Promise<Result<K>[]> {
    const results: unknown[] = [];
    for (let start = 0; start < all.length; start += BATCH_SIZE) {
      const batch = all.slice(start, start + BATCH_SIZE);
      const reply = await this.#ask({ call, batch, control: this.#control }, options);
      if ("failure" in reply) throw Object.assign(new Error(), reply.failure);
      results.push(...reply.values);
    }
    return results as Result<K>[];
  }

  [Symbol.dispose](): void {
    this.#isClosed = true;
    this.#end("The files were closed");
  }

  async #ask(request: DiskRequest, options: CallOptions): Promise<DiskReply> {
    const { signal, stallMs = this.#stallMs } = options;
    const stalled = new AbortController();
    using any = new AnySignal(signal ? [signal, stalled.signal] : [stalled.signal]);
    const watch = () => {
      const path = this.#stalledPath(stallMs);
      if (path !== undefined) stalled.abort(new Error(`the disk of ${path} does not respond`));
    };
    watch();
    const timer = setInterval(watch, WATCH_INTERVAL_MS);
    try {
      any.signal.throwIfAborted();
      return await abortable(this.#run(request, any.signal), any.signal);
    } finally {
      clearInterval(timer);
    }
  }

  /** Keeps the turn until the thread has answered, however early the signal aborts. */
  async #run(request: DiskRequest, signal: AbortSignal): Promise<DiskReply> {
    using _ = await this.#turn.take(signal);
    if (this.#worker === undefined && this.#beforeStart) await this.#beforeStart(signal);
    signal.throwIfAborted();
    if (this.#isClosed) throw new Error("The files were closed");
    const { position, cancelled } = this.#control;
    const cancel = () => Atomics.store(cancelled, 0, 1);
    const reply = Promise.withResolvers<DiskReply>();
    Atomics.store(position, 0, 0);
    Atomics.store(cancelled, 0, 0);
    signal.addEventListener("abort", cancel);
    this.#running = { request, reply, position: 0, progressAt: monotonicNow() };
    try {
      (this.#worker ??= this.#start()).postMessage(request, largeBuffers(request.batch));
      return await reply.promise;
    } finally {
      signal.removeEventListener("abort", cancel);
      this.#running = undefined;
    }
  }

  #stalledPath(stallMs: number): string | undefined {
    const running = this.#running;
    if (running === undefined) return undefined;
    const position = Atomics.load(this.#control.position, 0);
    if (position !== running.position) running.progressAt = monotonicNow();
    running.position = position;
    const isStalled = monotonicNow() - running.progressAt >= stallMs;
    return isStalled ? running.request.batch[position]![0] : undefined;
  }

  #start(): Worker {
    const worker = new Worker(URL_OF_PROGRAM, { type: "module", name: "masterd-disk" });
    worker.onmessage = ({ data }: MessageEvent<DiskReply>) => this.#running?.reply.resolve(data);
    worker.onerror = (event) => {
      event.preventDefault();
      this.#end(`The thread for files ended: ${event.message}`);
    };
    return worker;
  }

  #end(message: string): void {
    Atomics.store(this.#control.cancelled, 0, 1);
    this.#worker?.terminate();
    this.#worker = undefined;
    this.#running?.reply.reject(new Error(message));
  }
}

/** The saved files and the backup directory have separate threads, because only the files are essential. */
export class Disks implements Disposable {
  readonly data: Disk;
  readonly backup: Disk;

  constructor(options?: DiskOptions) {
    this.data = new Disk(options);
    this.backup = new Disk(options);
  }

  [Symbol.dispose](): void {
    this.data[Symbol.dispose]();
    this.backup[Symbol.dispose]();
  }
}

/**
 * The file contents among arguments or results that move to the other thread, because a message would copy them twice.
 * So each large `content` needs a buffer of its own, which its sender loses. The thread receives the text of this function.
 */
export function largeBuffers(values: readonly unknown[]): ArrayBuffer[] {
  const buffers: ArrayBuffer[] = [];
  const add = (value: unknown): void => {
    if (typeof value !== "object") return;
    const bytes = (value as { content?: unknown } | null)?.content ?? value;
    if (bytes instanceof Uint8Array && bytes.length > 16_384) {
      buffers.push(bytes.buffer as ArrayBuffer);
    }
  };
  for (const value of values) {
    const list = (value as { readings?: unknown } | undefined)?.readings ?? value;
    if (Array.isArray(list)) list.forEach(add);
    else add(value);
  }
  return buffers;
}

function sharedNumber(): Int32Array {
  return new Int32Array(new SharedArrayBuffer(4));
}
