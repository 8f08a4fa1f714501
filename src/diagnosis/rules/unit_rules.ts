import { listedInFull } from "../../base/text/phrases.ts";
import { WATCHDOG_SETTINGS } from "../../os/systemd/watchdog_settings.ts";
import { answering } from "../snapshot.ts";
import { type Rule, rule, some } from "./finding.ts";

export const UNIT_OUTDATED: Rule = rule({
  name: "unit-outdated",
  severity: "warning",
  isTolerated: true,
  when: (snapshot) => some(answering(snapshot).filter(({ status }) => status.hasOutdatedUnit)),
  sentence: (masters) =>
    `The daemon unit of ${listedInFull(masters.map(({ name }) => name))} has outdated settings: ` +
    "if the master hangs, the watchdog may leave its command running",
  advice: () =>
    "Run `masterd install-units`. In a copied unit or a drop-in file, keep the ExecStartPost= of the current template, set " +
    `${listedInFull(["KillMode=mixed", ...WATCHDOG_SETTINGS])}, and restart the master`,
});

export const UNIT_MISMATCH: Rule = rule({
  name: "unit-mismatch",
  traits: ["exits-0", "rollout", "always-notified"],
  severity: "warning",
  isTolerated: true,
  when: (snapshot) =>
    some(
      answering(snapshot).flatMap(({ name, host, status: { unitMismatch } }) =>
        unitMismatch ? [{ name, host, ...unitMismatch }] : []
      ).sort((one, other) => one.name < other.name ? -1 : 1),
    ),
  sentence: (units) => {
    const facts = [...Map.groupBy(units, ({ problems }) => problems.join(", and "))]
      .map(([problems, same]) =>
        `the unit of ${listedInFull(same.map(({ name }) => name))} ${problems}`
      );
    return `A daemon unit does not fit the configuration: ${facts.join("; ")}`;
  },
  advice: (units) =>
    `Run \`masterd install-units --local --restart\` on ${
      listedInFull([...new Set(units.map(({ host }) => host))])
    }, one host at a time` +
    (units.some(({ isUserUnit }) => isUserUnit)
      ? ". User units cannot have capabilities: for those, stop the cluster, remove its daemon units, and install them as root"
      : ""),
});
