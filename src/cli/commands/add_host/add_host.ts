import { recordAction } from "../../../api/access/audit_records.ts";
import { EXIT_NOT_COMPLETED, EXIT_OK } from "../../../base/exit_codes.ts";
import { listed } from "../../../base/text/phrases.ts";
import { printable } from "../../../base/text/printable.ts";
import { formatHost } from "../../../config/values/host_port.ts";
import { openOperation } from "../../../coordination/planned_operation.ts";
import { requireLease } from "../../../diagnosis/preflight/lease_check.ts";
import { type AddedHost, writeAddedHost } from "../../../election/added_hosts.ts";
import { leaveMaintenance } from "../../../election/maintenance_change.ts";
import { serverOn } from "../../../hosts/addition/placement.ts";
import { OperationError } from "../../../hosts/errors.ts";
import { describeChanges } from "../../../hosts/init/changes.ts";
import { readExisting } from "../../../hosts/init/existing.ts";
import { hadOwnServers } from "../../../hosts/init/placement.ts";
import { WEB_PORT } from "../../../hosts/init/request.ts";
import { openServerOperation } from "../../../hosts/servers/planned_restart.ts";
import type { CommandContext } from "../../command_context.ts";
import { findDirectories, loadFor, requireZooKeeper } from "../../configuration_files.ts";
import { UsageError } from "../../errors.ts";
import { parseHostOperand, runExclusively, runOperation } from "../../host_operation.ts";
import { addToAll, isOfAll } from "./all_services.ts";
import { applyEdit, type Call, inElection } from "./call.ts";
import { type Edit, prepareEdit } from "./edit.ts";
import { listOtherServices } from "./other_services.ts";
import { concludeReplacement, readRecord } from "./replacement.ts";

/** Adds or replaces a host. conf and the record of the host in ZooKeeper tell a repetition what is left to do. */
export async function addHost(context: CommandContext): Promise<number> {
  const { options } = context;
  const wish = wishFrom(context);
  const loaded = await loadFor(context);
  const configuration = requireZooKeeper(loaded, "there is no election to join");
  requireLease(loaded);
  const isDryRun = options.flag("dry-run");
  const act = async (given: Call["operation"], lock?: Call["lock"]): Promise<number> => {
    // A failed login to a dead host is no sign that the hosts lack SSH.
    const ssh = wish.replaces === undefined ? given.ssh : { ...given.ssh, onFailure: undefined };
    const operation = { ...given, ssh };
    const addHere = ({ isDryRun }: { isDryRun: boolean }) =>
      add({ ...wish, context, configuration, operation, lock: isDryRun ? undefined : lock });
    if (!options.flag("all")) await addHere({ isDryRun });
    else {
      const hasOwnServers = hadOwnServers(await readExisting(findDirectories(context)));
      const all = { ...wish, configuration, isDryRun, hasOwnServers, args: argumentsOf(context) };
      await addToAll({ ...operation, ...all, addHere });
    }
    return EXIT_OK;
  };
  return await (isDryRun ? runOperation : runExclusively)(context, configuration, act);
}

function wishFrom({ options }: CommandContext): Pick<Call, "host" | "isWitness" | "replaces"> {
  const isWitness = options.flag("witness");
  const { line: _, ...host } = parseHostOperand(
    options.operands[0]!,
    isWitness ? {} : { suggestedPort: WEB_PORT },
  );
  if (options.flag("all") && host.port !== undefined) {
    throw new UsageError("--all needs a host without a port, because each service has its own");
  }
  if (options.flag("property") || options.flag("zookeeperNamespace")) {
    throw new UsageError("-D and -z do not apply, because the command edits and deploys conf");
  }
  const former = options.text("replace");
  const replaces = former === undefined ? undefined : parseHostOperand(former).host;
  return { host, isWitness, replaces };
}

/** Those for the other services. */
function argumentsOf({ options }: CommandContext): string[] {
  return [
    options.operands[0]!,
    ...options.list("replace").flatMap((name) => ["--replace", name]),
    ...["witness", "skip-checks", "no-validate"].filter((name) => options.flag(name))
      .map((name) => `--${name}`),
  ];
}

/** Without a lock, it only checks. */
async function add(call: Call): Promise<void> {
  const { host, configuration, operation: { output, signal }, lock } = call;
  const edit = await prepareEdit(call);
  if (edit === "unused") return output.print("This service needs no change.");
  for (const line of edit ? await describeChanges(edit.files) : []) output.print(printable(line));
  if (lock === undefined) return;
  const old = await readExisting(call.operation.installation);
  const open = hadOwnServers(old) ? openServerOperation : openOperation;
  await using _mark = await open(configuration, { signal });
  await (edit ? begin(edit, call) : applyEdit([], call));
  try {
    await concludeReplacement(call);
  } catch (error) {
    if (!(error instanceof OperationError)) {
      output.printError("The replacement is not complete. Repeat masterd add-host to finish it.");
      throw error;
    }
    // The refusals of apply say that nothing was changed.
    const message = error.message.replace(
      /^Nothing was changed/,
      "The replacement is not complete",
    );
    throw new OperationError(message, { cause: error, exitCode: EXIT_NOT_COMPLETED });
  }
  output.print(printable(`${host.host} is part of the cluster.`));
  await printRest(edit, call);
}

/** The record comes first, because the edit deletes from conf what a repetition must know of a replaced host. */
async function begin({ files, record, isNewMachine }: Edit, call: Call): Promise<void> {
  const { host: { host }, configuration: { zookeeper } } = call;
  const before = await readRecord(call);
  const write = (record: AddedHost | undefined) =>
    inElection(call, (zk, request) => writeAddedHost(zk, { host, record }, request));
  await write(record.replaces === undefined ? { ...before } : record);
  await inElection(call, async (zk, request) => {
    await recordAction(zk, "add-host", { zookeeper, detail: request.name, signal: request.signal });
    // The entry was meant for a former machine with that name.
    if (record.replaces !== undefined && isNewMachine) {
      await leaveMaintenance(zk, formatHost(host), request);
    }
  });
  await applyEdit(files, { ...call, onRefusal: () => write(before) });
}

/** What only the operator can do afterwards. */
async function printRest(edit: Edit | undefined, call: Call): Promise<void> {
  const { host: { host }, replaces, configuration, context, operation } = call;
  const { output, signal } = operation;
  if (configuration.fencing && edit?.addsMaster) {
    output.print(printable(`Next: masterd fence test ${host}`));
  }
  if (isOfAll(context) || !edit?.changesServers) return;
  if (serverOn(host, await readExisting(operation.installation)) === undefined) return;
  const ids = (await listOtherServices(configuration, signal)).running.map(({ id }) => id);
  if (ids.length === 0) return;
  output.printError(printable(
    `[WARN] ${listed(ids)} still use${
      ids.length > 1 ? "" : "s"
    } the former list of ZooKeeper servers${
      replaces === undefined ? "" : `, with ${replaces}`
    }. Repeat this command with --all.`,
  ));
}
