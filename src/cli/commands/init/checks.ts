/** What `init` checks before it writes: the planned files and the hosts. */
import { cp } from "node:fs/promises";
import { basename, join } from "node:path";
import { ConfigError, type Problem } from "../../../base/config_error.ts";
import type { Configuration } from "../../../config/configuration.ts";
import { KEYS } from "../../../config/keys.ts";
import { readConfiguration } from "../../../config/read_configuration.ts";
import type { Loaded } from "../../../diagnosis/preflight/installation.ts";
import { runPreflight } from "../../../diagnosis/preflight/preflight.ts";
import { OperationError } from "../../../hosts/errors.ts";
import { HostCalls, type HostNote, mergeNotes } from "../../../hosts/host_calls.ts";
import { type GeneratedFile, writeFiles } from "../../../hosts/init/generated_files.ts";
import { requireAfterStop } from "../../../hosts/init/after_stop.ts";
import {
  accessFinding,
  checkHost,
  error,
  formatFinding,
  type InspectedHost,
} from "../../../hosts/init/host_checks.ts";
import { type HostNeeds, readHostFacts } from "../../../hosts/init/host_facts.ts";
import { tryRoutes } from "../../../hosts/init/connections.ts";
import { checkConnections, routesOf } from "../../../hosts/init/firewall_checks.ts";
import { hostNeeds } from "../../../hosts/init/host_needs.ts";
import { checkVirtualIps } from "../../../hosts/init/virtual_ip_checks.ts";
import type { Operation } from "../../../hosts/installation.ts";
import type { CommandContext } from "../../command_context.ts";
import type { Directories } from "../../configuration_files.ts";
import { asLocalFileError, printWarnings } from "../../errors.ts";
import { usesPackageUser } from "../../invocation.ts";
import { counted } from "../../../base/text/phrases.ts";
import {
  occupantCommand,
  otherCluster,
  OWN_DIRECTORY_ADVICE,
  witnessTest,
} from "../../../hosts/shared_witness.ts";
import { runShell } from "../../../hosts/ssh.ts";
import { quoted } from "../../../base/text/shell_word.ts";
import { type Host, listedMasters, type MasterDaemon } from "../../../hosts/host.ts";
import type { Closing } from "../../../hosts/init/closing.ts";
import type { Existing } from "../../../hosts/init/existing.ts";
import { requireKeptData } from "../../../hosts/init/kept_data.ts";
import { requireNoDataOnHosts } from "./security.ts";

const CHECK_TIMEOUT_MS = 90_000;

export interface Validated {
  loaded: Loaded;
  configuration: Configuration;
  needs: HostNeeds[];
  masters: MasterDaemon[];
}

/** Runs the checks of check-config on a temporary copy of the files. */
export async function validate(
  files: readonly GeneratedFile[],
  options: Directories & {
    clientPort: number;
    mayStayOpen: boolean;
    /** For a running cluster: the copy also has the other files of conf, and the checks of a first setup are omitted. */
    extendsConf?: boolean;
    cleanup: AsyncDisposableStack;
    tokens?: GeneratedFile;
    context: CommandContext;
    /** The warnings that were printed for other files. */
    warned: Set<string>;
  },
): Promise<Validated> {
  const { homeDir, tokens, context: { environment, printError } } = options;
  // `su` and `sudo` can keep the TMPDIR of another user, which is not writable.
  const create = () => Deno.makeTempDir().catch(() => Deno.makeTempDir({ dir: "/tmp" }));
  const parent = await asLocalFileError("create a temporary directory", create);
  options.cleanup.defer(() => Deno.remove(parent, { recursive: true }));
  const confDir = join(parent, basename(options.confDir));
  if (options.extendsConf) {
    const copy = () => cp(options.confDir, confDir, { recursive: true, dereference: true });
    await asLocalFileError(`copy ${options.confDir}`, copy);
  }
  writeFiles(tokens ? [...files, tokens] : files, confDir);
  const loaded = await readConfiguration({
    confDir,
    homeDir,
    environment,
    dynamicProperties: tokens ? [`${KEYS.tokenFile.name}=${join(confDir, tokens.name)}`] : [],
  });
  const { configuration } = loaded;
  if (loaded.problems.length === 0 && !options.extendsConf) {
    requireAfterStop(configuration.jobmanager.command);
  }
  const preflight = await runPreflight(loaded, {
    homeDir,
    zookeeperHome: environment.ZOOKEEPER_HOME,
    isIncomplete: loaded.problems.length > 0,
    // checkHosts() warns of it.
    acceptsTakenAddress: true,
    // The masters of program units run as root.
    skipsCapabilities: options.extendsConf || configuration.jobmanager.command?.units !== undefined,
  });
  const withoutPlace = ({ key, message }: Problem) => ({ key, message });
  const warnings = [...loaded.warnings, ...preflight.warnings].map(withoutPlace)
    .filter(({ key, message }) => !options.warned.has(`${key} ${message}`));
  printWarnings(warnings, { printError });
  for (const { key, message } of warnings) options.warned.add(`${key} ${message}`);
  const problems = [...loaded.problems, ...preflight.problems];
  if (problems.length > 0) throw new ConfigError(problems.map(withoutPlace));
  const hasPackageUser = usesPackageUser(options);
  const usesUnits = hasPackageUser ||
    configuration.jobmanager.command?.units !== undefined;
  return {
    loaded,
    configuration,
    masters: await listedMasters(configuration),
    needs: await hostNeeds(configuration, { ...options, usesUnits, hasPackageUser }),
  };
}

