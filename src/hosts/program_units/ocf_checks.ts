/** Checks the OCF resources of the program before a setup, deployment or restart. */

import type { UnitFacts } from "../../supervisor/units/checks/facts.ts";
import {
  describeMissingAgent,
  findUnlistedMonitor,
  monitoredNames,
  type Monitoring,
  readAgents,
  readResources,
  reviewParameters,
} from "../../supervisor/units/ocf/resources.ts";
import { ocfNamesOf } from "../../supervisor/units/ocf/files.ts";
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
  command: Monitoring,
  { byHost, spreadsFiles, ...operation }: Operation & {
    spreadsFiles?: boolean;
    byHost: readonly { host: Host; facts?: UnitFacts }[];
  },
): Promise<{ host: Host; text: string; isTolerated: boolean }[]> {
  const { installation: { confDir }, signal } = operation;
  const { units = [] } = command;
  const unlisted = findUnlistedMonitor(command);
  if (!units.some(isOcfUnit) && unlisted === undefined) return [];
  const resources =
    await onHost(localHost(), operation, (run) => readResources(units, { confDir, run, signal })) ??
      [];
  const hosts = await Promise.all(byHost.map(async ({ host, facts }) => ({
    host,
    facts,
    agents: facts && await onHost(host, operation, (run) => readAgents(resources, { run, signal })),
  })));
  const asked = hosts.flatMap(({ agents }) => agents ?? []);
  const broken = resources.flatMap((resource) => {
    const { unit, problem, isDenied, agent } = resource;
    const isNowhere = agent && asked.length > 0 && !asked.some((agents) => agents.has(agent.name));
    return isNowhere ? `${unit} ${describeMissingAgent(resource)}` : !isDenied && problem || [];
  }).concat(unlisted ?? []);
  if (spreadsFiles && broken.length > 0) {
    const heading =
      "Nothing was changed, because no master could start the OCF resources with these files " +
      "(--force deploys them nevertheless):";
    throw new OperationError([heading, ...broken].join("\n  "));
  }
  const monitored = monitoredNames(command);
  return hosts.flatMap(({ host, facts, agents }) =>
    resources.flatMap((resource) => {
      const { unit, problem, isDenied, agent, refusal } = resource;
      const isNew = facts !== undefined && !facts.units.get(unit)?.IsOwn;
      const errors = [
        problem && `has no usable file: ${problem}`,
        agent && agents?.has(agent.name) === false && describeMissingAgent(resource),
        refusal,
      ].flatMap((detail) => detail ? `${unit} ${detail}` : []);
      const warnings = reviewParameters(resource, agents ?? new Map());
      if (isNew && monitored?.includes(ocfNamesOf([unit])[0]!) === false) {
        warnings.push(`${unit} has no monitor until you add its name to masterd.jobmanager.ready`);
      }
      return [
        ...errors.map((text) => ({ host, text, isTolerated: isDenied || !isNew })),
        ...warnings.map((text) => ({ host, text, isTolerated: true })),
      ];
    }).concat(unlisted ? { host, text: unlisted, isTolerated: false } : [])
  );
}
