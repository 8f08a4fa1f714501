import type { Configuration } from "../config/configuration.ts";
import { VERSION } from "../base/version.ts";
import type { Output } from "../hosts/host_calls.ts";
import type { Operation } from "../hosts/installation.ts";
import { sshSettings } from "../hosts/ssh.ts";
import type { CommandContext } from "./command_context.ts";
import { findDirectories } from "./configuration_files.ts";
import { Interruption } from "./interruption.ts";
import type { Options } from "./options.ts";
import { ProgressLine } from "./screen.ts";

/** Runs an operation on hosts until it returns its exit code or is interrupted. */
export async function runOperation(
  { options, context, configuration }: {
    options: Options;
    context: CommandContext;
    configuration: Configuration;
  },
  act: (operation: Operation) => Promise<number>,
): Promise<number> {
  const { environment } = context;
  const clusterId = options.text("zookeeperNamespace");
  const properties = [
    ...options.list("property"),
    ...(clusterId === undefined ? [] : [`high-availability.cluster-id=${clusterId}`]),
  ];
  using interruption = new Interruption();
  using output = outputFor(context);
  try {
    return await act({
      installation: {
        ...findDirectories(options, context),
        version: VERSION,
        properties,
        environment,
      },
      ssh: sshSettings(configuration.env.sshOptions, environment, configuration),
      output,
      signal: interruption.signal,
    });
  } catch (error) {
    if (interruption.exitCode === undefined) throw error;
    return interruption.exitCode;
  }
}

/** The output of a command, with a progress line below it on terminals. */
export function outputFor(context: CommandContext): Output & Disposable {
  const line = new ProgressLine(context.environment.TERM === "dumb" ? undefined : context.terminal);
  return {
    print(text) {
      line.show("");
      context.print(text);
    },
    printError(text) {
      line.show("");
      context.printError(text);
    },
    progress: (text) => line.show(text),
    [Symbol.dispose]: () => line.show(""),
  };
}
