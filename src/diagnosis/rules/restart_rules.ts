/**
 * Findings about what works now, but would fail at the next start or the next connection of a daemon.
 * @module
 */
import { listedInFull } from "../../base/text/phrases.ts";
import type { ClusterSnapshot } from "../snapshot.ts";
import { type Rule, rule, some } from "./finding.ts";

/** Not tolerated: a rolling restart would stop a master that cannot start again. */
export const RESTART_WOULD_FAIL: Rule = rule({
  name: "restart-would-fail",
  severity: "warning",
  // A certificate and its key are replaced one after the other.
  isTransient: true,
  when: (snapshot) => some(reported(snapshot, "unusable")),
  sentence: (facts) => `The next start or connection would fail: ${facts.join("; ")}`,
  advice: () =>
    "Correct or renew that file, and let the master read it (or masterd.jobmanager.user, if the " +
    "program needs it); the master notices that by itself. Do not restart it before, unless the " +
    "file needs a group or a setting of its daemon unit that was added after its start",
});

/** Tolerated, because a restart of the masters does not need it, and an upgrade may be the repair. */
export const ZOOKEEPER_WOULD_NOT_START: Rule = rule({
  name: "zookeeper-would-not-start",
  severity: "warning",
  isTolerated: true,
  when: (snapshot) => {
    const ofMasters = reported(snapshot, "serverProblems");
    const own = (snapshot.serverProblems ?? []).filter((fact) =>
      !ofMasters.some((known) => known.startsWith(fact))
    );
    return some([
      ...ofMasters,
      ...own.map((fact) => `${fact} (on this host)`),
      ...snapshot.remoteServerProblems ?? [],
    ]);
  },
  sentence: (facts) => `ZooKeeper would not start again: ${facts.join("; ")}`,
  advice: () =>
    "Repair that before the server or its host restarts. If you correct a variable of the server, " +
    "restart the server afterwards, because masters test with the variables of its last start",
});

export const CERTIFICATE_EXPIRING: Rule = rule({
  name: "certificate-expiring",
  traits: ["exits-0", "always-notified"],
  severity: "warning",
  isTolerated: true,
  when: (snapshot) =>
    some([
      ...reported(snapshot, "expiring"),
      ...(snapshot.servers ?? []).flatMap(({ state }) =>
        state.kind === "serving" && state.expiring || []
      ),
    ]),
  sentence: (facts) => `New connections will soon fail: ${facts.join("; ")}`,
  advice: () =>
    "Renew the certificate and replace its file. Masters use the new file without a restart",
});

/** Each fact once, with the masters that report it. They are sorted, so that all views have the same sentence. */
function reported(
  { masters }: ClusterSnapshot,
  field: "unusable" | "expiring" | "serverProblems",
): string[] {
  const all = masters.flatMap(({ name, configuration }) =>
    (configuration?.[field] ?? []).map((fact) => ({ name, fact }))
  );
  return [...Map.groupBy(all, ({ fact }) => fact)]
    .map(([fact, group]) => `${fact} (on ${listedInFull(group.map(({ name }) => name).sort())})`)
    .sort();
}
