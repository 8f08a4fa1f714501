/** The arguments of standalone-job.sh. Flink takes its options from their start, and leaves the rest to the job. */
import type { FlinkInstallation } from "../installation.ts";

const SHORT_NAMES: Readonly<Record<string, string>> = {
  j: "job-classname",
  jid: "job-id",
  s: "fromSavepoint",
};
const WITH_VALUE =
  /^(?:--?(job-classname|job-id|jars|fromSavepoint|host|webui-port|configDir|jid|[jshrcD])(?:=(.*))?|-(D)(.+))$/s;
const ALLOWS_DROPPED_STATE = /^(?:-n|--?allowNonRestoredState)$/;
/** The same permission as a setting. The second one is the older name. */
const IGNORES_UNCLAIMED_STATE =
  /^execution\.(?:state-recovery|savepoint)\.ignore-unclaimed-state(?!=false$)(?:=|$)/i;

interface Option {
  /** Its long name, without dashes. */
  name: string;
  value?: string;
  /** As it was written. */
  words: string[];
}

/** The values of one of Flink's options, by its name without dashes. */
export function optionValues(args: readonly string[], wanted: string): string[] {
  return flinkOptions(args).filter(({ name }) => name === wanted).map(({ value }) => value);
}

/** Flink's options that take a value, with their long names. */
export function flinkOptions(args: readonly string[]): { name: string; value: string }[] {
  return splitArguments(args).options.flatMap(({ name, value }) =>
    value === undefined ? [] : { name, value }
  );
}

/** The arguments without the permission to drop the state of operators that the job no longer has. */
export function withoutPermissionToDropState(args: readonly string[]): string[] {
  const { options, ofJob } = splitArguments(args);
  const kept = options.filter(({ name, value = "" }) =>
    name !== "allowNonRestoredState" && !(name === "D" && IGNORES_UNCLAIMED_STATE.test(value))
  );
  return [...kept.flatMap(({ words }) => words), ...ofJob];
}

function splitArguments(args: readonly string[]): { options: Option[]; ofJob: string[] } {
  const options: Option[] = [];
  const rest = [...args];
  while (rest.length > 0) {
    if (ALLOWS_DROPPED_STATE.test(rest[0]!)) {
      options.push({ name: "allowNonRestoredState", words: rest.splice(0, 1) });
      continue;
    }
    const found = WITH_VALUE.exec(rest[0]!);
    if (found === null) break;
    const name = found[1] ?? found[3]!;
    const attached = found[2] ?? found[4];
    const words = rest.splice(0, attached === undefined ? 2 : 1);
    options.push({ name: SHORT_NAMES[name] ?? name, value: attached ?? words[1] ?? "", words });
  }
  return { options, ofJob: rest };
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
