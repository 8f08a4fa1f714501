/** Compares conf with what is deployed, and refuses operations that would run both versions at once if they must not. */
import { listed } from "../../base/text/phrases.ts";
import { needsStop, type Setup } from "../../config/change_needs.ts";
import { adviceFor, describeChanges } from "../../reload/advice.ts";
import { type Change, compareSetups, compareZooCfgs, isOfZooCfg } from "../../reload/comparison.ts";
import { monitorCluster } from "../cluster_monitor.ts";
import { OperationError } from "../errors.ts";
import { configuredMasters, distinctHosts, type Host } from "../host.ts";
import type { Operation } from "../installation.ts";
import { type Survey, surveyHosts, type SurveyOptions, withFormerHosts } from "./survey.ts";
import type { RestartPlan } from "../rolling_restart.ts";
import type { Configuration } from "../../config/configuration.ts";
import { isInMaintenance, loadMaintenance } from "../maintenance.ts";

/** A change that running daemons lack, and their hosts. */
export interface PendingChange extends Change {
  readonly hosts: readonly Host[];
}

export interface Pending extends Survey {
  /** What the cluster needs. Empty if no daemon runs. */
  readonly changes: readonly PendingChange[];
  /** Changes that would need a stop, but the cluster has them. Only some hosts have missed them, and need a restart. */
  readonly missed: readonly PendingChange[];
}

/** Compares the files of this host with the daemons on it and on `hosts`. Changes nothing. */
export async function findPending(
  hosts: readonly Host[],
  options: SurveyOptions,
): Promise<Pending> {
  const survey = await surveyHosts(hosts, options);
  // A former host is often dead, so it is asked only if its answer can matter.
  if (survey.hosts.some(({ inUse }) => inUse.length > 0) || !await differsOnDisk(survey, options)) {
    return await compareWith(survey, options);
  }
  return await compareWith(await withFormerHosts(survey, options), options);
}

/** Compares `survey.wanted` with the daemons that the survey has found. */
export async function compareWith(survey: Survey, operation: SurveyOptions): Promise<Pending> {
  const ofService = await changesOfService(survey, operation);
  const { changes: ofServers, isInUse } = await changesOfServers(survey);
  const missed = [
    ...await isLeaderCurrent(ofService.filter(needsStop), survey, operation)
      ? ofService.filter(needsStop)
      : [],
    ...isInUse ? ofServers.filter(needsStop) : [],
  ];
  const changes = [...ofService, ...ofServers].filter((change) => !missed.includes(change));
  return { ...survey, changes, missed };
}

/** Throws if a change needs a stop of the cluster. `outcome` begins the message. */
export function rejectStops(
  { changes, wanted }: Pick<Pending, "changes" | "wanted">,
  { outcome }: { outcome: string },
): void {
  const hosts = changes.filter(needsStop).flatMap(({ hosts }) => hosts);
  if (hosts.length === 0) return;
  throw new OperationError(
    `${outcome}, because daemons run on ${namesOf(hosts)}. ${adviceFor(changes, wanted)}`,
  );
}

/** Like `rejectStops()`, for the files that a rollback would restore. */
export async function rejectStopsOfRollback(survey: Survey, options: SurveyOptions): Promise<void> {
  const versions = survey.hosts.flatMap(({ host, previous }) => !host.isLocal && previous || []);
  const texts = ({ given, masters, zooCfg }: Setup) =>
    JSON.stringify([[...given.known], masters, zooCfg?.text]);
  for (const [wanted] of Map.groupBy(versions, texts).values()) {
    const { changes } = await compareWith({ ...survey, wanted: wanted! }, options);
    if (!changes.some(needsStop)) continue;
    throw new OperationError(
      `Nothing was changed, because daemons are running. ${describeChanges(changes)}. ` +
        "Make that change in the files of this host instead: masterd apply then says what it needs.",
    );
  }
}

/** Throws unless a rolling restart can apply the changes that it would meet. Returns the plan for them. */
export async function checkChanges(
  plan: RestartPlan,
  { configuration, ...operation }: Operation & { configuration: Configuration },
): Promise<RestartPlan> {
  const { masters, workers, servers } = plan;
  const maintenance = await loadMaintenance(configuration, operation.signal);
  const hosts = distinctHosts(
    [...masters, ...workers, ...servers ?? []]
      .filter((daemon) => !isInMaintenance(daemon, maintenance)).map(({ host }) => host),
  );
  const pending = await findPending(hosts, operation);
  const outcome = "No daemon was restarted";
  const isMet = (change: Change) => servers !== undefined || !isOfZooCfg(change);
  if (pending.changes.filter(isMet).some(needsStop)) rejectStops(pending, { outcome });
  if (pending.missed.some(isMet)) {
    throw new OperationError(`${outcome}. ${catchUpAdvice(pending.missed)}`);
  }
  return { ...plan, hasWorkersFirst: needsWorkersFirst(pending) };
}

/** Whether restarted masters would require a token that the running workers do not send. */
export function needsWorkersFirst({ hosts, wanted }: Survey): boolean {
  return wanted.configuration.tokenFile !== undefined &&
    hosts.some(({ inUse }) =>
      inUse.some(({ role, setup }) =>
        role === "worker" && setup.configuration.tokenFile === undefined
      )
    );
}

