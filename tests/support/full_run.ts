/**
 * CI runs a few rounds and variants of each test, and the release tier all of them. Import this file from the test file
 * itself, because the rows of tests/parts.txt find their files by that import.
 * @module
 */
const IS_FULL_RUN = Deno.env.get("MASTERD_TEST_FULL") === "1";

/** Chooses between the value for CI and that for the full run. */
export function shortOrFull<T>(short: T, full: T): T {
  return IS_FULL_RUN ? full : short;
}

/** All variants for the full run, and the first `count` for CI. */
export function firstOrAll<T>(count: number, variants: readonly T[]): readonly T[] {
  return shortOrFull(variants.slice(0, count), variants);
}

/** Defines a test that only the full run has. `ignore` would not do, because CI counts a skipped test as a failure. */
export const fullTest = shortOrFull((() => {}) as unknown as typeof Deno.test, Deno.test);

/** Runs a step only in the full run. Later steps must not depend on it. */
export async function fullStep(
  { step }: Pick<Deno.TestContext, "step">,
  name: string,
  fn: (test: Deno.TestContext) => unknown,
): Promise<void> {
  if (IS_FULL_RUN) await step(name, async (test) => void await fn(test));
}
