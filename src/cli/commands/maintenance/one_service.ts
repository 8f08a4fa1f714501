import type { ZooKeeper } from "#zookeeper";
import { recordAction } from "../../../api/access/audit_records.ts";
import { markOperation } from "../../../coordination/planned_operation.ts";
import { nearest } from "../../../base/text/edit_distance.ts";
import { listed } from "../../../base/text/phrases.ts";
import { printable } from "../../../base/text/printable.ts";
import type { Configuration } from "../../../config/configuration.ts";
import { formatAddress, formatHost } from "../../../config/values/host_port.ts";
import { loadConfiguredCluster } from "../../../diagnosis/collect/configured_cluster.ts";
import { findMaintenance, isRemoval } from "../../../election/maintenance.ts";
import {
  enterMaintenance,
  type EnterOutcome,
  leaveMaintenance,
  type MaintenanceOptions,
  type MaintenanceState,
  readMaintenanceState,
  readProcessesOn,
} from "../../../election/maintenance_change.ts";
import { currentUser } from "../../../os/user_name.ts";
import { planAndSwitchOver } from "../../../switchover/planned_switchover.ts";
import { switchoverText } from "../../../switchover/switchover_text.ts";
import type { CommandContext } from "../../command_context.ts";
import { FORCE_RISKS } from "../../../base/text/force_risks.ts";
import { drbdOf } from "../../../config/sections/leader_command.ts";
import { askStatus, followUnits } from "../../../switchover/target_check.ts";
import { claimProblem } from "../../../hosts/fencing/open_claims.ts";
import { checkQuorum, type QuorumCheck, recheckQuorum } from "./quorum.ts";

export interface Result {
  outcome: "on" | "off" | "refused" | "not-completed";
  message: string;
  /** Whether switching the host off ends ZooKeeper's quorum; absent if the command did not get that far. */
  losesQuorum?: boolean;
  /** About the quorum. */
  warning?: string;
}

/** A change for one cluster. */
export interface Request extends MaintenanceOptions {
  /** `host` or `host:port`. */
  name: string;
  configuration: Configuration;
  context: CommandContext;
  /** With --wait: returns the time that is left for masters that have not joined the election at once. */
  onLate?: () => number;
}

export const IGNORED = "has not left the election: its master is frozen";

/** Begins or ends the maintenance in the configured cluster. */
export async function changeOne(
  zk: ZooKeeper,
  verb: "on" | "off",
  request: Request,
): Promise<Result> {
  const state = await readMaintenanceState(zk, request);
  const problem = await nameProblem(state, request);
  if (problem !== undefined) return { outcome: "refused", message: problem };
  await audit(zk, verb, request);
  return await (verb === "on" ? turnOn : turnOff)(zk, state, request);
}

export async function audit(zk: ZooKeeper, verb: "on" | "off", request: Request): Promise<void> {
  const { name, configuration: { zookeeper }, context, signal } = request;
  const detail = [name, context.options.text("reason")].filter(Boolean).join(": ");
  await recordAction(zk, `maintenance ${verb}`, { zookeeper, detail, signal });
  await markOperation(zk, { zookeeper, signal });
}

/** With a mistyped name, the operator would go on to reboot the leader. */
export async function nameProblem(
  { entries, masters: running }: MaintenanceState,
  { name, configuration }: Request,
): Promise<string | undefined> {
  const { masters, workerHosts } = await loadConfiguredCluster(configuration);
  const known = [
    ...masters.map(({ host, ports: [port] }) => formatAddress({ host, port })),
    ...running,
    ...workerHosts.map(formatHost),
    ...configuration.zookeeper.servers.map(({ host }) => formatHost(host)),
    ...entries.map((entry) => entry.name),
  ];
  if (known.some((address) => findMaintenance([{ name }], address))) return undefined;
  const hosts = [...new Set(known.map((address) => address.replace(/:\d+$/, "")))];
  const suggestion = nearest(name, [...hosts, ...known]);
  const hint = suggestion ? `did you mean ${suggestion}?` : `its hosts are ${listed(hosts)}`;
  return `${name} is not a part of this cluster; ${hint}`;
}

/** Moves leadership away, and writes the entry. */
export async function enter(
  zk: ZooKeeper,
  state: MaintenanceState,
  request: Request & { reason?: string },
): Promise<EnterOutcome> {
  const { name, configuration, context: { options, printError }, timeoutMs, signal } = request;
  const before = state.entries.find((entry) => entry.name.toLowerCase() === name.toLowerCase());
  const boots = new Set((await readProcessesOn(zk, name, request)).map(({ boot }) => boot));
  const entry = before && isRemoval(before) ? before : {
    name,
    since: new Date().toISOString(),
    by: `${await currentUser() ?? "unknown"}@${Deno.hostname()}`,
    ...before,
    reason: request.reason ?? options.text("reason") ?? before?.reason ?? null,
    // A repeated command precedes another reboot. Masters that disagree give no proof of one.
    boot: boots.size === 1 ? [...boots][0] : undefined,
  };
  const isForced = options.flag("force");
  const problem = await claimProblem(zk, request) ??
    (isForced ? undefined : await replicaProblem(state, request));
  if (problem !== undefined) return { kind: "refused", problem, ignoresForce: true };
  const skipsValidation = options.flag("no-validate");
  const isTimeoutExplicit = options.text("timeout") !== undefined;
  await using clock = configuration.jobmanager.command?.units && !isTimeoutExplicit
    ? followUnits(zk, configuration)
    : undefined;
  return await enterMaintenance(zk, entry, {
    ...request,
    now: clock?.now,
    isForced,
    onWait: (message) => printError(printable(message)),
    async switchOver(to) {
      const onPlan = () => printError(printable(`switching over to ${to}`));

      const asked = {
        to,
        timeoutMs,
        isTimeoutExplicit,
        isForced,
        skipsValidation,
        onPlan,
        onWait: printError,
        signal,
      };
      const result = await planAndSwitchOver(configuration, { ...asked, cause: "maintenance" });
      if (result.kind === "refused" && result.refusal.kind === "files") {
        return result.refusal.problem;
      }
      const text = switchoverText(result, timeoutMs);
      if (result.kind === "refused" && result.refusal.kind === "invalid") {
        return { kind: "refused", problem: text, ignoresForce: true };
      }
      if (result.kind !== "switched" && result.kind !== "leads-already") return text;
      printError(printable(text));
    },
  });
}

