const MAX_FACTOR = 32;

/** How long a guard may take to start. It grows, because a slow host would otherwise kill each guard before it is ready. */
export class StartLimit {
  readonly #limits: { readonly readyMs: number };
  #factor = 1;

  constructor(limits: { readonly readyMs: number }) {
    this.#limits = limits;
  }

  get ms(): number {
    return this.#factor * this.#limits.readyMs;
  }

  /** Call it when a guard has exceeded the limit. */
  double(): void {
    this.#factor = Math.min(2 * this.#factor, MAX_FACTOR);
  }
}
