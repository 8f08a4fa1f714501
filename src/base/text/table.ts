import type { Style } from "./style.ts";
import { printable } from "./printable.ts";

/** Highlights a cell. Row -1 contains the titles. */
export type Paint = (cell: string, place: { column: number; row: number }) => string;

/** A missing value is shown as `-`. */
export type Cell = string | number | bigint | null | undefined;

export function table(
  titles: readonly string[],
  rows: readonly (readonly Cell[])[],
  paint: Paint = (cell) => cell,
): string {
  const lines = [titles, ...rows.map((row) => row.map((cell) => printable(String(cell ?? "-"))))];
  const widths = titles.map((_, column) =>
    lines.reduce((width, line) => Math.max(width, line[column]!.length), 0)
  );
  const padded = (cell: string, column: number, row: number) =>
    paint(cell, { column, row: row - 1 }) + " ".repeat(widths[column]! - cell.length);
  return lines.map((line, row) =>
    line.map((cell, column) => padded(cell, column, row)).join("  ").trimEnd()
  ).join("\n");
}

/** A table without the columns that have no value in any row. `paint` gets the original numbers of the columns. */
export function compactTable(
  titles: readonly string[],
  rows: readonly (readonly Cell[])[],
  paint: Paint,
): string {
  const columns = [...titles.keys()].filter((column) =>
    column === 0 || rows.some((row) => (row[column] ?? "-") !== "-" && row[column] !== "")
  );
  return table(
    columns.map((column) => titles[column]!),
    rows.map((row) => columns.map((column) => row[column])),
    (cell, { column, row }) => paint(cell, { column: columns[column]!, row }),
  );
}

/** Highlights only the titles. */
export function styledTitles(style: Style): Paint {
  return (cell, { row }) => row < 0 ? style.heading(cell) : cell;
}

const UNITS = ["KiB", "MiB", "GiB", "TiB", "PiB"];

/** Formats a number of bytes: `512 B`, `1.5 KiB`. */
export function formatSize(bytes: number): string {
  if (bytes < 1024) return `${bytes} B`;
  let [value, unit] = [bytes / 1024, 0];
  for (; value >= 1023.95 && unit < UNITS.length - 1; unit++) value /= 1024;
  return `${value.toFixed(1)} ${UNITS[unit]}`;
}
