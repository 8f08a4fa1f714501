/** Whether the services of this ZooKeeper, and its quorum, can do without a host. */
import type { ZooKeeper } from "#zookeeper";
import { formatHost } from "../../../config/values/host_port.ts";
import { isSameName } from "../../../diagnosis/text.ts";
import { describeQuorumRisk, readPeerPorts } from "../../../hosts/closed_ports.ts";
import { operationFor } from "../../host_operation.ts";
import { findMaintenance } from "../../../election/maintenance.ts";
import { claimProblem } from "../../../hosts/fencing/open_claims.ts";
import { askStatus } from "../../../switchover/target_check.ts";
import { findServices, ledBy, type Service } from "../maintenance/find_services.ts";
import type { Request } from "../maintenance/one_service.ts";
import { decidesQuorum } from "../maintenance/quorum.ts";

export async function whyNeeded(zk: ZooKeeper, request: Request): Promise<string | undefined> {
  const isDeciding = await decidesQuorum(request);
  const { services, obstacles, nodes } = await findServices(zk, request);
  const flinks = nodes.filter(({ kind }) => kind === "flink");
  for (const id of await ledBy(request.name, flinks, request)) {
    obstacles.push(`${id}: Flink leads there`);
  }
  for (const service of services) {
    const need = await needOf(service) ?? await claimProblem(zk, service);
    if (need !== undefined) obstacles.push(`${service.id}: ${need}`);
  }
  if (isDeciding) obstacles.push("ZooKeeper would lose its quorum");
  return obstacles.join("; ") || undefined;
}

/** --force confirms the test, so it does not override this. */
export async function whyQuorumNeedsIt(request: Request): Promise<string | undefined> {
  const ports = await readPeerPorts(request.configuration, operationFor(request.context, request));
  return describeQuorumRisk(ports, ({ host }) => isSameName(formatHost(host.name), request.name));
}

async function needOf(
  { name, configuration, before: { leader, masters }, signal }: Service,
): Promise<string | undefined> {
  const isThere = (master: string): boolean => findMaintenance([{ name }], master) !== undefined;
  if (leader === undefined) return masters.some(isThere) ? "there is no leader" : undefined;
  if (isThere(leader.participant)) return "it leads; run `masterd switchover` first";
  const { drbd } = await askStatus(configuration, leader.participant, { signal }) ?? {};
  if (!drbd || drbd.disk === "UpToDate") return undefined;
  return `the leader's own replica of ${drbd.resource} is ${drbd.disk}`;
}
