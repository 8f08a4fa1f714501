import { tmpdir } from "node:os";
import { TEST_TIMEOUT_MS } from "./test_timeout.ts";

/** The exit code and output of a script. */
export interface Outcome {
  code: number;
  lines: string[];
  errors: string;
}

/** The working directory and variables of a script. */
export interface RunOptions {
  environment?: Record<string, string>;
  directory?: string;
  /** For a command that waits for several events. */
  timeoutMs?: number;
}

/** Runs a command with only the environment of a login shell. */
export async function run(
  file: string,
  args: string[] = [],
  { environment, directory, timeoutMs = TEST_TIMEOUT_MS }: RunOptions = {},
): Promise<Outcome> {
  const { code, stdout, stderr } = await new Deno.Command(file, {
    args,
    clearEnv: true,
    env: loginEnvironment(environment),
    cwd: directory ?? tmpdir(),
    stdin: "null",
    signal: AbortSignal.timeout(timeoutMs),
  }).output();
  const text = (bytes: Uint8Array) => new TextDecoder().decode(bytes);
  return { code, lines: text(stdout).split("\n").slice(0, -1), errors: text(stderr) };
}

/** The environment of a login shell, with additions. */
export function loginEnvironment(more: Record<string, string> = {}): Record<string, string> {
  return { PATH: Deno.env.get("PATH")!, HOME: Deno.env.get("HOME") ?? "/", ...more };
}
