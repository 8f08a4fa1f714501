/** Plans the changes of the members of the ZooKeeper ensemble: added, replaced and removed servers. */
import { needsStop } from "../../config/change_needs.ts";
import { loadServerZooCfg } from "../../config/loopback_default.ts";
import type { ZooCfg } from "../../config/zoo_cfg/zoo_cfg.ts";
import { isWaiting, named } from "../../diagnosis/ensemble/formation.ts";
import { isWeighted } from "../../diagnosis/ensemble/verdict.ts";
import { normalHost } from "../../net/locality.ts";
import { adviceFor } from "../../reload/advice.ts";
import { type Change, compareZooCfgs, isOfZooCfg } from "../../reload/comparison.ts";
import { LEAVE_EMBEDDED } from "../../zookeeper_daemon/embedded_directory.ts";
import { controlDaemons } from "../cluster_control.ts";
import { readEnsemble } from "../cluster_monitor.ts";
import { OperationError } from "../errors.ts";
import { distinctHosts, type Host, type ServerDaemon } from "../host.ts";
import type { Operation } from "../installation.ts";
import { daemonName } from "../rolling_restart.ts";
import { isEmbedded, surveyMembers } from "../servers/ensemble_start.ts";
import { rejectFailingStarts } from "../servers/host_steps.ts";
import {
  has,
  isSameList,
  planMemberChange,
  type RollingChange,
  type RunningServer,
  type Seat,
} from "../servers/member_change.ts";
import {
  awaitServers,
  type MemberOperation,
  restartAlone,
  retireServer,
} from "../servers/member_steps.ts";
import { requireRights } from "../units/rights.ts";
import { answerOf, type Observation } from "./observation.ts";
import { describeDaemons } from "./plan.ts";
import { type EnsemblePlan, refusal, type Step } from "./step.ts";

interface Situation {
  readonly cluster: Observation;
  readonly operation: MemberOperation;
  readonly running: readonly (RunningServer & { daemon: ServerDaemon; zooCfg: ZooCfg })[];
}

const NO_QUORUM =
  "ZooKeeper has no quorum for some seconds, so the state cannot be used. Without failsafe mode, the service may restart";

/** Undefined if the members stay. Changes nothing, and throws a `refusal()` if the change is not safe. */
export async function planEnsemble(
  cluster: Observation,
  caller: Operation,
): Promise<EnsemblePlan | undefined> {
  if (cluster.listed.servers.length === 0 || cluster.wanted.zooCfg === undefined) return undefined;
  const { installation } = caller;
  const zooCfg = await loadServerZooCfg(installation);
  const operation = { ...caller, zooCfg, confDir: installation.confDir };
  const situation = { cluster, operation, running: runningServers(cluster) };
  const single = await findSingleServer(situation);
  if (single !== undefined) return await planGrowth(single, situation);
  requireKnownLists(cluster);
  const change = planMemberChange(cluster.wanted.zooCfg.servers, situation.running);
  if (change.kind === "none") return undefined;
  const former = situation.running.find(({ view }) => view === change.former)!.zooCfg;
  await requireOnlyMembers(former, situation);
  if (change.kind === "unsafe") throw refusal(`${change.reason}.`);
  return await planRolling(change, { ...situation, former });
}

/** Each server once, although its machine may answer under its former name, too. */
function runningServers({ survey }: Observation): Situation["running"] {
  const machines = [...Map.groupBy(survey.hosts, ({ identity }) => identity).values()];
  return machines.flatMap(([answer]) =>
    answer!.servers.flatMap(({ id, zooCfg }) => {
      const { host } = answer!;
      const seat = zooCfg.servers.find((one) =>
        id === undefined ? one.id === 0 || zooCfg.servers.length === 1 : one.id === id
      );
      if (seat === undefined) return [];
      const daemon = { kind: "server", host, id: seat.id } as const;
      return [{ ...seat, view: zooCfg.servers, zooCfg, daemon }];
    })
  );
}

