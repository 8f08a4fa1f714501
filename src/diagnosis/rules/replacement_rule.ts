import { listedInFull } from "../../base/text/phrases.ts";
import { replacementCommand } from "../../election/added_hosts.ts";
import { type Rule, rule, some } from "./finding.ts";

export const REPLACEMENT_INCOMPLETE: Rule = rule({
  name: "replacement-incomplete",
  severity: "warning",
  when: ({ replacements = [] }) => some(replacements),
  sentence: (all) =>
    `The replacement of ${listedInFull(all.map(({ replaces }) => replaces))} is not complete, ` +
    "so a host that returns could still vote in ZooKeeper",
  advice: (all) =>
    `Unless it still runs, repeat ${
      listedInFull(all.map((one) => `\`${replacementCommand(one)}\``))
    }`,
});
