/**
 * What `add-host --replace` does for the former host.
 *
 * The new server first takes the ID of the former one, because the running servers accept no other: a restart without
 * it would cost the quorum. But ZooKeeper knows a voter only by its ID. So unless the former host is known to have
 * given its server up, the new one then gets another ID.
 * @module
 */
import { poll } from "../../../base/async/delay.ts";
import { printable } from "../../../base/text/printable.ts";
import { formatHost } from "../../../config/values/host_port.ts";
import { type AddedHost, readAddedHost, writeAddedHost } from "../../../election/added_hosts.ts";
import { findMaintenance, isRemoval } from "../../../election/maintenance.ts";
import { leaveMaintenance, readMaintenanceState } from "../../../election/maintenance_change.ts";
import { filesOf, refusal, renumberServer, serverOn } from "../../../hosts/addition/placement.ts";
import { type SurveyedHost, surveyHosts } from "../../../hosts/deployed/survey.ts";
import { claimProblem } from "../../../hosts/fencing/open_claims.ts";
import { locateHosts } from "../../../hosts/host.ts";
import { findHostName } from "../../../hosts/host_names.ts";
import { type Existing, readExisting } from "../../../hosts/init/existing.ts";
import { includes } from "../../../hosts/init/placement.ts";
import type { ListedHost } from "../../../hosts/init/request.ts";
import { askStatus } from "../../../switchover/target_check.ts";
import { parseHostOperand } from "../../host_operation.ts";
import { applyEdit, type Call, inElection } from "./call.ts";

const INTERVAL_MS = 500;

export function readRecord(call: Call): Promise<AddedHost | undefined> {
  return inElection(call, (zk, request) => readAddedHost(zk, call.host.host, request));
}

/** Whether an earlier run has begun to give the place of that host to this one. */
export async function hasReplaced(name: string, call: Call): Promise<boolean> {
  const { replaces, replaced = replaces && parseHostOperand(replaces).host } =
    await readRecord(call) ?? {};
  if (replaced === undefined) return false;
  const names = [formatHost(replaced).toLowerCase()];
  return includes([{ host: replaced }], { host: name }) ||
    await findHostName(formatHost(name), names, call.operation.signal) !== undefined;
}

/** For a host that keeps its name: whether no earlier run has begun, and the name leads to a machine without daemons. */
export async function isNewMachine(former: ListedHost, call: Call): Promise<boolean> {
  if ((await readRecord(call))?.replaces !== undefined) return false;
  return !(await ask({ ...former, ...call.host.user && { user: call.host.user } }, call))?.running
    .size;
}

/** Throws unless the cluster can do without that host, or the host can hand over. */
export async function requireReplaceable(
  { host: former }: ListedHost,
  call: Call & { old: Existing },
): Promise<void> {
  const { host, old, configuration, operation: { output, signal } } = call;
  const server = serverOn(former, old);
  if (server !== undefined && old.servers.length < 3) {
    throw refusal(
      `ZooKeeper has no quorum without the server on ${former}. If that host runs, first add a third one with ` +
        "masterd add-host. If it is lost, restore a backup, as in docs/backup.md",
    );
  }
  const name = formatHost(former);
  const isOnFormer = (participant: string) =>
    findMaintenance([{ name }], participant) !== undefined;
  const hasSameName = includes([host], { host: former });
  await inElection(call, async (zk, request) => {
    // The session of a host that has just failed has yet to expire.
    const findProblem = async (): Promise<string | undefined> => {
      const { leader, masters } = await readMaintenanceState(zk, request);
      if (hasSameName && masters.some(isOnFormer)) {
        return `a master of the former ${former} still runs on another machine. Switch that off first`;
      }
      const leads = leader !== undefined &&
        (!isOnFormer(leader.participant) ||
          await askStatus(configuration, leader.participant, { signal }));
      if (leads) return undefined;
      output.progress("waiting for a leader");
      const claim = await claimProblem(zk, { ...request, name });
      return claim === undefined
        ? "no other master leads. masterd doctor says why"
        : `no other master leads, and ${former} is in doubt: ${claim}`;
    };
    const timeoutMs = 2 * configuration.zookeeper.sessionTimeoutMs + request.timeoutMs;
    const problem = await poll(findProblem, (problem) => problem === undefined, {
      timeoutMs,
      intervalMs: INTERVAL_MS,
      signal,
    });
    if (problem !== undefined) throw refusal(printable(problem));
  });
}

/** Does nothing unless the record has an unfinished replacement. */
export async function concludeReplacement(call: Call): Promise<void> {
  const { host: { host }, operation: { installation, output } } = call;
  const { replaces, serverId } = await readRecord(call) ?? {};
  if (replaces === undefined) return;
  const former = parseHostOperand(replaces);
  const old = await readExisting(installation);
  const server = serverOn(host, old);
  if (server !== undefined && server.id === serverId && !await hasGivenUp(former, call)) {
    output.print(printable(
      `The server on ${host} gets a new ID, so that the former ${former.host} cannot vote if it returns.`,
    ));
    await applyEdit(await filesOf(renumberServer(server.id, old), old), call);
  }
  await inElection(call, async (zk, request) => {
    // No work is left on that host. A removal entry stays, because it bars a host that was not reached.
    const name = formatHost(former.host);
    const { entries } = await readMaintenanceState(zk, request);
    const own = entries.filter((entry) => findMaintenance([{ name }], entry.name));
    if (own.length > 0 && !own.some(isRemoval) && !includes([former], call.host)) {
      await leaveMaintenance(zk, name, request);
    }
    await writeAddedHost(zk, { host, record: { replaced: former.host } }, request);
  });
}

/** Whether the host answers, runs no server, and has files with which it starts none. */
async function hasGivenUp(former: ListedHost, call: Call): Promise<boolean> {
  if (includes([former], call.host)) return false;
  const [answer, ofNew] = await Promise.all([former, call.host].map((host) => ask(host, call)));
  const servers = answer?.current?.zooCfg?.servers;
  return servers !== undefined && !includes(servers, former) && !answer!.running.has("server") &&
    answer!.identity !== ofNew?.identity;
}

async function ask(line: ListedHost, { operation }: Call): Promise<SurveyedHost | undefined> {
  const [host] = await locateHosts([line]);
  return (await surveyHosts([host!], operation)).hosts.find((one) => one.host === host);
}
