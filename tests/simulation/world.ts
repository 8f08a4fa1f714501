import { nextTick } from "node:process";
import timers from "node:timers";
import { onViolation } from "../../src/base/invariant.ts";
import { type RandomSource, randomSource } from "../support/random_source.ts";

export interface Task {
  at: number;
  actor: Actor;
  act: () => void;
}

/** A host's clock, relative to the true time. */
export interface Clock {
  offsetMs: number;
  rate: number;
}

/** A simulated process. Actors affect each other only through tasks, so that all code sees its own clock. */
export class Actor {
  frozenUntil = 0;
  isDead = false;

  constructor(
    readonly world: World,
    readonly name: string,
    readonly clock: Clock = { offsetMs: 0, rate: 1 },
  ) {}

  get now(): number {
    return this.clock.offsetMs + this.world.now * this.clock.rate;
  }

  /** Runs code in this process after a true time. */
  after(ms: number, act: () => void): Task {
    return this.at(this.world.now + Math.max(0, ms), act);
  }

  at(at: number, act: () => void): Task {
    return this.world.schedule({ at, actor: this, act });
  }

  /** Never shortens a freeze, because tasks already wait for its end. */
  freeze(ms: number): void {
    this.frozenUntil = Math.max(this.frozenUntil, this.world.now + ms);
  }

  log(text: string): void {
    const seconds = (this.world.now / 1000).toFixed(3);
    this.world.trace.push(`${seconds.padStart(9)} ${this.name.padEnd(9)} ${text}`);
  }
}

/** Replaces time and randomness of this JavaScript realm until it is disposed. A seed determines all that happens. */
export class World implements Disposable {
  now = 0;
  readonly trace: string[] = [];
  /** Runs the faults and the checks. */
  readonly actor: Actor = new Actor(this, "*");
  readonly #random: RandomSource;
  readonly #restore = new DisposableStack();
  /** The next task is the last. */
  readonly #tasks: Task[] = [];
  #current = this.actor;
  #violation: string | undefined;

