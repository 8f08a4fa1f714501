/**
 * How a server of Apache ZooKeeper was last started. The record is a part of its generated configuration, because
 * releases without a shipped server rewrite that file, too: after they have started the host's, no outdated record
 * selects the shipped one. ZooKeeper ignores these keys, and keeps them when it rewrites the file.
 * @module
 */
import { join } from "node:path";
import { fileError } from "../base/file_error.ts";
import type { Environment } from "../config/environment.ts";
import { formatJavaProperty, parseJavaProperties } from "../config/zoo_cfg/java_properties.ts";
import { ignoreMissing } from "../os/files.ts";
import { replaceFile } from "./data_directory.ts";

export const GENERATED_CONFIG = "masterd-zoo.cfg";
const PREFIX = "masterd.start.";
const VARIABLES = ["ZOOKEEPER_HOME", "JAVA_HOME", "PATH"];

export interface LastStart {
  readonly isShipped: boolean;
  /** For checks by processes that have other variables than the server. */
  readonly environment: Environment;
}

/** Undefined for a new server, and for one that a release without this record has started. */
export async function readLastStart(dataDir: string): Promise<LastStart | undefined> {
  const properties = parseJavaProperties(await readConfig(dataDir));
  const get = (name: string) => properties.find(({ key }) => key === PREFIX + name)?.value;
  if (get("origin") === undefined) return undefined;
  return {
    isShipped: get("origin") === "shipped",
    environment: Object.fromEntries(VARIABLES.map((name) => [name, get(name)])),
  };
}

export async function writeLastStart(dataDir: string, start: LastStart): Promise<void> {
  await replaceFile(
    join(dataDir, GENERATED_CONFIG),
    withLastStart(await readConfig(dataDir), start),
  );
}

/** The text of a configuration with this record instead of any other. */
export function withLastStart(config: string, start: LastStart | undefined): string {
  const settings = config.split("\n").filter((line) => !line.startsWith(PREFIX)).join("\n");
  if (start === undefined) return settings;
  const line = (name: string, value?: string) =>
    value ? `${formatJavaProperty(PREFIX + name, value)}\n` : "";
  return settings + line("origin", start.isShipped ? "shipped" : "host") +
    VARIABLES.map((name) => line(name, start.environment[name])).join("");
}

async function readConfig(dataDir: string): Promise<string> {
  const path = join(dataDir, GENERATED_CONFIG);
  return await Deno.readTextFile(path).catch(ignoreMissing).catch((cause) => {
    throw fileError(`Cannot read ${path}`, { cause, path });
  }) ?? "";
}
