/** Runs a standard fence agent with the options in conf/fence/HOST. */
import { join } from "node:path";
import { readSecretFile } from "../../auth/secret_file.ts";
import { digestOf } from "../../auth/tokens.ts";
import { runScript } from "../workload/script.ts";

/** The power switch of one host. Its calls reject with a message without secrets, or with the signal's reason. */
export interface FenceDevice {
  /** Changes with its options. It must not be shown, because it would allow guessing the password. */
  readonly digest: string;
  status(signal: AbortSignal): Promise<"on" | "off">;
  switch(power: "on" | "off", signal: AbortSignal): Promise<void>;
}

/** Longer than the agents' own timeouts, whose messages are more useful. */
export const AGENT_TIMEOUT_MS = 120_000;
const EXIT_OFF = 2;

/** Reads the file now. `host` must come from conf/masters, and never from ZooKeeper. */
export async function openDevice(
  host: string,
  { agent, confDir }: { agent: string; confDir: string },
): Promise<FenceDevice> {
  const options = await readSecretFile(join(confDir, "fence", host));
  const values = options.split("\n").map((line) => line.replace(/^[^=]*=/, "").trim());
  const run = async (action: string, signal: AbortSignal): Promise<number | undefined> => {
    let code: number | undefined;
    let output = "";
    const problem = await runScript({
      argv: [agent],
      environment: { PYTHONWARNINGS: "ignore" },
      cwd: "/",
      timeoutMs: AGENT_TIMEOUT_MS,
      // The last action counts. Without one, an agent reboots the host.
      input: `${options}\naction=${action}\n`,
    }, { onExit: (exit) => code = exit, onLastLines: (lines) => output = lines.join(" "), signal });
    if (problem === undefined || action === "status" && code === EXIT_OFF) return code;
    signal.throwIfAborted();
    const masked = values.filter(Boolean).reduce(
      (text, one) => text.replaceAll(one, "***"),
      output,
    );
    throw new Error(`${agent} fails for "${action}": ${problem}; its output: ${masked}`);
  };
  return {
    digest: digestOf(options),
    status: async (signal) => await run("status", signal) === EXIT_OFF ? "off" : "on",
    switch: async (power, signal) => void await run(power, signal),
  };
}
