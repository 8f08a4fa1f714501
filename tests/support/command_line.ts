import type { CommandContext } from "../../src/cli/command_context.ts";
import { runCommandLine } from "../../src/cli/command_line.ts";

/** A temporary installation directory, and the output of the commands run in it. */
export class Installation implements AsyncDisposable {
  readonly homeDir: string;

  private constructor(homeDir: string) {
    this.homeDir = homeDir;
  }

  /** Creates `conf` with these files. */
  static async create(files: Readonly<Record<string, string>>): Promise<Installation> {
    const homeDir = await Deno.makeTempDir({ prefix: "masterd_cli_" });
    await Deno.mkdir(`${homeDir}/conf`);
    for (const [name, text] of Object.entries(files)) {
      await Deno.writeTextFile(`${homeDir}/conf/${name}`, text);
    }
    return new Installation(homeDir);
  }

  /** Runs a command line. */
  async run(
    words: readonly string[],
    environment: Readonly<Record<string, string>> = {},
  ): Promise<{ code: number; out: string[]; errors: string[] }> {
    const out: string[] = [];
    const errors: string[] = [];
    const code = await runCommandLine(words, {
      environment,
      workingDirectory: this.homeDir,
      ...noStreams(),
      print: (line) => void out.push(...line.split("\n")),
      printError: (line) => void errors.push(...line.split("\n")),
      exit: () => {},
    });
    return { code, out, errors };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Deno.remove(this.homeDir, { recursive: true });
  }
}

/** Runs one command line in a new installation with these files in `conf`. */
export async function runWith(
  files: Readonly<Record<string, string>>,
  words: readonly string[],
): ReturnType<Installation["run"]> {
  await using installation = await Installation.create(files);
  return await installation.run(words);
}

/** Standard streams without input and without a reader. */
export function noStreams(): Pick<CommandContext, "input" | "output" | "terminal"> {
  return {
    input: { isTerminal: false, async *chunks() {} },
    output: { isTerminal: false, write: () => Promise.resolve(false) },
    terminal: undefined,
  };
}

/** The reference example. */
export const EXAMPLE: Readonly<Record<string, string>> = {
  "flink-conf.yaml": [
    "high-availability: zookeeper",
    "high-availability.zookeeper.quorum: localhost:2181",
    "high-availability.zookeeper.path.root: /flink",
    "high-availability.cluster-id: /cluster_one",
    "high-availability.storageDir: state/recovery",
    "",
  ].join("\n"),
  "masters": "localhost:8081\nlocalhost:8082\n",
  "workers": "localhost\n",
  "zoo.cfg": "tickTime=2000\nserver.0=localhost:2888:3888\n",
};

/** The reference example with more lines in its main file; they start at line 6. */
export function exampleWith(...lines: string[]): Record<string, string> {
  return { ...EXAMPLE, "flink-conf.yaml": `${EXAMPLE["flink-conf.yaml"]}${lines.join("\n")}\n` };
}
