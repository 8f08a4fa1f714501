/**
 * A configuration for Flink's copy of ZooKeeper names classes in Flink's package. The shipped server would refuse some
 * of them, and silently run without an authProvider, so it gets translated files. Those of the operator stay unchanged.
 * @module
 */
import { dirname, join, resolve } from "node:path";
import { JAAS_FILE_KEY } from "../../config/zoo_cfg/known_settings.ts";
import { replaceFile } from "../../zookeeper_daemon/data_directory.ts";
import { SHADED_PACKAGE } from "./discovery.ts";

const JAAS_OPTION = `-D${JAAS_FILE_KEY}=`;

/** Translates the generated configuration, and returns the translated command of Java. */
export async function withoutFlinkClasses(
  command: readonly string[],
  { configFile, homeDir }: { configFile: string; homeDir: string },
): Promise<string[]> {
  const words = command.map(translate);
  await translateFile(configFile, configFile);
  const index = words.findLastIndex((word) => word.startsWith(JAAS_OPTION));
  if (index < 0) return words;
  const copy = join(dirname(configFile), "masterd-jaas.conf");
  const isCopied = await translateFile(
    resolve(homeDir, words[index]!.slice(JAAS_OPTION.length)),
    copy,
  );
  return isCopied ? words.with(index, JAAS_OPTION + copy) : words;
}

/** Returns false if there is nothing to translate. The server reports an unreadable file. */
async function translateFile(from: string, to: string): Promise<boolean> {
  const text = await Deno.readTextFile(from).catch(() => "");
  if (!text.includes(SHADED_PACKAGE)) return false;
  await replaceFile(to, translate(text));
  return true;
}

function translate(text: string): string {
  return text.replaceAll(SHADED_PACKAGE, "");
}
