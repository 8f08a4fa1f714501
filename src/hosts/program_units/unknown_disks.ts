/**
 * Finds the disks that a leader with another version would leave mounted in a switchover, because it does not know that
 * the service pulls them in. Its successor would then mount them a second time.
 * @module
 */

import { VERSION } from "../../base/version.ts";
import type { Configuration } from "../../config/configuration.ts";
import { type AnsweringMaster, nameOf } from "../../diagnosis/snapshot.ts";
import { readUnitFacts } from "../../supervisor/units/checks/facts.ts";
import { isUnitStopped, showUnits } from "../../supervisor/units/systemctl.ts";
import { configuredMasters } from "../host.ts";
import type { Operation } from "../installation.ts";
import { onHost } from "./host_queries.ts";

/** Returns a sentence for each such disk. */
export async function findUnknownDisks(
  { name: leader, status }: AnsweringMaster,
  { configuration, ...operation }: Operation & { configuration: Configuration },
): Promise<string[]> {
  const listed = status.units?.map(({ name }) => name) ?? [];
  if (listed.length === 0 || status.node.version === VERSION) return [];
  const master = (await configuredMasters(configuration))
    .find(({ host, port }) => nameOf({ host: host.name, port }) === leader);
  if (master === undefined) return [];
  const known = [...status.heldDisks ?? [], ...status.unlistedDisks ?? []].map(({ unit }) => unit);
  const { installation: { confDir }, signal } = operation;
  const mounted = await onHost(master.host, operation, async (run) => {
    const { pulledMounts } = await readUnitFacts(listed, { confDir, run, signal });
    const unknown = pulledMounts.filter(({ name, disk }) => disk && !known.includes(name));
    const names = unknown.map(({ name }) => name);
    const states = await showUnits(names, { names: "ActiveState", run, signal });
    return unknown.filter((_, index) => !isUnitStopped(states[index]!));
  });
  return (mounted ?? []).map(({ name, member }) =>
    `${member} pulls in ${name}, which the version on ${leader} would leave mounted in the switchover`
  );
}
