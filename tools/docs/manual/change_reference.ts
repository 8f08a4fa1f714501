import {
  LIST_NEEDS,
  NEED_TEXTS,
  OTHER_ZOO_CFG_NEED,
  ZOO_CFG_NEEDS,
} from "../../../src/config/change_needs.ts";
import { codes, describeEntry } from "./key_reference.ts";

/** Describes in Markdown what a change of the files beside flink-conf.yaml needs. */
export function changeReference(): string {
  return [
    "## What a change of the lists of hosts needs",
    describeGroups(
      Object.entries(LIST_NEEDS).map(([name, entry]) => [`conf/${name}`, describeEntry(entry)]),
    ),
    "## What a change of zoo.cfg needs",
    describeGroups(
      Object.entries(ZOO_CFG_NEEDS).map(([name, entry]) => [name, describeEntry(entry)]),
    ) + `\n- All others: ${NEED_TEXTS[OTHER_ZOO_CFG_NEED]}`,
  ].join("\n\n");
}

function describeGroups(rows: readonly (readonly [name: string, text: string])[]): string {
  return [...Map.groupBy(rows, ([, text]) => text)]
    .map(([text, group]) => `- ${codes(group.map(([name]) => name), "and")}: ${text}`).join("\n");
}
