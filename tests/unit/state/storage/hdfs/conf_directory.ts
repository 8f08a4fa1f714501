import { join } from "node:path";

/** A temporary directory with Hadoop's configuration files. */
export class ConfDirectory implements AsyncDisposable {
  readonly path: string;

  private constructor(path: string) {
    this.path = path;
  }

  /** Each file is given as the text inside `<configuration>`, or as properties. */
  static async with(
    files: Readonly<Record<string, string | Readonly<Record<string, string>>>>,
  ): Promise<ConfDirectory> {
    const directory = new ConfDirectory(await Deno.makeTempDir({ prefix: "masterd-hadoop-conf-" }));
    for (const [name, content] of Object.entries(files)) {
      const inside = typeof content === "string" ? content : properties(content);
      await directory.write(
        name,
        `<?xml version="1.0"?>\n<configuration>\n${inside}\n</configuration>`,
      );
    }
    return directory;
  }

  async write(name: string, text: string): Promise<void> {
    await Deno.writeTextFile(join(this.path, name), text);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Deno.remove(this.path, { recursive: true });
  }
}

export function properties(values: Readonly<Record<string, string>>): string {
  return Object.entries(values)
    .map(([name, value]) => `<property><name>${name}</name><value>${value}</value></property>`)
    .join("\n");
}