/** Prints the findings of all hosts, and throws if there is an error among them. `draftDir` has the files for `confDir`. */
export async function checkHosts(
  needs: readonly HostNeeds[],
  operation: Operation & { confDir: string; draftDir: string; closing: Closing; old: Existing },
): Promise<InspectedHost[]> {
  const { output, signal, confDir, draftDir } = operation;
  const isWitness = await witnessTest(draftDir);
  const occupants = new Map<Host, string | undefined>();
  const ssh = { ...operation.ssh, timeoutMs: Math.min(operation.ssh.timeoutMs, CHECK_TIMEOUT_MS) };
  const results = new Map<Host, InspectedHost>();
  const calls = new HostCalls(operation);
  const hosts = needs.map(({ host }) => host);
  await calls.forEach(hosts, async (host) => {
    const own = needs[hosts.indexOf(host)]!;
    const facts = await readHostFacts(own, { ssh, signal });
    if ("reason" in facts) return facts;
    if (isWitness(host)) {
      const answer = await runShell(host, occupantCommand(quoted(confDir)), { ssh, signal });
      if (answer.failure) return answer.failure;
      occupants.set(host, await otherCluster(answer.output, draftDir));
    }
    // The advice for a used port would otherwise be to stop that cluster.
    const isInstalled = facts.isInstalled && occupants.get(host) === undefined;
    results.set(host, { ...own, ...facts, isInstalled });
  });
  const inspected = hosts.flatMap((host) => results.get(host) ?? []);
  // These refusals advise moving or deleting data, so they must not see that of another cluster on a witness.
  const unshared = inspected.filter(({ host }) => occupants.get(host) === undefined);
  // Before the findings, which would only report the ports of such a cluster.
  requireNoDataOnHosts(operation.closing, unshared);
  // The host that does not answer may have the data.
  if (unshared.length === hosts.length) requireKeptData(unshared, operation.old.servers);
  const connections = await tryRoutes(routesOf(inspected), { ssh, signal });
  const fit: HostNote[] = [], notes: HostNote[] = [], errors: string[] = [];
  for (const host of hosts) {
    const failure = calls.failureOf(host);
    const occupant = occupants.get(host);
    const findings = failure ? [accessFinding(host, failure)] : [
      ...occupant
        ? [error("directory-taken", `${confDir} belongs to ${occupant}`, OWN_DIRECTORY_ADVICE)]
        : [],
      ...checkHost(results.get(host)!, inspected),
      ...checkConnections(host, connections),
      // A host that was not inspected may be the leader.
      ...inspected.length === hosts.length ? checkVirtualIps(results.get(host)!, inspected) : [],
    ];
    if (findings.every(({ severity }) => severity !== "critical")) fit.push({ host, text: "ok" });
    for (const finding of findings) {
      const text = formatFinding(finding);
      if (finding.severity === "critical") errors.push(`${host.name}: ${text}`);
      else notes.push({ host, text });
    }
  }
  for (const line of mergeNotes(fit)) output.print(line);
  for (const line of [...mergeNotes(notes), ...errors]) output.printError(line);
  if (errors.length === 0) return inspected;
  throw new OperationError(
    `Nothing was written. Fix the ${
      counted(errors.length, "error")
    } above and repeat the command, or add --skip-checks.`,
  );
}
