import { listedInFull } from "../../base/text/phrases.ts";
import { answering, type AnsweringMaster, type ClusterSnapshot } from "../snapshot.ts";
import { type Rule, rule, some } from "./finding.ts";

/** A standby could not start the program, because its port is taken. */
export const PORT_TAKEN_ON_STANDBY: Rule = rule({
  name: "port-taken-on-standby",
  severity: "warning",
  // before-start may stop that process.
  isTolerated: true,
  when: (snapshot) => some(answering(snapshot).filter((master) => hasStranger(master, snapshot))),
  sentence: (masters) =>
    `The program may not start after a failover: ${
      listedInFull(
        masters.map(({ name, status: { checkPort } }) =>
          `${checkPort!.stranger} holds port ${
            checkPort!.port
          } of the health check on the standby ${name}`
        ),
      )
    }`,
  advice: () =>
    "Stop that process (`ss -ltnp` as root shows it), and find out what has started it, such as certbot's nginx plugin",
});

export function hasStranger(
  { name, host, status: { checkPort: own } }: AnsweringMaster,
  snapshot: ClusterSnapshot,
): boolean {
  if (own?.stranger === undefined) return false;
  const isNeeded = answering(snapshot).some(({ status }) => status.checkPort?.isOfProgram);
  const mayBeOfNeighbor = snapshot.masters.some((other) => {
    if (other.name === name) return false;
    const status = other.answer.kind === "master" ? other.answer.status : undefined;
    if (!status?.checkPort) return other.host === host && !status;
    const { network, port, stranger } = status.checkPort;
    return network === own.network && port === own.port && stranger === undefined;
  });
  return isNeeded && !mayBeOfNeighbor;
}