/** Otherwise a new server could start beside the one whose ID it takes. */
function requireKnownLists({ survey: { hosts, deployed }, wanted }: Observation): void {
  const silent = hosts.find(({ running, servers }) =>
    running.has("server") && servers.length === 0
  );
  const servers = wanted.zooCfg!.servers;
  const differs = deployed.some(({ zooCfg }) =>
    zooCfg && zooCfg.servers.length > 1 && !isSameList(zooCfg.servers, servers)
  );
  if (silent === undefined || !differs) return;
  throw refusal(
    `the ZooKeeper server on ${silent.host.name} does not tell with which servers it was started. ` +
      "If it has a user of its own, allow sudo without a password. If an earlier version of masterd has started it, " +
      "run masterd rolling-restart --zookeeper with the former conf first.",
  );
}

/** The server from which an ensemble grows, until all servers have its data. */
async function findSingleServer(
  { cluster: { listed, survey, daemons }, operation, running }: Situation,
): Promise<ServerDaemon | undefined> {
  const lists = [...running, ...survey.deployed].flatMap(({ zooCfg }) => zooCfg ?? []);
  const [only] = lists.find(({ servers }) => servers.length === 1)?.servers ?? [];
  const runs = daemons.some(({ daemon, state }) => daemon.kind !== "worker" && state === "running");
  if (only === undefined || listed.servers.length < 2 || !runs) return undefined;
  const single = listed.servers.find(({ id, host }) => has([only], { id, host: host.name }));
  if (single === undefined) return undefined;
  const members = await surveyMembers(operation);
  const own = members.find(({ server }) => server.id === single.id)!;
  const isDone = own.standing.kind === "in-quorum";
  return isDone ? undefined : single;
}

async function planGrowth(single: ServerDaemon, situation: Situation): Promise<EnsemblePlan> {
  const { cluster, operation, running } = situation;
  const { servers } = cluster.listed;
  const former = [...running, ...cluster.survey.deployed]
    .find(({ zooCfg }) => zooCfg?.servers.length === 1)!.zooCfg!;
  await requireReadableData(single.id, operation);
  await requireOnlyMembers(former, situation);
  requireServerHosts(cluster);
  await requireRights({ ...operation, verb: "restart", daemons: [single] });
  const added = servers.filter((server) => server !== single);
  const start: Step = {
    text: `Start ${describeDaemons(added)}, without a vote`,
    async run() {
      await startServers(added, operation);
      // Each could have run before, as a member of another ensemble.
      const standings = ["empty", "unused", "stored", "in-quorum"] as const;
      await awaitServers(added.map(({ id }) => id), { ...operation, standings });
    },
  };
  const join: Step = {
    text: `Restart ${daemonName(single)} as a member of the ensemble, and copy its data`,
    effect: NO_QUORUM,
    async run() {
      const members = await surveyMembers(operation);
      const { kind } = members.find(({ server }) => server.id === single.id)!.standing;
      const holders = members.filter((one) => one.server.id !== single.id && !isWaiting(one));
      if (kind === "standalone" && holders.length > 0) {
        throw new OperationError(
          `ZooKeeper ${named(holders)} must be empty, but has data of its own. ` +
            "Stop it, and move version-2 out of its data directory.",
        );
      }
      if (kind === "standalone") await rejectFailingStarts([single], operation);
      if (kind === "standalone") await restartAlone(single, operation);
      else await startServers([single], operation);
      await awaitServers(servers.map(({ id }) => id), { ...operation, source: single.id });
    },
  };
  return {
    covers: isOfZooCfg,
    formerHosts: [],
    beforeDeployment: [],
    afterDeployment: [start, join],
  };
}

/** Throws if the server with this ID is the embedded one. */
export async function requireReadableData(id: number, ensemble: MemberOperation): Promise<void> {
  const server = ensemble.zooCfg.servers.find((server) => server.id === id)!;
  if (!await isEmbedded(server, ensemble)) return;
  throw refusal(
    `an ensemble cannot read the data of the embedded server on ${server.host}, ` +
      `which is in ${ensemble.zooCfg.dataDir ?? `state/zookeeper-${id}`}. ${LEAVE_EMBEDDED}.`,
  );
}

