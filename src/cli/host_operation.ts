import type { Configuration } from "../config/configuration.ts";
import { VERSION } from "../base/version.ts";
import type { Output } from "../hosts/host_calls.ts";
import type { Operation } from "../hosts/installation.ts";
import { sshSettings } from "../hosts/ssh.ts";
import type { CommandContext } from "./command_context.ts";
import { findDirectories } from "./configuration_files.ts";
import { interruptible } from "./interruption.ts";
import { ProgressLine } from "./screen.ts";

/** Runs an operation on hosts until it returns its exit code or is interrupted. */
export async function runOperation(
  context: CommandContext,
  configuration: Configuration,
  act: (operation: Operation) => Promise<number>,
): Promise<number> {
  const { options, environment } = context;
  const clusterId = options.text("zookeeperNamespace");
  const properties = [
    ...options.list("property"),
    ...(clusterId === undefined ? [] : [`high-availability.cluster-id=${clusterId}`]),
  ];
  return await interruptible(context, async (signal) => {
    using output = outputFor(context);
    return await act({
      installation: {
        ...findDirectories(context),
        version: VERSION,
        properties,
        environment,
      },
      ssh: sshSettings(configuration.env.sshOptions, environment, configuration),
      output,
      signal,
    });
  }, () => undefined);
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
