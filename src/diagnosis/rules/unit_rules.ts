import { listed } from "../../base/text/phrases.ts";
import { WATCHDOG_SETTINGS } from "../../os/systemd/watchdog_settings.ts";
import { answering } from "../snapshot.ts";
import { type Rule, rule, some } from "./finding.ts";

export const UNIT_OUTDATED: Rule = rule({
  name: "unit-outdated",
  severity: "warning",
  isTolerated: true,
  when: (snapshot) => some(answering(snapshot).filter(({ status }) => status.hasOutdatedUnit)),
  sentence: (masters) =>
    `The systemd unit of ${listed(masters.map(({ name }) => name))} has outdated settings: ` +
    "if the master hangs, the watchdog may leave its command running",
  advice: () =>
    "Run `masterd install-units`. In a copied unit or a drop-in file, set " +
    `${listed(["KillMode=mixed", ...WATCHDOG_SETTINGS])}, and restart the master`,
});
