import { isZkError, resolveHost, statIfAllowed, type ZooKeeper } from "#zookeeper";
import { WebClient } from "../../../api/client/web_client.ts";
import { listed } from "../../../base/text/phrases.ts";
import { printable } from "../../../base/text/printable.ts";
import { askMaster } from "../../../diagnosis/collect/ask_master.ts";
import { parsePlaces } from "../../../diagnosis/collect/master_places.ts";
import { filesProblem } from "../../../diagnosis/rules/files_rules.ts";
import { findMaintenance, isRemoval } from "../../../election/maintenance.ts";
import {
  leaveMaintenance,
  type MaintenanceState,
  otherMasters,
  readMaintenanceState,
  waitForOthers,
} from "../../../election/maintenance_change.ts";
import { planAndSwitchOver } from "../../../switchover/planned_switchover.ts";
import { switchoverText } from "../../../switchover/switchover_text.ts";
import { checkSwitchover } from "../../../switchover/target_check.ts";
import { bestOf } from "../../../election/switchover/plan.ts";
import { errorMessage } from "../../errors.ts";
import { findServices, ledBy, type Service } from "./find_services.ts";
import {
  approved,
  audit,
  enter,
  IGNORED,
  leaderText,
  nameProblem,
  type Request,
  type Result,
} from "./one_service.ts";
import { checkQuorum, recheckQuorum } from "./quorum.ts";
import { checkProgram } from "../../../switchover/program_check.ts";
import { FORCE_RISKS } from "../../../base/text/force_risks.ts";
import { claimProblem } from "../../../hosts/fencing/open_claims.ts";

const STATUS_LIMIT_MS = 3000;

/** Empties a host of all services, or leaves all of them as they were. */
export async function enterAll(zk: ZooKeeper, request: Request): Promise<Result> {
  const { name, context: { options, printError } } = request;
  const { services, obstacles, skipped, nodes } = await findServices(zk, request);
  for (const id of await ledBy(name, nodes.filter(({ kind }) => kind === "flink"), request)) {
    obstacles.push(`${id}: Flink leads there; run \`masterd switchover\` in its directory`);
  }
  if (services.length === 0 && obstacles.length === 0) return await unknownHost(zk, request);
  for (const note of skipped) printError(printable(note));
  for (const service of services) {
    const claim = await claimProblem(zk, service);
    if (claim === undefined) continue;
    return {
      outcome: "refused",
      message: `nothing was changed on ${name}: ${service.id}: ${claim}`,
    };
  }
  let quorum = await checkQuorum(zk, request);
  if (quorum.refusal !== undefined) {
    const message = `nothing was changed: ${quorum.refusal}`;
    return { outcome: "refused", message, losesQuorum: true };
  }
  if (options.flag("force")) {
    for (const obstacle of obstacles) printError(printable(`warning: ${obstacle}`));
  } else {
    let helpsForce = obstacles.length > 0;
    for (const service of services) {
      const found = await findObstacle(zk, service);
      if (found === undefined) continue;
      helpsForce ||= typeof found === "string";
      obstacles.push(`${service.id}: ${typeof found === "string" ? found : found.invalid}`);
    }
    if (obstacles.length > 0) {
      const force = `. With --force, ${name} stops leading even if no other master takes over, ` +
        `which also risks ${FORCE_RISKS}`;
      const message = `nothing was changed: ${obstacles.join("; ")}${helpsForce ? force : ""}`;
      return { outcome: "refused", message };
    }
  }
  const states: MaintenanceState[] = [];
  for (const [index, service] of services.entries()) {
    const entered = await enterOne(zk, service);
    if (typeof entered === "string") {
      return await undo(zk, services.slice(0, index + 1), `${service.id}: ${entered}`);
    }
    quorum = await recheckQuorum(zk, request);
    if (quorum.refusal !== undefined) {
      return { ...await undo(zk, services.slice(0, index + 1), quorum.refusal), losesQuorum: true };
    }
    states.push(entered);
    // The operator needs this after an interruption.
    printError(printable(`${service.id}: ${service.name} is in maintenance`));
  }
  const leaders = services.map(({ id }, index) => `${id}: ${leaderText(states[index]!)}`);
  return approved([`${name} is in maintenance`, ...leaders].join("; "), quorum, request);
}

/** Ends the maintenance in each cluster that has one, also if its masters are stopped. */
export async function leaveAll(zk: ZooKeeper, request: Request): Promise<Result> {
  const { name } = request;
  const { services, obstacles } = await findServices(zk, request);
  if (services.length === 0 && obstacles.length === 0) return await unknownHost(zk, request);
  const ended: string[] = [];
  let isLate = false;
  for (const service of services.filter((service) => ownEntries(service).length > 0)) {
    if (ownEntries(service).some(isRemoval)) continue;
    try {
      await audit(zk, "off", service);
      const { queue, masters } = await leaveMaintenance(zk, service.name, service);
      const hasJoined = queue.some(({ participant }) => isOnHost(participant, service));
      isLate ||= !hasJoined && masters.some((master) => isOnHost(master, service));
      ended.push(
        hasJoined ? service.id : `${service.id} (no master there has joined the election)`,
      );
    } catch (error) {
      if (!isZkError(error, "NoAuth")) throw error;
      obstacles.push(`${service.id}: ${errorMessage(error)}`);
    }
  }
  const done = `the maintenance of ${name} has ended for ${listed(ended) || "no service"}`;
  if (obstacles.length > 0) {
    return {
      outcome: "not-completed",
      message: `${done}, but others may have one: ${obstacles.join("; ")}`,
    };
  }
  // After --wait, a script goes on to the next host, and relies on this one.
  if (isLate && request.onLate) {
    return { outcome: "not-completed", message: `${done}: run \`masterd clusters --check\`` };
  }
  return { outcome: "off", message: ended.length > 0 ? done : `${name} is not in maintenance` };
}

