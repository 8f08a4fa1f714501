/** Reproducible random numbers; error messages contain the seed. */
export interface RandomSource {
  /** The text for error messages. */
  seed: string;
  /** Returns a random integer from 0 to `limit - 1`. */
  below(limit: number): number;
  bytes(length: number): Uint8Array;
}

/** Creates random numbers from a new seed, or from the one in the environment variable `SEED`. */
export function randomSource(
  seed = Number(Deno.env.get("SEED") ?? crypto.getRandomValues(new Uint32Array(1))[0]),
): RandomSource {
  const next = seeded(seed);
  const below = (limit: number) => Math.floor(next() * limit);
  return {
    seed: `SEED=${seed}`,
    below,
    bytes: (length) => Uint8Array.from({ length }, () => below(256)),
  };
}

/** Returns a generator of numbers from 0 to 1 that depends only on the seed (mulberry32). */
export function seeded(seed: number): () => number {
  let state = seed;
  return () => {
    state = (state + 0x6d2b79f5) | 0;
    let mixed = Math.imul(state ^ (state >>> 15), 1 | state);
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed;
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32;
  };
}
