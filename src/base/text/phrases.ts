const MAX_LISTED = 4;
const MAX_LISTED_IN_FULL = 20;

/** `a`, `a and b`, `a, b and c`; only the first few of a long list. */
export function listed(names: readonly string[]): string {
  return listedUpTo(names, MAX_LISTED);
}

/** For findings, which name every host. Only a list that is longer than any cluster ends with a count. */
export function listedInFull(names: readonly string[]): string {
  return listedUpTo(names, MAX_LISTED_IN_FULL);
}

function listedUpTo(names: readonly string[], limit: number): string {
  const shown = names.length > limit
    ? [...names.slice(0, limit - 1), `${names.length - limit + 1} more`]
    : names;
  return shown.length < 2 ? shown.join("") : `${shown.slice(0, -1).join(", ")} and ${shown.at(-1)}`;
}

/** `1 master`, `2 masters`. */
export function counted(count: number, noun: string, plural = `${noun}s`): string {
  return `${count} ${count === 1 ? noun : plural}`;
}

/** `0.3 s`, `90 s`, `3.5 h`. */
export function duration(ms: number): string {
  const seconds = Math.abs(ms) / 1000;
  if (seconds >= 7200) return `${(seconds / 3600).toFixed(1)} h`;
  return seconds >= 10 ? `${Math.round(seconds)} s` : `${seconds.toFixed(1)} s`;
}
