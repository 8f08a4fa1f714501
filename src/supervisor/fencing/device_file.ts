/** Reads conf/fence/HOST, and compares it with what its agent understands. */
import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { readSecretFile, SecretFileError } from "../../auth/secret_file.ts";
import { similarName } from "../agent_parameters.ts";
import type { AgentMetadata } from "./agent_metadata.ts";
import {
  type AgentOption,
  type ParsedOptions,
  parseOptions,
  type Remark,
  switchOf,
  valuesOf,
} from "./agent_options.ts";

export const FENCE_DIRECTORY = "fence";

export interface DeviceFile extends ParsedOptions {
  readonly path: string;
}

/** They look up the outlet only once for a whole list, and report success. */
const FIRST_PLUG_ONLY = /^fence_(apc_snmp|eaton_snmp|ipdu|tripplite_snmp)$/;

/** The file of a host, in any letter case. */
export async function deviceFileOf(host: string, confDir: string): Promise<string> {
  const directory = join(confDir, FENCE_DIRECTORY);
  const names: string[] = await readdir(directory).catch(() => []);
  const similar = names.find((name) => name.toLowerCase() === host.toLowerCase());
  return join(directory, names.includes(host) ? host : similar ?? host);
}

/**
 * `hosts` are those of all masters, no two of which can have the same device.
 * @throws {SecretFileError}
 */
export async function readDeviceFile(
  host: string,
  { confDir, hosts = [] }: { confDir: string; hosts?: readonly string[] },
): Promise<DeviceFile> {
  const path = await deviceFileOf(host, confDir);
  const file = { path, ...parseOptions(await readSecretFile(path)) };
  refuseErrors(path, file.remarks);
  if (file.options.length === 0) {
    throw new SecretFileError(path, "it has no options; write those of the agent as name=value");
  }
  for (const other of hosts.filter((one) => one.toLowerCase() !== host.toLowerCase())) {
    const theirs = await readDeviceFile(other, { confDir }).catch(() => undefined);
    if (theirs === undefined || meaningOf(theirs) !== meaningOf(file)) continue;
    const advice =
      "name each host's own device with ip=, or its outlet or virtual machine with plug=";
    throw new SecretFileError(path, `${other} has the same options; ${advice}`);
  }
  return file;
}

/** The same for all files that tell an agent the same. It contains the password. */
export function meaningOf({ options }: Pick<DeviceFile, "options">): string {
  return [...valuesOf(options)].map(([key, value]) => `${key}=${value}`).sort().join("\n");
}

/**
 * Returns the warnings about a file, at most one for each line.
 * @throws {SecretFileError} if this agent would leave the host with power
 */
export function reviewDeviceFile(file: DeviceFile, agent: AgentMetadata): string[] {
  const { path, options } = file;
  const remarks = [
    ...plugLists(options, agent),
    ...file.remarks,
    ...options.flatMap((option): Remark[] => {
      const fact = findMisfit(option, agent);
      return fact === undefined ? [] : [{ level: "warning", line: option.line, fact }];
    }),
  ];
  refuseErrors(path, remarks);
  return [...Map.groupBy(remarks, ({ line }) => line)].sort(([a], [b]) => a - b)
    .map(([line, [first]]) => `${path}: line ${line} ${first!.fact}`);
}

function refuseErrors(path: string, remarks: readonly Remark[]): void {
  const error = remarks.find(({ level }) => level === "error");
  if (error) throw new SecretFileError(path, `line ${error.line} ${error.fact}`);
}

function plugLists(options: readonly AgentOption[], { names }: AgentMetadata): Remark[] {
  const agent = names.find((name) => FIRST_PLUG_ONLY.test(name));
  const separator = valuesOf(options).get("plug_separator") || ",";
  const list = options.find(({ key, value }) => key === "plug" && value.includes(separator));
  if (agent === undefined || list === undefined) return [];
  const fact = `lists several plugs, but ${agent} switches only the first; ` +
    "use a device that cuts all power of the host, such as its management controller";
  return [{ level: "error", line: list.line, fact }];
}

function findMisfit(
  { name, key, value }: AgentOption,
  { names: [agent], parameters }: AgentMetadata,
): string | undefined {
  if (key === "missing_as_off") {
    return `sets ${name}, so a renamed or migrated machine counts as off while it runs; remove it`;
  }
  if (parameters.size === 0) return undefined;
  const parameter = parameters.get(name.replaceAll("-", "_"));
  if (parameter === undefined) {
    // The unknown name itself can be the start of a password.
    const similar = similarName(name, [...parameters.keys()]);
    const advice = similar ? `did you mean ${similar}?` : `\`man ${agent}\` lists its options`;
    return `has an unknown name, which ${agent} ignores; ${advice}`;
  }
  if (!parameter.isSwitch) return undefined;
  const isOn = switchOf(value);
  if (isOn === undefined) return `is ignored by ${agent}, because ${name} must be 1 or 0`;
  // Most agents only look whether a switch is present, unless it has a default.
  if (isOn || parameter.fallback !== undefined) return undefined;
  return `can turn ${name} on, because agents ignore its value; remove the line to turn it off`;
}