/** What remains to be done after a deployment. */
export function nextSteps({ changes, missed, wanted }: Pending): string[] {
  return [
    ...missed.length > 0 ? [catchUpAdvice(missed)] : [],
    ...changes.length > 0 ? [adviceFor(changes, wanted)] : [],
  ];
}

function catchUpAdvice(missed: readonly PendingChange[]): string {
  return `The daemons on ${
    namesOf(missed.flatMap(({ hosts }) => hosts))
  } have missed the change of ${
    listed([...new Set(missed.map(({ name }) => name))])
  }. masterd apply restarts only those.`;
}

async function changesOfService(
  { wanted, hosts }: Survey,
  { installation: { homeDir } }: Operation,
): Promise<PendingChange[]> {
  const found = await Promise.all(
    hosts.flatMap(({ host, inUse }) =>
      inUse.map(async ({ role, setup }) => {
        // A host that replaces another one may have its address, but its master has started with the new list.
        const masterHosts = hosts.filter((other) =>
          other.inUse.some((one) => one.role === "master" && hasSameMasters(one.setup, setup))
        ).map(({ host }) => host.name);
        const changes = await compareSetups(setup, wanted, { role, homeDir, masterHosts });
        return { host, changes };
      })
    ),
  );
  return merged(found);
}

function hasSameMasters(one: Setup, other: Setup): boolean {
  const [first, second] = [one, other].map(({ masters }) =>
    masters?.map(({ host }) => host).join()
  );
  return first === second;
}

/**
 * A server is compared with the file of its host. That of this host may be edited, so if it has the only server, the
 * copies of the other daemons stand in. `isInUse`: a server needs no stop, so the ensemble runs as wanted.
 */
async function changesOfServers(
  { wanted, hosts }: Survey,
): Promise<{ changes: PendingChange[]; isInUse: boolean }> {
  const withServer = hosts.filter(({ running }) => running.has("server"));
  const remote = withServer.filter(({ host }) => !host.isLocal);
  const copies = remote.length > 0
    ? remote.map(({ host, current }) => ({ host, setup: current }))
    : withServer.slice(0, 1).flatMap(({ host, inUse }) =>
      [
        ...hosts.filter((other) => !other.host.isLocal && other.running.size > 0)
          .map(({ current }) => current),
        ...inUse.map(({ setup }) => setup),
      ].map((setup) => ({ host, setup }))
    );
  const found = await Promise.all(
    copies.filter(({ setup }) => setup?.zooCfg).map(async ({ host, setup }) => (
      { host, changes: await compareZooCfgs(setup!, wanted) }
    )),
  );
  const isInUse = found.some(({ changes }) => !changes.some(needsStop));
  if (remote.length > 0) return { changes: merged(found), isInUse };
  // The least is the most likely: a master keeps its copy when the server restarts.
  const [nearest] = found.filter(({ changes }) => !isInUse || !changes.some(needsStop))
    .toSorted((one, other) => one.changes.length - other.changes.length);
  return { changes: merged(nearest ? [nearest] : []), isInUse };
}

/** Whether the cluster already has a leader with these changes. */
async function isLeaderCurrent(
  changes: readonly PendingChange[],
  { wanted: { configuration }, hosts: answers, asked }: Survey,
  options: SurveyOptions,
): Promise<boolean> {
  if (changes.length === 0) return false;
  try {
    await using cluster = await monitorCluster(configuration, options);
    const { roles, unapplied } = await cluster.leadership();
    const index = roles.indexOf("leader");
    const leader = (await configuredMasters(configuration))[index]?.host;
    const isLeader = ({ key }: Host) => key === leader?.key;
    const isSilent = asked.some(isLeader) && !answers.some(({ host }) => isLeader(host));
    return leader !== undefined && !isSilent &&
      changes.every(({ name, hosts }) =>
        !hosts.some(isLeader) && name !== "conf/masters" &&
        !unapplied[index]!.some((change) => change.name === name)
      );
  } catch {
    // The new settings may name files that do not exist yet.
    options.signal.throwIfAborted();
    return false;
  }
}

async function differsOnDisk({ wanted, hosts }: Survey, operation: Operation): Promise<boolean> {
  const options = { ...operation.installation, role: "master", masterHosts: [] } as const;
  const found = await Promise.all(
    hosts.flatMap(({ current }) =>
      current ? [compareSetups(current, wanted, options), compareZooCfgs(current, wanted)] : []
    ),
  );
  return found.flat().some(needsStop);
}

function merged(found: readonly { host: Host; changes: readonly Change[] }[]): PendingChange[] {
  const all = found.flatMap(({ host, changes }) => changes.map((change) => ({ host, change })));
  return [...Map.groupBy(all, ({ change }) => `${change.needs} ${change.name}`).values()]
    .map((same) => ({ ...same[0]!.change, hosts: distinctHosts(same.map(({ host }) => host)) }));
}

function namesOf(hosts: readonly Host[]): string {
  return listed(distinctHosts(hosts).map(({ name }) => name).sort());
}