/** The steps restart the servers in their own order, which is not that of a change of the ticks. */
async function requireOnlyMembers(
  former: ZooCfg,
  { cluster: { wanted } }: Situation,
): Promise<void> {
  const changes = await compareZooCfgs({ ...wanted, zooCfg: former }, wanted);
  const isOfMembers = ({ name }: Change) => /\(server\.\d+\)$/.test(name);
  if (changes.some(({ needs }) => needs === "move")) {
    throw refusal(`that would abandon data. ${adviceFor(changes, wanted)}`);
  }
  if (wanted.zooCfg!.servers.length < 2 || [former, wanted.zooCfg!].some(isWeighted)) {
    const stops = changes.map((change) => ({ ...change, needs: "stop" as const }));
    throw refusal(`these servers cannot be changed while they run. ${adviceFor(stops, wanted)}`);
  }
  const other = changes.find((one) =>
    !isOfMembers(one) && (needsStop(one) || one.name.endsWith("(tickTime)"))
  );
  if (other === undefined) return;
  throw refusal(
    `${other.name} cannot change together with the servers. Apply one change at a time.`,
  );
}

/** Each restart needs all other servers, also those of hosts in maintenance. */
function requireServerHosts({ daemons }: Observation): void {
  const absent = daemons.find(({ daemon, isInMaintenance }) =>
    daemon.kind === "server" && isInMaintenance
  );
  if (absent === undefined) return;
  const { name } = absent.daemon.host;
  throw refusal(
    `all ZooKeeper servers must restart, and ${name} is in maintenance. Run masterd maintenance off ${name} first.`,
  );
}

async function planRolling(
  change: RollingChange,
  situation: Situation & { former: ZooCfg },
): Promise<EnsemblePlan> {
  const { cluster, operation, running } = situation;
  const { stops, costsQuorum } = change;
  const daemonsOf = (seats: readonly Seat[]): ServerDaemon[] =>
    cluster.listed.servers.filter(({ id, host }) => has(seats, { id, host: host.name }));
  const runs = ({ id, host }: ServerDaemon) => has(running, { id, host: host.name });
  const leaving = await findLeaving(change, situation);
  const [joining, outdated] = [daemonsOf(change.joining), daemonsOf(change.outdated)];
  const stopped = cluster.listed.servers.filter((one) => !runs(one) && !joining.includes(one));
  requireServerHosts(cluster);
  await requireRights({ ...operation, verb: "stop", daemons: leaving });
  await requireRights({ ...operation, verb: "restart", daemons: outdated });
  const { servers: states } = await readEnsemble(cluster.wanted.configuration, operation);
  const hasNewList = outdated.length + joining.length < cluster.listed.servers.length;
  const first = stops === "after-one" && !hasNewList
    ? outdated.find(({ id }) => states.get(id)?.name !== "leader")
    : undefined;
  const rest = outdated.filter((one) => one !== first);
  const staying = cluster.listed.servers.filter((one) => !joining.includes(one));
  const ofLeaving = leaving.map((server) => retireStep(server, situation));
  const steps: (Step | false)[] = [
    stopped.length > 0 && {
      text: `Start ${describeDaemons(stopped)}`,
      run: () => startServers(stopped, operation).then(() => awaitVoters(stopped, operation)),
    },
    first !== undefined && {
      text: `Restart ${daemonName(first)} with the new list of servers`,
      async run() {
        await rejectFailingStarts([first], operation);
        await restartAlone(first, operation);
        await awaitVoters([first], operation);
      },
    },
    ...stops === "last" ? [] : ofLeaving,
    joining.length > 0 && {
      text: `Start ${describeDaemons(joining)}, which copies the data of the others`,
      async run() {
        await awaitServers(staying.map(({ id }) => id), operation);
        await startServers(joining, operation);
        await awaitServers(joining.map(({ id }) => id), operation);
      },
    },
    rest.length > 0 && {
      text: `Restart ${describeDaemons(rest)}${
        rest.length > 1 ? ", one at a time," : ""
      } with the new list of servers`,
      effect: costsQuorum ? NO_QUORUM : undefined,
      stopReason: costsQuorum && cluster.listed.servers.length < 3
        ? "Two ZooKeeper servers have no quorum while one of them restarts"
        : undefined,
      async run(to) {
        await awaitServers(cluster.listed.servers.map(({ id }) => id), operation);
        await to.restart(rest);
      },
    },
    ...stops === "last" ? ofLeaving : [],
  ];
  // No server with the new list could follow it.
  const leads = stops === "last" && !hasNewList && states.size > 0 &&
    !states.values().some(({ name }) => name === "leader");
  const [heir] = change.leaving.flatMap(({ id, host: replaces }) => {
    const host = change.joining.find((one) => one.id === id)?.host;
    return host === undefined || leaving.some((one) => one.id === id) ? [] : [{ host, replaces }];
  });
  return {
    covers: isOfZooCfg,
    heir,
    formerHosts: distinctHosts(leaving.map(({ host }) => host)),
    beforeDeployment: leads ? leaving.filter(runs).map((one) => yieldStep(one, situation)) : [],
    afterDeployment: steps.filter((step) => step !== false),
  };
}

