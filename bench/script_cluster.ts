import { TestProcess } from "../tests/support/process.ts";

const ANSWER_LIMIT_MS = 300_000;

/** A script that installs masterd on hosts with systemd, and answers each line of its input with `NUMBER: VALUE`. */
export class ScriptCluster implements AsyncDisposable {
  readonly #script: TestProcess;
  #number = 0;

  constructor(script: string, release: string) {
    const args = ["--net", "--mount", script, release];
    this.#script = TestProcess.start("unshare", { args });
  }

  async ask(request: string): Promise<number> {
    this.#number++;
    await this.#script.writeLine(request);
    return await this.answer();
  }

  async answer(): Promise<number> {
    const pattern = new RegExp(`^${this.#number}: (\\d+)$`);
    const { text } = await this.#script.waitForLine((line) => pattern.test(line), {
      limitMs: ANSWER_LIMIT_MS,
    });
    return Number(pattern.exec(text)![1]);
  }

  /** After SIGKILL, the hosts would keep running. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#script.stop();
  }
}
