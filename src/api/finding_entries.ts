/**
 * Cuts the entry of a finding out of the manual. Import this file only on demand.
 * @module
 */
import page from "../../docs/reference/findings.md" with { type: "text" };

/** The entry as plain text, with the path of a page in place of each link. */
export function findingEntry(name: string): string | undefined {
  const heading = `\`${name}\`\n`;
  const section = page.split(/^(?:#+|<!--) /m).find((text: string) => text.startsWith(heading));
  if (section === undefined) return undefined;
  const text = section.slice(heading.length).replace(
    /\[([^\]]+)\]\(\.\.\/([^)]+)\)/g,
    "$1 (docs/$2)",
  )
    // The top of the page explains this term, but an entry is served alone.
    .replace("[Tolerated](#findings)", "Tolerated: it does not block operations");
  return `${name}\n${text.trimEnd()}\n`;
}
