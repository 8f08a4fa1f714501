/**
 * How a server of Apache ZooKeeper was last started. The record is a part of its generated configuration, because
 * each start rewrites that file: after one with the host's server, no outdated record
 * selects the shipped one. ZooKeeper ignores these keys, and keeps them when it rewrites the file.
 * @module
 */
import { Buffer } from "node:buffer";
import { join } from "node:path";
import { fileError } from "../base/file_error.ts";
import type { Environment } from "../config/environment.ts";
import { formatJavaProperty, parseJavaProperties } from "../config/zoo_cfg/java_properties.ts";
import { ignoreMissing } from "../os/files.ts";
import { replaceFile } from "./data_directory.ts";

export const GENERATED_CONFIG = "masterd-zoo.cfg";
const PREFIX = "masterd.start.";
const SOURCE_KEY = "masterd.source";
const VARIABLES = ["ZOOKEEPER_HOME", "JAVA_HOME", "PATH"];

export interface LastStart {
  readonly isShipped: boolean;
  /** For checks by processes that have other variables than the server. */
  readonly environment: Environment;
}

/** Undefined for a new server, and for one whose stored configuration lacks the record. */
export async function readLastStart(dataDir: string): Promise<LastStart | undefined> {
  const settings = await readLastSettings(dataDir);
  const get = (name: string) => settings.get(PREFIX + name);
  if (get("origin") === undefined) return undefined;
  return {
    isShipped: get("origin") === "shipped",
    environment: Object.fromEntries(VARIABLES.map((name) => [name, get(name)])),
  };
}

/** The settings of the last start; none for a new server. */
export async function readLastSettings(dataDir: string): Promise<ReadonlyMap<string, string>> {
  const properties = parseJavaProperties(await readConfig(dataDir));
  return new Map(properties.map(({ key, value }) => [key, value]));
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

/** The line that records from which zoo.cfg a configuration was generated. */
export function sourceLine(zooCfgText: string): string {
  return `${SOURCE_KEY}=${Buffer.from(zooCfgText).toString("base64url")}\n`;
}

/** The text of zoo.cfg at the last start; undefined if that was not recorded. */
export async function readStartedZooCfg(dataDir: string): Promise<string | undefined> {
  return startedZooCfgIn(await readConfig(dataDir));
}

/** The same from the text of a generated configuration. */
export function startedZooCfgIn(config: string): string | undefined {
  const source = parseJavaProperties(config).find(({ key }) => key === SOURCE_KEY);
  return source && Buffer.from(source.value, "base64url").toString();
}

async function readConfig(dataDir: string): Promise<string> {
  const path = join(dataDir, GENERATED_CONFIG);
  return await Deno.readTextFile(path).catch(ignoreMissing).catch((cause) => {
    throw fileError(`Cannot read ${path}`, { cause, path });
  }) ?? "";
}