/** A leader whose own replica is not complete reads and writes through the standby. */
async function replicaProblem(
  { leader }: MaintenanceState,
  { name, configuration, signal }: Request,
): Promise<string | undefined> {
  if (!drbdOf(configuration.jobmanager.command) || leader === undefined) return undefined;
  const { masters } = await loadConfiguredCluster(configuration);
  const isStandby = !findMaintenance([{ name }], leader.participant) &&
    masters.some(({ host, linePort: port }) =>
      findMaintenance([{ name }], formatAddress({ host, port }))
    );
  const status = isStandby ? await askStatus(configuration, leader.participant, { signal }) : null;
  if (!status?.drbd || status.drbd.disk === "UpToDate") return undefined;
  return `the service needs its replica of ${status.drbd.resource}, because that of ${leader.participant} is ` +
    `${status.drbd.disk}. With --force, a stop of that host also stops the service`;
}

async function turnOn(zk: ZooKeeper, state: MaintenanceState, request: Request): Promise<Result> {
  const { name } = request;
  const subject = findMaintenance(state.entries, name)
    ? `${name} stays in maintenance, but must keep running`
    : `Maintenance of ${name} is refused`;
  const refused = (refusal: string): Result => (
    { outcome: "refused", message: `${subject}: ${refusal}`, losesQuorum: true }
  );
  const { refusal } = await checkQuorum(zk, request);
  if (refusal !== undefined) return refused(refusal);
  const outcome = await enter(zk, state, request);
  if (outcome.kind === "refused") {
    const force =
      `. With --force, it stops leading even if no other master takes over, which also risks ${FORCE_RISKS}`;
    const message = `Maintenance of ${name} is refused: ${outcome.problem}` +
      (outcome.ignoresForce ? "" : force);
    return { outcome: "refused", message };
  }
  if (outcome.kind === "ignored") {
    const message = `${name} is in maintenance, but ${IGNORED}. Stop that master`;
    return { outcome: "not-completed", message };
  }
  // A forced switchover can leave one.
  const claim = await claimProblem(zk, request);
  if (claim !== undefined) {
    return { outcome: "not-completed", message: `${name} is in maintenance, but ${claim}` };
  }
  const quorum = await recheckQuorum(zk, request);
  if (quorum.refusal === undefined) {
    return approved(`${name} is in maintenance; ${leaderText(outcome.state)}`, quorum, request);
  }
  await audit(zk, "off", request);
  const restored = state.entries.filter((entry) => findMaintenance([{ name }], entry.name));
  await leaveMaintenance(zk, name, { ...request, restored });
  return refused(quorum.refusal);
}

/** Prints the warning about the quorum, and puts it into the result for scripts. */
export function approved(
  message: string,
  { losesQuorum, warning }: QuorumCheck,
  { context }: Request,
): Result {
  if (warning !== undefined) context.printError(printable(`warning: ${warning}`));
  return { outcome: "on", message, losesQuorum, warning };
}

export function leaderText({ leader, queue }: MaintenanceState): string {
  if (leader === undefined) return "there is no leader";
  return `${leader.participant} leads${queue.length > 1 ? "" : ", without a standby"}`;
}

async function turnOff(zk: ZooKeeper, state: MaintenanceState, request: Request): Promise<Result> {
  const { name, configuration } = request;
  const isPart = (address: string) => findMaintenance([{ name }], address) !== undefined;
  const wider = findMaintenance(state.entries.filter((entry) => !isPart(entry.name)), name);
  if (wider !== undefined) {
    const message =
      `the whole host is in maintenance: run \`masterd maintenance off ${wider.name}\``;
    return { outcome: "refused", message };
  }
  if (!state.entries.some((entry) => isPart(entry.name))) {
    return { outcome: "off", message: `${name} is not in maintenance` };
  }
  const { masters, workerHosts } = await loadConfiguredCluster(configuration);
  const hasMaster = masters.some(({ host, linePort: port }) =>
    isPart(formatAddress({ host, port }))
  );
  const isListed = hasMaster || workerHosts.map(formatHost).some(isPart);
  if (!isListed && state.entries.some((entry) => isPart(entry.name) && isRemoval(entry))) {
    const message = `${name} was removed; to use it again, run \`masterd add-host ${name}\``;
    return { outcome: "refused", message };
  }
  const { queue, masters: running } = await leaveMaintenance(zk, name, request);
  const message = `the maintenance of ${name} has ended`;
  if (!hasMaster || queue.some(({ participant }) => isPart(participant))) {
    return { outcome: "off", message };
  }
  const advice = running.some(isPart)
    ? "has not joined the election: run `masterd doctor`"
    : "is not running: start it with `masterd start-cluster`";
  // After --wait, a script goes on to the next host, and relies on this one.
  const outcome = request.onLate ? "not-completed" : "off";
  return { outcome, message: `${message}, but its master ${advice}` };
}
