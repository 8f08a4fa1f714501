/** `make faults` runs the tests with all rounds and variants, `make test-all` with a few of each. */
const IS_FULL_RUN = Deno.env.get("MASTERD_TEST_FULL") === "1";

/** Chooses between the value for `make test-all` and that for `make faults`. */
export function shortOrFull<T>(short: T, full: T): T {
  return IS_FULL_RUN ? full : short;
}

/** All variants for `make faults`, and the first `count` for `make test-all`. */
export function firstOrAll<T>(count: number, variants: readonly T[]): readonly T[] {
  return shortOrFull(variants.slice(0, count), variants);
}