  constructor(seed: number) {
    this.#random = randomSource(seed);
    const digit = () => this.#random.below(16).toString(16);
    this.#restore.use(onViolation(({ message }) => this.violate(message)));
    // Each timeout creates an error in advance, and stack traces are expensive.
    this.replace(Error, "stackTraceLimit", 0);
    this.replace(Math, "random", () => this.between(0, 1));
    this.replace(
      crypto,
      "randomUUID",
      () => "xxxxxxxx-xxxx-4xxx-8xxx-xxxxxxxxxxxx".replace(/x/g, digit),
    );
    this.replace(performance, "now", () => this.#current.now);
    this.replace(
      globalThis,
      "setTimeout",
      (act: () => void, ms = 0) =>
        this.#current.after(Math.max(1, ms) / this.#current.clock.rate + this.between(0, 1), act),
    );
    this.replace(globalThis, "clearTimeout", (task?: Task) => task && this.cancel(task));
    this.replace(timers, "setImmediate", (act: () => void) => this.#current.after(0, act));
    this.replace(timers, "clearImmediate", clearTimeout);
    this.replace(globalThis, "setInterval", (act: () => void, ms: number) => {
      const interval = {
        timer: setTimeout(function repeat() {
          interval.timer = setTimeout(repeat, ms);
          act();
        }, ms),
      };
      return interval;
    });
    this.replace(
      globalThis,
      "clearInterval",
      ({ timer }: { timer: number }) => clearTimeout(timer),
    );
  }

  /** The process whose code is running. */
  get current(): Actor {
    return this.#current;
  }

  between(low: number, high: number): number {
    return low + (high - low) * this.#random.below(2 ** 32) / 2 ** 32;
  }

  chance(probability: number): boolean {
    return this.between(0, 1) < probability;
  }

  pick<T>(items: readonly T[]): T {
    return items[this.#random.below(items.length)]!;
  }

  schedule(task: Task): Task {
    if (task.at === Infinity) return task;
    const tasks = this.#tasks;
    let index = tasks.length;
    for (; index > 0 && tasks[index - 1]!.at <= task.at; index--) tasks[index] = tasks[index - 1]!;
    tasks[index] = task;
    return task;
  }

  cancel(task: Task): void {
    const index = this.#tasks.indexOf(task);
    if (index >= 0) this.#tasks.splice(index, 1);
  }

  /** Makes `run()` throw. An exception here could be caught by the code under test. */
  violate(what: string): void {
    this.actor.log(`VIOLATION: ${what}`);
    this.#violation ??= what;
  }

  /** Lets time pass, or less of it if the condition holds earlier; returns whether it does. */
  async run(ms: number, isDone: () => boolean = () => false): Promise<boolean> {
    const end = this.now + ms;
    while (this.#violation === undefined && !isDone()) {
      if ((this.#tasks.at(-1)?.at ?? Infinity) > end) {
        this.now = end;
        return false;
      }
      // A tick that is requested from a microtask runs after all other microtasks.
      if (this.#step(this.#tasks.pop()!)) await new Promise((resolve) => nextTick(resolve));
    }
    if (this.#violation !== undefined) throw new Error(this.#violation);
    return true;
  }

  [Symbol.dispose](): void {
    this.#restore.dispose();
  }

  #step(task: Task): boolean {
    const { at, actor, act } = task;
    if (actor.isDead) return false;
    this.now = at;
    if (actor.frozenUntil > at) {
      task.at = actor.frozenUntil;
      this.schedule(task);
      return false;
    }
    this.#current = actor;
    act();
    return true;
  }

  defer(cleanUp: () => void): void {
    this.#restore.defer(cleanUp);
  }

  replace(owner: object, name: string, value: unknown): void {
    const original = Reflect.get(owner, name);
    Reflect.set(owner, name, value);
    this.#restore.defer(() => Reflect.set(owner, name, original));
  }
}

/** The links between hosts, each in one direction. */
export class Network {
  readonly #cutUntil = new Map<string, number>();
  readonly #delays = new Map<string, { until: number; delayMs: number }>();

  /** Returns for how long the next reply to a host stays in flight. */
  holdReply: ((to: string) => number) | undefined;

  constructor(readonly world: World) {}

  slowDown(from: string, to: string, { ms, delayMs }: { ms: number; delayMs: number }): void {
    this.#delays.set(`${from}>${to}`, { until: this.world.now + ms, delayMs });
  }

  delayMs(from: string, to: string): number {
    return this.#delayOf(`${from}>${to}`);
  }

  cut(from: string, to: string, ms: number): void {
    this.#cutUntil.set(`${from}>${to}`, Math.max(this.opensAt(from, to), this.world.now + ms));
  }

  /** Ends the cuts without a time limit. Their connections stay dead. */
  heal(): void {
    for (const [link, until] of this.#cutUntil) {
      if (until === Infinity) this.#cutUntil.set(link, this.world.now);
    }
  }

  /** Whether a direction between two hosts was cut at any time since then. */
  wasCut(one: string, other: string, since: number): boolean {
    return [`${one}>${other}`, `${other}>${one}`].some((link) =>
      (this.#cutUntil.get(link) ?? -Infinity) >= since
    );
  }

  opensAt(from: string, to: string): number {
    return Math.max(this.world.now, this.#cutUntil.get(`${from}>${to}`) ?? 0);
  }

  /** One direction of a TCP connection: it keeps the order, and delivers late what a partition has held up. */
  stream(from: string, to: string, receiver: Actor): (deliver: () => void) => void {
    const underWay: (() => void)[] = [];
    const link = `${from}>${to}`;
    let lastAt = 0;
    return (deliver) => {
      const sentAt = Math.max(this.world.now, this.#cutUntil.get(link) ?? 0);
      const heldMs = this.holdReply?.(to) ?? 0;
      lastAt = Math.max(lastAt, sentAt + heldMs + this.#delayOf(link) + this.world.between(0.1, 3));
      underWay.push(deliver);
      receiver.at(lastAt, () => underWay.shift()!());
    };
  }

  #delayOf(link: string): number {
    const slow = this.#delays.get(link);
    return slow && this.world.now < slow.until ? slow.delayMs : 0;
  }
}
