/** Findings about new connections between the hosts. Only doctor looks for them, because it asks each host. */
import { listedInFull } from "../../base/text/phrases.ts";
import { parsePlace } from "../collect/master_snapshot.ts";
import type { ClosedPort, ClusterSnapshot } from "../snapshot.ts";
import { isSameName } from "../text.ts";
import { type Rule, rule, some } from "./finding.ts";

const EFFECTS: Readonly<Record<ClosedPort["use"], string>> = {
  servers: "ZooKeeper may find no quorum after the loss of a server",
  zookeeper: "a master cannot change to that ZooKeeper server",
  masters: "the masters cannot call each other",
  workers: "workers cannot follow a failover",
  clients: "clients may get no service after a failover",
};

export const PORT_CLOSED: Rule = rule({
  name: "port-closed",
  severity: "warning",
  isLong: true,
  when: ({ closedPorts = [] }) => some(closedPorts),
  sentence: (ports) => {
    const effects = [...Map.groupBy(ports, ({ use }) => use)].map(([use, all]) => {
      const facts = [...Map.groupBy(all, ({ to, port }) => `TCP port ${port} of ${to}`)]
        .map(([place, same]) =>
          `${listedInFull(same.map(({ from }) => from))} cannot connect to ${place}`
        );
      return `${EFFECTS[use]}: ${facts.join("; ")}`;
    });
    return `A firewall blocks new connections, so ${effects.join(". Also, ")}`;
  },
  advice: (ports) =>
    `On ${listedInFull([...new Set(ports.map(({ to }) => to))])}, ${
      firewallAdvice([...new Set(ports.map(({ port }) => port))])
    }`,
});

export const HOST_NAME: Rule = rule({
  name: "host-name",
  severity: "warning",
  isLong: true,
  when: ({ nameProblems = [] }) => some(nameProblems),
  sentence: (problems) =>
    `A daemon that starts or reconnects does not find the other hosts: ${
      problems.map(({ host, fact }) => `on ${host}, ${fact}`).join("; ")
    }`,
  advice: (problems) => `${problems.map(({ host, advice }) => `On ${host}, ${advice}`).join(". ")}`,
});

/** For `causedBy`: the finding `host-name`, if the hosts of all these nodes have it. */
export function wrongNameOf(
  nodes: readonly { name: string }[],
  { nameProblems = [] }: ClusterSnapshot,
): string | undefined {
  const hasProblem = ({ name }: { name: string }): boolean =>
    nameProblems.some(({ host }) => isSameName(parsePlace(name).host, host));
  return nodes.length > 0 && nodes.every(hasProblem) ? HOST_NAME.name : undefined;
}

export function firewallAdvice(ports: readonly number[]): string {
  const options = ports.map((port) => `--add-port=${port}/tcp`).join(" ");
  return `allow that in the firewall, in a private network with \`ufw allow ${ports.join()}/tcp\` or ` +
    `\`firewall-cmd --permanent ${options} && firewall-cmd --reload\``;
}