/** The leaving servers whose hosts answer. Throws if one runs that cannot be stopped. */
async function findLeaving(
  { leaving, joining }: RollingChange,
  { cluster: { survey, listed }, operation, running }: Situation,
): Promise<ServerDaemon[]> {
  const found: ServerDaemon[] = [];
  for (const seat of leaving) {
    const host = survey.asked.find(({ name }) => normalHost(name) === normalHost(seat.host));
    const answer = host && answerOf(host, survey);
    const heir = listed.servers.find(({ id }) => id === seat.id);
    const isHeirRunning = joining.some((one) => has(running, one));
    if (answer === undefined && !isHeirRunning) {
      const { zooCfg } = running.find(({ view }) => has(view, seat))!;
      await requireSilence(seat, { ...operation, zooCfg });
    }
    // The former name may now lead to the new host.
    const isHeir = heir && answerOf(heir.host, survey)?.identity === answer?.identity;
    if (answer !== undefined && (!isHeir || has(running, seat))) {
      found.push({ kind: "server", host: host!, id: seat.id });
    }
  }
  return found;
}

async function requireSilence(seat: Seat, former: MemberOperation): Promise<void> {
  const member = (await surveyMembers(former)).find(({ server }) => server.id === seat.id)!;
  if (member.standing.kind === "silent") return;
  throw refusal(
    `ZooKeeper ${named([member])} still runs, and that host does not answer over SSH. ` +
      "Restore the login, or switch the host off.",
  );
}

function retireStep(server: ServerDaemon, situation: Situation & { former: ZooCfg }): Step {
  const { cluster: { hosts, surplus }, operation, former } = situation;
  const isHere = ({ key }: Host) => key === server.host.key;
  const stays = hosts.some(isHere);
  const removesUnits = !stays && !surplus.some(({ host }) => isHere(host));
  return {
    text: `Stop and remove ${daemonName(server)}`,
    async run(to) {
      await retireServer(server, { ...operation, former, removesUnits });
      if (stays) await to.installUnits([server.host]);
    },
  };
}

/** It needs the former zoo.cfg on that host. */
function yieldStep(server: ServerDaemon, { cluster: { listed }, operation }: Situation): Step {
  if (server.host.isLocal) {
    throw refusal(
      `${
        daemonName(server)
      } leads ZooKeeper, and must first restart with the former conf/zoo.cfg. ` +
        "Undo the change on this host, and make it on another one.",
    );
  }
  return {
    text: `Restart ${daemonName(server)}, so that another server leads ZooKeeper`,
    async run() {
      await restartAlone(server, operation);
      await awaitServers(listed.servers.map(({ id }) => id), operation);
    },
  };
}

async function startServers(servers: readonly ServerDaemon[], operation: Operation): Promise<void> {
  const exitCode = await controlDaemons("start", servers, operation);
  if (exitCode !== 0) throw new OperationError("A ZooKeeper server did not start.", { exitCode });
}

/** A server with the new list may find no quorum until the leaving one has stopped. */
function awaitVoters(servers: readonly ServerDaemon[], operation: MemberOperation): Promise<void> {
  const standings = ["stored", "in-quorum"] as const;
  return awaitServers(servers.map(({ id }) => id), { ...operation, standings });
}
