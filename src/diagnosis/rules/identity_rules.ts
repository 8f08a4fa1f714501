import { listedInFull } from "../../base/text/phrases.ts";
import { hostIdOf } from "../../election/failsafe/record.ts";
import { type Registration, seenElection } from "../snapshot.ts";
import { type Rule, rule, some } from "./finding.ts";

export const DUPLICATE_IDENTITY: Rule = rule({
  name: "duplicate-identity",
  severity: "warning",
  isTolerated: true,
  when(snapshot) {
    const { registrations = [] } = seenElection(snapshot) ?? {};
    const copies = registrations.filter((one) =>
      registrations.some((other) => areCopies(one, other))
    );
    return some([...new Set(copies.map(({ participant }) => participant))].sort());
  },
  sentence: (names) => `${listedInFull(names)} run on different hosts with the same identity`,
  advice: () =>
    "On the host that is a copy, stop the master, delete masterd-host-* in env.identity.dir " +
    "(state/ by default), and start it again",
});

/** A registration can outlast a reboot, so two boots at one address prove nothing. */
function areCopies(one: Registration, other: Registration): boolean {
  const hostOf = ({ participant }: Registration) => participant.replace(/:\d+$/, "");
  return hostIdOf(one) !== undefined && hostIdOf(one) === hostIdOf(other) &&
    one.bootId !== undefined && other.bootId !== undefined && one.bootId !== other.bootId &&
    hostOf(one) !== hostOf(other);
}
