import { TestProcess } from "../../tests/support/process.ts";
import type { OperationCounts, RoundResult } from "../workloads.ts";

const PACKAGE = "zookeeper@7.4.2";
const DIRECTORY = new URL("../../.tools/bench", import.meta.url).pathname;
const INSTALL_LIMIT_MS = 5 * 60_000;
const ROUND_LIMIT_MS = 60_000;

/** The npm package zookeeper (an addon around ZooKeeper's C client), in a Node process. */
export class NativeClient implements AsyncDisposable {
  readonly #node: TestProcess;

  /**
   * Installs and compiles the package if it is missing, and connects.
   * @throws {Error} if the package cannot be installed, with the tools that it needs
   */
  static async start(address: string): Promise<NativeClient> {
    if (!await isInstalled()) await install();
    const program = `${DIRECTORY}/native_process.mjs`;
    const source = new URL("./native_process.ts", import.meta.url).pathname;
    await run(Deno.execPath(), ["bundle", "--quiet", "-o", program, source]);
    const node = TestProcess.start("node", { args: [program, address] });
    try {
      await node.waitForLine((text) => text === "ready");
    } catch (error) {
      await node.kill();
      throw error;
    }
    return new NativeClient(node);
  }

  private constructor(node: TestProcess) {
    this.#node = node;
  }

  async runRound(path: string, counts: OperationCounts): Promise<RoundResult> {
    const from = this.#node.lines.length;
    const reply = this.#node.waitForLine((text) => text.startsWith("{"), {
      from,
      limitMs: ROUND_LIMIT_MS,
    });
    await this.#node.writeLine(JSON.stringify({ path, counts }));
    return JSON.parse((await reply).text);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#node.stop();
  }
}

async function isInstalled(): Promise<boolean> {
  const addon = `${DIRECTORY}/node_modules/zookeeper/build/Release/zookeeper.node`;
  return await Deno.stat(addon).then(() => true, () => false);
}

async function install(): Promise<void> {
  await Deno.mkdir(DIRECTORY, { recursive: true });
  await run("npm", ["install", "--no-audit", "--no-fund", "--prefix", DIRECTORY, PACKAGE]);
  if (await isInstalled()) return;
  throw new Error(`npm install ${PACKAGE} did not build the addon (needs python3, make and g++)`);
}

async function run(program: string, args: readonly string[]): Promise<void> {
  await using child = TestProcess.start(program, { args });
  const timer = setTimeout(() => child.signal("SIGKILL"), INSTALL_LIMIT_MS);
  const { success } = await child.ended;
  clearTimeout(timer);
  if (success) return;
  throw new Error(`${program} ${args[0]} failed: ${child.lines.at(-1)?.text ?? "no output"}`);
}
