import type { ZooKeeper } from "#zookeeper";
import { recordAction } from "../../../api/access/audit_records.ts";
import { markOperation } from "../../../coordination/planned_operation.ts";
import { isTimeoutError } from "../../../base/async/abortable.ts";
import { EXIT_NOT_COMPLETED, EXIT_OK } from "../../../base/exit_codes.ts";
import { printable } from "../../../base/text/printable.ts";
import { quoted } from "../../../base/text/shell_word.ts";
import { switchoverTimeoutMs } from "../../../config/sections/leader_command.ts";
import { formatHost } from "../../../config/values/host_port.ts";
import { openZooKeeper } from "../../../coordination/command_session.ts";
import { nodeAcl } from "../../../coordination/zookeeper_access.ts";
import { requireLease } from "../../../diagnosis/preflight/lease_check.ts";
import { electionLayout } from "../../../election/layout.ts";
import { findMaintenance, REMOVAL_REASON } from "../../../election/maintenance.ts";
import { leaveMaintenance, readMaintenanceState } from "../../../election/maintenance_change.ts";
import { OperationError } from "../../../hosts/errors.ts";
import { hostLine } from "../../../hosts/init/conf_texts.ts";
import { applyRemoval, findReachable, type RemovalResult } from "../../../hosts/removal/apply.ts";
import { planRemoval, type Removal, witnessNote } from "../../../hosts/removal/plan.ts";
import { remainingSecrets } from "../../../hosts/secure/token_replacement.ts";
import { sharedKeyOf } from "../../../zookeeper/access/settings.ts";
import { requireRights } from "../../../hosts/units/rights.ts";
import { toStateError } from "../../../state/failure.ts";
import type { CommandContext } from "../../command_context.ts";
import { loadFor, requireZooKeeper } from "../../configuration_files.ts";
import { parseHostOperand, runExclusively } from "../../host_operation.ts";
import { warnOfOtherLeaders } from "../maintenance/find_services.ts";
import { enter, leaderText, type Request } from "../maintenance/one_service.ts";
import { FORCE_RISKS } from "../../../base/text/force_risks.ts";
import { claimProblem } from "../../../hosts/fencing/open_claims.ts";

/** Removes a host. Each step can be repeated, and a maintenance bars the host until all have succeeded. */
export async function removeHost(context: CommandContext): Promise<number> {
  const operand = parseHostOperand(context.options.operands[0]!);
  const loaded = await loadFor(context);
  const configuration = requireZooKeeper(loaded, "there is no election to leave");
  requireLease(loaded);
  return await runExclusively(context, configuration, async (operation) => {
    const removal = {
      ...await planRemoval(operand, configuration, operation),
      isLocalOnly: context.options.flag("local"),
    };
    const { signal } = operation;
    const request = requestFor(formatHost(removal.host.name), { configuration, context, signal });
    await inZooKeeper(request, (zk) => requireMember(zk, removal, request));
    const reachable = await findReachable(removal, operation);
    const { host } = removal;
    if (reachable.includes(host)) {
      const daemons = [{ kind: "master", host }, { kind: "worker", host }] as const;
      await requireRights({ ...operation, verb: "stop", daemons });
    }
    await inZooKeeper(request, (zk) => bar(zk, request));
    await inZooKeeper(request, async (zk) => {
      // A forced switchover can leave one, and nobody could fence a host that is no longer listed.
      const claim = await claimProblem(zk, request);
      if (claim !== undefined) throw notCompleted([printable(`For now, ${claim}.`)], removal);
    });
    const result = await applyRemoval(removal, reachable, operation).catch((error) => {
      throw error instanceof OperationError ? notCompleted([error.message], removal) : error;
    });
    await inZooKeeper(request, (zk) => conclude(zk, { ...removal, ...result }, request));
    return EXIT_OK;
  });
}

/** `name` is a host, or the address of one master. */
export function requestFor(
  name: string,
  call: Pick<Request, "configuration" | "context" | "signal">,
): Request {
  const { zookeeper, jobmanager } = call.configuration;
  return {
    ...call,
    name,
    layout: electionLayout(zookeeper.namespace),
    acl: nodeAcl(zookeeper),
    timeoutMs: switchoverTimeoutMs(jobmanager.command),
  };
}

