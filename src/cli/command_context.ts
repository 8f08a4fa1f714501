import { fileURLToPath } from "node:url";
import { type Environment, ENVIRONMENT_VARIABLES } from "../config/environment.ts";
import { builtProgram, type InstalledPackage, ownPackage } from "../os/own_program.ts";
import type { SharedConnections } from "../hosts/shared_connections.ts";
import type { FlinkInstallation } from "../flink/installation.ts";
import {
  type ByteInput,
  type ByteOutput,
  type Screen,
  standardInput,
  standardOutput,
  type Terminal,
  terminalOf,
  writeText,
} from "./byte_streams.ts";
import type { Options } from "./options.ts";
import type { Features, Permission } from "./permissions.ts";

/** The interface between a command and its process. */
export interface CommandContext {
  /** The name of the command that the user has typed. */
  readonly command?: string;
  readonly options: Options;
  readonly environment: Environment;
  readonly workingDirectory: string;
  /** The binary, the launcher or main.ts. The directory of the configuration can be next to it. */
  readonly programFile?: string;
  /** Whether `programFile` was made by `deno compile`, and so needs no other file. */
  readonly isSingleBinary?: boolean;
  readonly package?: InstalledPackage;
  /** Set if the command acts on a real Flink. */
  readonly flink?: FlinkInstallation;
  /** Set by a command that consists of others: they do not report the steps that succeed. */
  readonly isBrief?: boolean;
  /** Set by such a command if it has chosen `--wait` itself: it is patient with units that start, and does not wait for a copy of DRBD. */
  readonly waitsForUnits?: boolean;
  /** The logins to other hosts, which end with the command. */
  readonly connections?: SharedConnections;
  readonly input: ByteInput;
  readonly output: ByteOutput;
  /** Standard error, if it is a terminal. */
  readonly terminal: Terminal | undefined;
  /** Standard output, if it is a terminal. */
  readonly screen?: Screen;
  /** Writes a line to standard output. */
  print(line: string): void;
  /** Writes a line to standard error. */
  printError(line: string): void;
  exit(code: number): void;
  /** Absent if the command shares its process. */
  readonly revoke?: (permission: Permission) => void;
  /** Revokes the permissions that only unused features need. `loadFor()` calls it. */
  readonly limitTo?: (features: Features) => void;
}

/** The context before the command line is parsed. */
export type ProcessContext = Omit<CommandContext, "options">;

export function processContext(options: { exit: (code: number) => void }): ProcessContext {
  return {
    environment: Object.fromEntries(
      ENVIRONMENT_VARIABLES.map((name) => [name, Deno.env.get(name)]),
    ),
    workingDirectory: Deno.cwd(),
    programFile: builtProgram() ?? fileURLToPath(Deno.mainModule),
    isSingleBinary: Deno.build.standalone,
    package: ownPackage(),
    input: standardInput(),
    output: standardOutput(),
    terminal: terminalOf(Deno.stderr),
    screen: terminalOf(Deno.stdout),
    print: (line) => writeText(Deno.stdout, `${line}\n`),
    printError: (line) => writeText(Deno.stderr, `${line}\n`),
    exit: options.exit,
    revoke: (name) => void Deno.permissions.revokeSync({ name }),
  };
}
