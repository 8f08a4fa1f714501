import type { Configuration } from "../config/configuration.ts";
import { VERSION } from "../base/version.ts";
import type { Operation } from "../hosts/installation.ts";
import { sshSettings } from "../hosts/ssh.ts";
import type { CommandContext } from "./command_context.ts";
import { findDirectories } from "./configuration_files.ts";
import { interruptible } from "./interruption.ts";
import { ProgressLine } from "./screen.ts";

/** Runs an operation on hosts until it returns its exit code or is interrupted. Terminals get a progress line. */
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
    using line = new ProgressLine(environment.TERM === "dumb" ? undefined : context.terminal);
    const aboveLine = (print: (text: string) => void) => (text: string) => {
      line.show("");
      print(text);
    };
    return await act({
      installation: {
        ...findDirectories(context),
        version: VERSION,
        properties,
        environment,
      },
      ssh: sshSettings(configuration.env.sshOptions, environment, configuration),
      output: {
        print: aboveLine(context.print),
        printError: aboveLine(context.printError),
        progress: (text) => line.show(text),
      },
      signal,
    });
  }, () => undefined);
}
