export const ROOT = new URL("../../../", import.meta.url);

async function namesIn(directory: string): Promise<string[]> {
  const entries = await Array.fromAsync(Deno.readDir(new URL(directory, ROOT)));
  return entries.map(({ name }) => `${directory}/${name}`);
}

/** The text of all documentation pages, by their paths in the project. */
export async function readPages(): Promise<Map<string, string>> {
  const paths = [
    ...["README.md", "ARCHITECTURE.md", "CHANGELOG.md", "CONTRIBUTING.md", "SECURITY.md"],
    ...await namesIn("docs"),
    ...await namesIn("docs/internals"),
    ...await namesIn("docs/reference"),

    ...(await Promise.all((await namesIn("examples")).map(namesIn))).flat(),
  ].filter((path) => path.endsWith(".md"));
  const texts = await Promise.all(paths.map((path) => Deno.readTextFile(new URL(path, ROOT))));
  return new Map(paths.map((path, index) => [path, texts[index]!]));
}