async function unknownHost(zk: ZooKeeper, request: Request): Promise<Result> {
  const problem = await nameProblem(await readMaintenanceState(zk, request), request);
  const message = `no service uses ${request.name}${problem ? `: ${problem}` : ""}`;
  return { outcome: "refused", message };
}

/** Why the host could not leave this service. `invalid` is a failed validation, which --force does not skip. Changes nothing. */
async function findObstacle(
  zk: ZooKeeper,
  service: Service,
): Promise<string | { invalid: string } | undefined> {
  const { name, configuration, layout, timeoutMs, signal } = service;
  const state = await waitForOthers(zk, { name, count: 1 }, service);
  const { entries, leader } = state;
  const isLeading = leader !== undefined && isOnHost(leader.participant, service);
  if (!isLeading && findMaintenance(entries, name)) return undefined;
  const others = otherMasters(state, name);
  if (others.length === 0) return "no other master could take over";
  if (leader === undefined) return "it has no leader";
  if (!isLeading) return undefined;
  if (await statIfAllowed(zk, layout.pause, { signal })) return "failovers are paused";
  const to = bestOf(others)!.participant;
  const check = await checkSwitchover(zk, configuration, { to, timeoutMs, signal });
  if (check.kind === "refused") return switchoverText(check, timeoutMs);
  const skipsValidation = service.context.options.flag("no-validate");
  const refusal = check.kind === "plan" &&
    await checkProgram(zk, check.plan, { configuration, skipsValidation, signal });
  if (refusal) return { invalid: switchoverText({ kind: "refused", refusal }, timeoutMs) };
  return await findUnsavedFiles([leader.participant, to], service);
}

/** A switchover checks this only if the local configuration has saved files. */
async function findUnsavedFiles(
  masters: readonly string[],
  { configuration, signal }: Service,
): Promise<string | undefined> {
  const web = await WebClient.withToken(configuration);
  const { clusterId } = configuration.highAvailability;
  const asking = { clusterId, web, resolve: resolveHost, limitMs: STATUS_LIMIT_MS, signal };
  for (const place of parsePlaces(masters)) {
    const answer = await askMaster(place, asking);
    const problem = answer.kind === "master" && filesProblem({ name: place.host, ...answer });
    if (problem) return problem;
  }
}

/** Returns the new state, or the problem. */
async function enterOne(zk: ZooKeeper, service: Service): Promise<MaintenanceState | string> {
  try {
    await audit(zk, "on", service);
    const outcome = await enter(zk, service.before, service);
    if (outcome.kind === "refused") return outcome.problem;
    return outcome.kind === "ignored" ? `${service.name} ${IGNORED}` : outcome.state;
  } catch (error) {
    service.signal.throwIfAborted();
    return errorMessage(error);
  }
}

/** Restores the entries and the leaders, also of the service that has failed: its outcome may be unknown. */
async function undo(zk: ZooKeeper, services: readonly Service[], cause: string): Promise<Result> {
  const left: string[] = [];
  for (const service of services.toReversed()) {
    const problem = await undoOne(zk, service).catch((error) => {
      service.signal.throwIfAborted();
      return errorMessage(error);
    });
    if (problem !== undefined) left.push(`${service.id}: ${problem}`);
  }
  if (left.length === 0) {
    return { outcome: "refused", message: `all changes were undone: ${cause}` };
  }
  const message = `${cause}. Not all changes could be undone: ${left.join("; ")}. ` +
    "Check the services with `masterd clusters`";
  return { outcome: "not-completed", message };
}

async function undoOne(zk: ZooKeeper, service: Service): Promise<string | undefined> {
  const { name, configuration, before, context, timeoutMs, signal } = service;
  await audit(zk, "off", service);
  const { leader } = await leaveMaintenance(zk, name, {
    ...service,
    restored: ownEntries(service),
  });
  const to = before.leader?.participant;
  if (to === undefined || !isOnHost(to, service) || leader?.participant === to) return undefined;
  const onPlan = () => context.printError(printable(`switching back to ${to}`));
  const result = await planAndSwitchOver(configuration, {
    to,
    cause: "maintenance",
    skipsValidation: context.options.flag("no-validate"),
    timeoutMs,
    isTimeoutExplicit: context.options.text("timeout") !== undefined,
    onPlan,
    signal,
  });
  const isBack = result.kind === "switched" || result.kind === "leads-already";
  return isBack ? undefined : switchoverText(result, timeoutMs);
}

function ownEntries(service: Service): MaintenanceState["entries"] {
  return service.before.entries.filter(({ name }) => isOnHost(name, service));
}

function isOnHost(address: string, { name }: { name: string }): boolean {
  return findMaintenance([{ name }], address) !== undefined;
}
