import { median } from "./statistics.ts";

/** Formats rows as a table; the first column is aligned left, the others right. */
export function formatTable(rows: readonly (readonly string[])[]): string {
  const widths = rows[0]!.map((_, column) =>
    Math.max(...rows.map((row) => row[column]?.length ?? 0))
  );
  return rows.map((row) =>
    row.map((cell, column) =>
      column === 0 ? cell.padEnd(widths[column]!) : cell.padStart(widths[column]!)
    ).join("  ").trimEnd()
  ).join("\n");
}

/** The values of all rounds, by the name of the measurement. */
export type Series = Record<string, number[]>;

/** A table of medians with a column for each subject, and the ratio of the first subject to each other one. */
export function formatSeries(title: string, subjects: ReadonlyMap<string, Series>): string {
  const all = [...subjects.values()];
  const rows = Object.keys(all[0] ?? {}).map((name) => {
    const medians = all.map((series) => median(series[name]!));
    const cells = medians.map((value, index) => {
      const text = value.toFixed(value < 10 ? 2 : 0);
      return index === 0 ? text : `${text} (${(medians[0]! / value).toFixed(2)})`;
    });
    return [name, ...cells];
  });
  return formatTable([[title, ...subjects.keys()], ...rows]);
}
