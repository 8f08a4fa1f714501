import assert from "node:assert/strict";
import { dirname } from "node:path";
import { ConfigError, formatProblem } from "../../src/base/config_error.ts";
import {
  loadConfiguration,
  type LoadedConfiguration,
} from "../../src/config/read_configuration.ts";
import type { ConfigurationSource } from "../../src/config/sources.ts";
import { TestDirectory } from "./test_directory.ts";

/** Runs the test with a temporary configuration directory `conf` that contains these files. */
export async function withConfDir<T>(
  files: Readonly<Record<string, string>>,
  test: (confDir: string) => Promise<T>,
): Promise<T> {
  await using temporary = await TestDirectory.create();
  const confDir = temporary.path("conf");
  await Deno.mkdir(confDir);
  for (const [name, text] of Object.entries(files)) await temporary.write(`conf/${name}`, text);
  return await test(confDir);
}

type Given = Partial<ConfigurationSource>;

export function sourceIn(confDir: string, given: Given = {}): ConfigurationSource {
  return { confDir, homeDir: dirname(confDir), environment: {}, dynamicProperties: [], ...given };
}

/** Loads this text as flink-conf.yaml. */
export function load(text: string, given?: Given): Promise<LoadedConfiguration> {
  const files = { "flink-conf.yaml": text };
  return withConfDir(files, (confDir) => loadConfiguration(sourceIn(confDir, given)));
}

/** Returns the formatted problems with which loading fails. */
export async function problemsOf(loading: Promise<unknown>): Promise<string[]> {
  const error = await loading.then(() => undefined, (error) => error);
  assert.ok(error instanceof ConfigError, "no ConfigError was thrown");
  return error.problems.map(formatProblem);
}

export const warningsOf = ({ warnings }: LoadedConfiguration) => warnings.map(formatProblem);