/** Each step has its own session, because the calls of hosts between them can take minutes. */
export async function inZooKeeper(
  { configuration, signal }: Request,
  step: (zk: ZooKeeper) => Promise<void>,
): Promise<void> {
  await using zk = await openZooKeeper(configuration.zookeeper, { signal });
  await step(zk).catch((cause) => {
    if (!isTimeoutError(cause)) throw toStateError("remove the host", cause);
    const options = { cause, exitCode: EXIT_NOT_COMPLETED };
    throw new OperationError("ZooKeeper did not answer in time. Repeat the command.", options);
  });
}

/** The line of the host may be gone, by an edit or an earlier attempt. */
async function requireMember(zk: ZooKeeper, removal: Removal, request: Request): Promise<void> {
  const state = await readMaintenanceState(zk, request);
  const known = [...state.masters, ...state.entries.map(({ name }) => name)];
  if (removal.isListed || known.some((name) => findMaintenance([request], name))) return;
  // No similar name is suggested: after a completed removal, it would be that of a healthy host.
  const problem = `${request.name} has no master or worker in this cluster. ` +
    "It is already removed, or has another name in conf/masters or conf/workers.";
  throw new OperationError([printable(problem), ...witnessNote(removal)].join("\n"));
}

/** Moves leadership away, and keeps the host from leading. */
export async function bar(zk: ZooKeeper, request: Request): Promise<void> {
  const { name, configuration: { zookeeper }, signal } = request;
  await recordAction(zk, "remove-host", { zookeeper, detail: name, signal });
  await markOperation(zk, { zookeeper, signal });
  const state = await readMaintenanceState(zk, request);
  const outcome = await enter(zk, state, { ...request, reason: REMOVAL_REASON });
  // A master that ignores the entry is stopped next.
  if (outcome.kind !== "refused") return;
  const refusal = `${name} was not removed: ${outcome.problem}.`;
  if (outcome.ignoresForce || request.context.command !== "remove-host") {
    throw new OperationError(printable(refusal));
  }
  throw new OperationError(printable(
    `${refusal} With --force, it is removed even if no other ` +
      `master takes over, which also risks ${FORCE_RISKS}.`,
  ));
}

async function conclude(
  zk: ZooKeeper,
  removal: Removal & RemovalResult,
  request: Request,
): Promise<void> {
  const { name, context: { print } } = request;
  const state = await readMaintenanceState(zk, request);
  const isRunning = state.masters.some((master) => findMaintenance([request], master));
  const problems = [...removal.problems, ...isRunning ? [`A master still runs on ${name}.`] : []];
  if (problems.length > 0) throw notCompleted(problems, removal);
  // Until another master has led, only the entry lets it do so without the unsaved files of this host.
  const staysBarred = !removal.wasReached || state.leader === undefined;
  if (!staysBarred) await leaveMaintenance(zk, name, request);
  print(printable(`${name} is removed; ${leaderText(state)}.`));
  if (removal.isLocalOnly) {
    print(
      "Copy the lists of hosts in conf to the other hosts, and run `masterd reload --local` on each host with a master.",
    );
  }
  if (!removal.wasReached) {
    print(
      `If it returns, it cannot lead; stop its daemons then with ${commandFor(removal)}${
        removal.isLocalOnly ? " there" : ""
      }.`,
    );
  }
  if (staysBarred) {
    print(`If you add that name again, also run \`masterd maintenance off ${name}\`.`);
  }
  for (const line of [...witnessNote(removal), ...lockOutNote(removal, request)]) print(line);
  await warnOfOtherLeaders(zk, request);
}

function lockOutNote({ server }: Removal, { name, configuration }: Request): string[] {
  const steps = remainingSecrets(configuration);
  if (sharedKeyOf(configuration.zookeeper.tls)) {
    steps.push("- Stop the cluster, and replace the key: masterd secure --replace-key");
  }
  if (steps.length === 0) return [];
  // A witness gets each deployment, and so the new secrets.
  const when = server === undefined ? "" : " when it is no longer a witness";
  return [`${name} still has the secrets in its conf. To lock it out${when}:`, ...steps];
}

function notCompleted(problems: readonly string[], removal: Removal): OperationError {
  return new OperationError(
    `${removal.host.name} can no longer lead, but its removal is not complete. ` +
      `${problems.join(" ")} Fix that, and repeat ${commandFor(removal)} on ${
        removal.isLocalOnly ? removal.host.name : "this host"
      }.`,
    { exitCode: EXIT_NOT_COMPLETED },
  );
}

/** With the login, which the configuration no longer contains. */
function commandFor({ host, isLocalOnly }: Removal): string {
  const line = quoted(hostLine({ ...host, host: host.name }));
  return `\`masterd remove-host ${line}${isLocalOnly ? " --local" : ""}\``;
}
