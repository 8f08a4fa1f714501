/** The candidate with the fewest differences from the word; undefined if all have more than `limit`. */
export function nearest(
  word: string,
  candidates: Iterable<string>,
  limit?: number,
): string | undefined {
  return new Vocabulary(candidates).nearest(word, limit);
}

/** Characters are counted by their last five bits, which are different for all letters. */
const LETTERS = 32;

interface Entry {
  readonly word: string;
  readonly lower: string;
  readonly letters: Uint8Array;
}

/** A list of words, prepared for looking up many misspelled words. */
export class Vocabulary {
  readonly #entries: readonly Entry[];

  constructor(words: Iterable<string>) {
    this.#entries = Array.from(words, entryOf);
  }

  /** Like `nearest()`. If several words have the same number of differences, returns the first. */
  nearest(
    word: string,
    limit: number = Math.min(6, Math.max(2, Math.floor(word.length / 4))),
  ): string | undefined {
    const wanted = entryOf(word);
    let best: string | undefined;
    for (const entry of this.#entries) {
      if (Math.abs(entry.lower.length - wanted.lower.length) > limit) continue;
      if (exceedsLimit(wanted.letters, entry.letters, limit)) continue;
      const distance = editDistance(wanted.lower, entry.lower, limit);
      if (distance > limit) continue;
      best = entry.word;
      limit = distance - 1;
      if (limit < 0) break;
    }
    return best;
  }
}

function entryOf(word: string): Entry {
  const lower = word.toLowerCase();
  const letters = new Uint8Array(LETTERS);
  for (let index = 0; index < lower.length; index++) letters[lower.charCodeAt(index) % LETTERS]!++;
  return { word, lower, letters };
}

/** A fast test for more than `limit` edits: each edit adds or removes at most one letter. */
function exceedsLimit(left: Uint8Array, right: Uint8Array, limit: number): boolean {
  let [missing, added] = [0, 0];
  for (let letter = 0; letter < LETTERS; letter++) {
    const difference = left[letter]! - right[letter]!;
    if (difference > 0) missing += difference;
    else added -= difference;
    if (missing > limit || added > limit) return true;
  }
  return false;
}

/** The Levenshtein distance, with a swap of adjacent letters as one edit; above the limit, any larger number. */
function editDistance(left: string, right: string, limit: number): number {
  let start = 0;
  while (start < left.length && left[start] === right[start]) start++;
  let [end, otherEnd] = [left.length, right.length];
  while (end > start && otherEnd > start && left[end - 1] === right[otherEnd - 1]) {
    end--;
    otherEnd--;
  }
  return distanceOfRest(left.slice(start, end), right.slice(start, otherEnd), limit);
}

// Calculates the distance table row by row.
function distanceOfRest(left: string, right: string, limit: number): number {
  let earlier: readonly number[] = [];
  let row = Array.from({ length: right.length + 1 }, (_, index) => index);
  for (let i = 1; i <= left.length; i++) {
    const next = [i];
    let least = i;
    for (let j = 1; j <= right.length; j++) {
      const replaced = row[j - 1]! + (left[i - 1] === right[j - 1] ? 0 : 1);
      const areSwapped = i > 1 && j > 1 &&
        left[i - 1] === right[j - 2] && left[i - 2] === right[j - 1];
      const swapped = areSwapped ? earlier[j - 2]! + 1 : Infinity;
      const distance = Math.min(replaced, swapped, row[j]! + 1, next[j - 1]! + 1);
      next.push(distance);
      least = Math.min(least, distance);
    }
    // A swap in the next row continues from the row before this one, whose minimum can be lower by 1.
    if (least > limit + 1) return Infinity;
    [earlier, row] = [row, next];
  }
  return row[right.length]!;
}
