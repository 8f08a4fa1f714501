import { parseQuantity, type Quantity } from "./quantity.ts";

const MEMORY_SIZE: Quantity = {
  name: "a size",
  example: "64 mb",
  baseUnit: "b",
  units: [
    { factor: 1, names: ["b", "bytes"] },
    { factor: 1024, names: ["kb", "k", "kibibytes"] },
    { factor: 1024 ** 2, names: ["mb", "m", "mebibytes"] },
    { factor: 1024 ** 3, names: ["gb", "g", "gibibytes"] },
    { factor: 1024 ** 4, names: ["tb", "t", "tebibytes"] },
  ],
};

/** Parses a size in Flink's syntax, `64 mb` (64 * 1024 * 1024) or `67108864` (bytes), and returns bytes. */
export function parseMemorySize(
  text: string,
  { minBytes = 0 }: { minBytes?: number } = {},
): number {
  return parseQuantity(text, MEMORY_SIZE, { min: minBytes, max: Number.MAX_SAFE_INTEGER });
}

export function sizeFrom(minBytes: number): (text: string) => number {
  return (text) => parseMemorySize(text, { minBytes });
}
