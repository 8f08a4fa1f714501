/** Checks the OCF resources of the program before a setup, deployment or restart. */

import type { UnitFacts } from "../../supervisor/units/checks/facts.ts";
import {
  describeMissingAgent,
  readAgents,
  readResources,
  reviewParameters,
} from "../../supervisor/units/ocf/resources.ts";
import { isOcfUnit } from "../../supervisor/units/unit_name.ts";
import { OperationError } from "../errors.ts";
import { type Host, localHost } from "../host.ts";
import type { Operation } from "../installation.ts";
import { onHost } from "./host_queries.ts";

/**
 * Reads the files of OCF resources here, and asks each host for their agents. A resource that a host already protects
 * must not block the start or the repair of the others.
 */
export async function checkResources(
  units: readonly string[],
  { byHost, spreadsFiles, ...operation }: Operation & {
    spreadsFiles?: boolean;
    byHost: readonly { host: Host; facts?: UnitFacts }[];
  },
): Promise<{ host: Host; text: string; isTolerated: boolean }[]> {
  if (!units.some(isOcfUnit)) return [];
  const { installation: { confDir }, signal } = operation;
  const resources = await onHost(
    localHost(),
    operation,
    (run) => readResources(units, { confDir, run, signal }),
  ) ?? [];
  const broken = resources.flatMap(({ problem, isDenied }) => problem && !isDenied ? problem : []);
  if (spreadsFiles && broken.length > 0) {
    const heading =
      "Nothing was changed, because no master could start the OCF resources with these files " +
      "(--force deploys them nevertheless):";
    throw new OperationError([heading, ...broken].join("\n  "));
  }
  const found = await Promise.all(byHost.map(async ({ host, facts }) => {
    const agents = facts &&
      await onHost(host, operation, (run) => readAgents(resources, { run, signal }));
    return resources.flatMap((resource) => {
      const { unit, problem, isDenied, agent, refusal } = resource;
      const isTolerated = isDenied || !facts || Boolean(facts.units.get(unit)?.IsOwn);
      const details = [
        problem && `has no usable file: ${problem}`,
        agent && agents?.has(agent.name) === false && describeMissingAgent(resource),
        refusal,
      ];
      return [
        ...details.flatMap((detail) =>
          detail ? { host, text: `${unit} ${detail}`, isTolerated } : []
        ),
        ...reviewParameters(resource, agents ?? new Map()).map((text) => ({
          host,
          text,
          isTolerated: true,
        })),
      ];
    });
  }));
  return found.flat();
}
