/** Runs a standard fence agent with the options in conf/fence/HOST. */
import { join } from "node:path";
import { sha256 } from "../../base/checksum.ts";
import { monotonicNow } from "../../base/clock.ts";
import { runScript } from "../workload/script.ts";
import { callTimeoutMs, patientLimits } from "./agent_limits.ts";
import { agentEnvironment, inspectAgent } from "./agent_metadata.ts";
import { formatOption, maySelectMachine } from "./agent_options.ts";
import { describeOutput, hasFailedToStart } from "./agent_output.ts";
import { FENCE_DIRECTORY, meaningOf, readDeviceFile, reviewDeviceFile } from "./device_file.ts";

/** The power switch of one host. Its calls reject with a message without secrets, or with the signal's reason. */
export interface FenceDevice {
  /** Changes with its options. It must not be shown, because it would allow guessing the password. */
  readonly digest: string;
  /** Like `digest`, but the same for files that differ only in logins and limits. */
  readonly machine: string;
  status(signal: AbortSignal): Promise<"on" | "off">;
  switch(power: "on" | "off", signal: AbortSignal): Promise<void>;
}

export interface DeviceOptions {
  agent: string;
  confDir: string;
  /** All hosts in conf/masters. */
  hosts?: readonly string[];
  /** Waits for a slow device, at the price that a dead one takes longer to fail. */
  isPatient?: boolean;
}

const EXIT_OFF = 2;

/** Reads the file now. `host` must come from conf/masters, and never from ZooKeeper. */
export async function openDevice(
  host: string,
  { agent, confDir, hosts, isPatient }: DeviceOptions,
): Promise<FenceDevice> {
  const file = await readDeviceFile(host, { confDir, hosts });
  const { options } = file;
  let statusMs: number | undefined;
  const run = async (action: string, signal: AbortSignal): Promise<number | undefined> => {
    const metadata = await inspectAgent(agent, signal);
    if (metadata.problem !== undefined) throw new Error(metadata.problem);
    reviewDeviceFile(file, metadata);
    const given = [
      ...options,
      ...isPatient ? patientLimits(options, metadata, { action, statusMs }) : [],
    ];
    let code: number | undefined;
    let lines: string[] = [];
    const problem = await runScript(
      {
        argv: [agent],
        environment: agentEnvironment(),
        // A key for SSH can be next to the options, where it is deployed and protected with them.
        cwd: join(confDir, FENCE_DIRECTORY),
        timeoutMs: callTimeoutMs(options, { action, isPatient }),
        // Without an action, an agent reboots the host. So it comes first, in case this process dies while it writes.
        input: `action=${action}\n${given.map(formatOption).join("\n")}\n`,
      },
      { onExit: (exit) => code = exit, onLastLines: (last) => lines = last, signal },
    );
    const isOff = action === "status" && code === EXIT_OFF && !hasFailedToStart(lines.join("\n"));
    if (problem === undefined || isOff) return code;
    signal.throwIfAborted();
    throw new Error(`${agent} fails for "${action}": ${problem}${describeOutput(lines, options)}`);
  };
  return {
    digest: sha256(meaningOf(file)),
    machine: sha256(meaningOf({ options: options.filter(maySelectMachine) })),
    async status(signal) {
      const began = monotonicNow();
      const code = await run("status", signal);
      statusMs = monotonicNow() - began;
      return code === EXIT_OFF ? "off" : "on";
    },
    switch: async (power, signal) => void await run(power, signal),
  };
}
