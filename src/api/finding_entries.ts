/**
 * Cuts the entry of a finding out of the manual. Import this file only on demand.
 * @module
 */
import page from "../../docs/reference/findings.md" with { type: "text" };
import { escapeHtml } from "../base/text/html.ts";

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

/** An entry as HTML, because phones show plain text in tiny letters. The status port of Flink has no files to load. */
export function entryPage(entry: string): string {
  const [name, ...paragraphs] = escapeHtml(entry.trim()).split("\n\n");
  const text = paragraphs.map((one) => `<p>${one.replace(/`([^`]+)`/g, "<code>$1</code>")}</p>`);
  return `<!DOCTYPE html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>${name} - masterd</title>
<style>
main { max-width: 46rem; margin: auto; padding: 0 0.5rem; font: 1rem/1.45 system-ui, sans-serif; overflow-wrap: anywhere }
h1 { font-size: 1.3rem }
code { font: 0.92em ui-monospace, monospace }
</style>
<main>
<h1>${name}</h1>
${text.join("\n")}
</main>
`;
}
