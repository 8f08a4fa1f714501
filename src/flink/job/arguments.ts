/** The arguments of standalone-job.sh. Flink takes its options from their start, and leaves the rest to the job. */
import type { FlinkInstallation } from "../installation.ts";

const SHORT_NAMES: Readonly<Record<string, string>> = {
  j: "job-classname",
  jid: "job-id",
  s: "fromSavepoint",
};
const WITH_VALUE =
  /^(?:--?(job-classname|job-id|jars|fromSavepoint|host|webui-port|configDir|jid|[jshrcD])(?:=(.*))?|-(D)(.+))$/s;

/** The values of one of Flink's options, by its name without dashes. */
export function optionValues(args: readonly string[], wanted: string): string[] {
  return flinkOptions(args).filter(({ name }) => name === wanted).map(({ value }) => value);
}

/** Flink's options that take a value, with their long names. */
export function flinkOptions(args: readonly string[]): { name: string; value: string }[] {
  const options: { name: string; value: string }[] = [];
  for (const words = [...args]; words.length > 0;) {
    const word = words.shift()!;
    if (word === "-n" || word === "--allowNonRestoredState") continue;
    const found = WITH_VALUE.exec(word);
    if (found === null) break;
    const name = found[1] ?? found[3]!;
    const value = found[2] ?? found[4] ?? words.shift() ?? "";
    options.push({ name: SHORT_NAMES[name] ?? name, value });
  }
  return options;
}

/** The installation as an application with these arguments sees it. */
export function withArguments(
  flink: FlinkInstallation,
  args: readonly string[] = [],
): FlinkInstallation {
  const given = optionValues(args, "D").map((text): [string, string] => {
    const [key, ...value] = text.split("=");
    return [key!, value.join("=")];
  });
  return { ...flink, values: new Map([...flink.values, ...given]) };
}
