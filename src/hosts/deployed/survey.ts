/**
 * Finds out what is deployed: which daemons run on the hosts, and with which settings. The files of this host cannot
 * tell, because the operator may have edited them, including the lists of hosts.
 * @module
 */
import { Buffer } from "node:buffer";
import { parseJson } from "../../base/json_document.ts";
import { tryParse } from "../../base/schema.ts";
import { quoted } from "../../base/text/shell_word.ts";
import { decodeText } from "../../base/text/text_file.ts";
import type { Setup } from "../../config/change_needs.ts";
import { readConfiguration } from "../../config/read_configuration.ts";
import { type ConfigurationSource, parseMainFile } from "../../config/sources.ts";
import { cleanConfText } from "../../config/syntax/conf_text.ts";
import { normalHost } from "../../net/locality.ts";
import type { DaemonRole } from "../../reload/changes.ts";
import { MAIN_FILES } from "../../reload/drift/named_files.ts";
import { ReloadRecord } from "../../reload/reload_file.ts";
import {
  HOST_FILES,
  type HostFiles,
  readHostFiles,
  setupOf,
  setupOfRecord,
  zooCfgOf,
} from "../../reload/setup.ts";
import { withoutComments } from "../../supervisor/launch/shell.ts";
import { confDirOf, DAEMON_COMMANDS, DAEMON_WORDS, isOfKind } from "../daemons/discovery.ts";
import {
  isSameProcess,
  parseProcesses,
  type ProcessDetails,
  processSearch,
} from "../daemons/process_table.ts";
import {
  type ConfiguredDaemon,
  distinctHosts,
  type Host,
  localHost,
  locateHosts,
} from "../host.ts";
import { HostCalls } from "../host_calls.ts";
import type { Installation, Operation } from "../installation.ts";
import { runShell } from "../ssh.ts";
import { UNIT_FUNCTIONS } from "../units/daemon_units.ts";
import surveyScript from "./survey.sh" with { type: "text" };
import type { ZooCfg } from "../../config/zoo_cfg/zoo_cfg.ts";
import { startedZooCfgIn } from "../../zookeeper_daemon/last_start.ts";
import { localHostTest } from "../../config/local_host.ts";

/** A host that has answered. */
export interface SurveyedHost {
  readonly host: Host;
  /** The same for two names of a machine. */
  readonly identity: string;
  readonly isInstalled: boolean;
  readonly running: ReadonlySet<ConfiguredDaemon["kind"]>;
  readonly runsUnits: boolean;
  /** Its files, unless they are missing or invalid. */
  readonly current?: Setup;
  /** The files that a rollback would restore. */
  readonly previous?: Setup;
  /** What its masters and workers run with. For a daemon that does not tell, that is `current` on any other host. */
  readonly inUse: readonly { role: DaemonRole; setup: Setup; port?: number }[];
  /** The running servers that tell with which zoo.cfg they were started. */
  readonly servers: readonly { id?: number; zooCfg: ZooCfg }[];
  /** The zoo.cfg of the first master that started after the server. The server has that one, or an earlier one. */
  readonly zooCfgAfterServer?: ZooCfg;
  /** Whether this installation has ever run a server there. */
  readonly hasRunServer: boolean;
}

export interface Survey {
  /** The files of this host. */
  readonly wanted: Setup;
  readonly hosts: readonly SurveyedHost[];
  /** Including those that have not answered. */
  readonly asked: readonly Host[];
}

export interface WiderSurvey extends Survey {
  /** What daemons run with, and the files of the other hosts. */
  readonly deployed: readonly Setup[];
  /** The hosts in these. */
  readonly named: readonly Host[];
  /** For each kind of daemon, the hosts that conf no longer gives one. */
  readonly former: Readonly<Record<ConfiguredDaemon["kind"], readonly Host[]>>;
  /** Those of them that do not answer. */
  readonly missing: readonly Host[];
}

export interface SurveyOptions extends Operation {
  /** Gets the hosts that are unreachable, so that the next calls need not wait for them again. */
  readonly calls?: HostCalls;
}

const KINDS = { master: "standalonesession", worker: "taskexecutor", server: "zookeeper" } as const;
const ROLES = ["master", "worker"] as const;
/** For hosts whose failure nobody reports. A call can otherwise wait ten minutes for a disk. */
const SILENT_LIMIT_MS = 30_000;
const SILENT = { print() {}, printError() {} };

/** Asks these hosts and the local one, and changes nothing. A host that does not answer is left out. */
export async function surveyHosts(hosts: readonly Host[], options: SurveyOptions): Promise<Survey> {
  const source = sourceOf(options.installation);
  const files = await readHostFiles(source.confDir);
  const wanted = setupOf(await readConfiguration(source), files, source);
  const local = hosts.some(({ isLocal }) => isLocal) ? [] : [localHost()];
  const answers = await Promise.all([
    askAll(hosts, { ...options, wanted }),
    askAll(local, { ...options, wanted, calls: undefined }),
  ]);
  return { wanted, hosts: answers.flat(), asked: [...hosts, ...local] };
}

/** Adds the hosts that only the deployed lists name, and those of `masters`. */
export async function withFormerHosts(
  survey: Survey,
  { masters = [], ...operation }: Operation & { masters?: readonly string[] },
): Promise<WiderSurvey> {
  const { wanted, hosts, asked } = survey;
  const deployed = hosts.flatMap(({ host, current, inUse }) => [
    ...inUse.map(({ setup }) => setup),
    ...current && !host.isLocal ? [current] : [],
  ]).filter((setup) => isRelated(setup, wanted));
  // Most hosts have the same lists, and locating them asks the name server.
  const distinct = Map.groupBy(
    [wanted, ...deployed],
    (setup) => JSON.stringify(Object.values(linesOf(setup))),
  );
  const lists = await Promise.all([...distinct.values()].map(([setup]) => hostsOf(setup!)));
  const without = (all: readonly Host[], known: readonly Host[]) =>
    distinctHosts(all).filter(({ key }) => !known.some((host) => host.key === key));
  const formerOf = (kind: keyof typeof KINDS) =>
    without(lists.flatMap((list) => list[kind]), lists[0]![kind]);
  const logins = [...deployed, ...hosts.flatMap(({ previous }) => previous ?? [])]
    .flatMap((setup) => setup.masters ?? []);
  const named = await locateHosts(
    masters.map((name) =>
      logins.find(({ host }) => normalHost(host) === normalHost(name)) ?? { host: name }
    ),
  );
  const former = {
    master: without([...formerOf("master"), ...named], lists[0]!.master),
    worker: formerOf("worker"),
    server: formerOf("server"),
  };
  const added = without(Object.values(former).flat(), asked);
  const answers = await askAll(added, { ...operation, calls: undefined, wanted });
  // An outdated list may name a host that now has another cluster in the same directory.
  const isMember = ({ current }: SurveyedHost) =>
    deployed.some((setup) => current !== undefined && isSameCluster(setup, current));
  const isWantedDeployed = [...distinct.values()][0]!.length > 1;
  return {
    wanted,
    hosts: [...hosts, ...answers.filter(isMember)],
    asked: [...asked, ...added],
    deployed,
    named: lists.slice(isWantedDeployed ? 0 : 1).flatMap((list) => Object.values(list).flat()),
    former,
    missing: without(added, answers.map(({ host }) => host)),
  };
}

function sourceOf(installation: Installation): ConfigurationSource {
  return { ...installation, dynamicProperties: installation.properties };
}

/** A server has the login of its host in the other lists. */
function linesOf({ masters = [], workers = [], witnesses = [], zooCfg, configuration }: Setup) {
  const loginOf = (name: string) =>
    [...masters, ...workers, ...witnesses].find(({ host }) =>
      normalHost(host) === normalHost(name)
    );
  return {
    master: configuration.highAvailability.mode.kind === "none" ? [{ host: "localhost" }] : masters,
    worker: workers,
    server: (zooCfg?.servers ?? []).map(({ host }) => ({ ...loginOf(host), host })),
  };
}

async function hostsOf(setup: Setup): Promise<Record<keyof typeof KINDS, Host[]>> {
  const { master, worker, server } = linesOf(setup);
  const all = await locateHosts([...master, ...worker, ...server]);
  return {
    master: all.splice(0, master.length),
    worker: all.splice(0, worker.length),
    server: all,
  };
}

/** A host that was listed by mistake must not lead to the hosts of its own cluster. */
function isRelated(setup: Setup, wanted: Setup): boolean {
  const isLocal = localHostTest();
  const { master, worker } = linesOf(setup);
  return isSameCluster(setup, wanted) || masterNames(wanted).isSubsetOf(masterNames(setup)) ||
    [...master, ...worker].some(({ host }) => isLocal(host));
}

function masterNames({ masters = [] }: Setup): Set<string> {
  return new Set(masters.map(({ host }) => normalHost(host)));
}

function isSameCluster(one: Setup, other: Setup): boolean {
  const [first, second] = [one.configuration.zookeeper, other.configuration.zookeeper];
  const names = new Set(first.servers.map(({ host, port }) => `${host} ${port}`));
  return first.namespace === second.namespace &&
    (names.size === 0 || second.servers.some(({ host, port }) => names.has(`${host} ${port}`)));
}

async function askAll(
  hosts: readonly Host[],
  options: SurveyOptions & { wanted: Setup },
): Promise<SurveyedHost[]> {
  const { calls = new HostCalls({ ...options, output: { ...options.output, ...SILENT } }) } =
    options;
  const timeoutMs = Math.min(options.ssh.timeoutMs, options.calls ? Infinity : SILENT_LIMIT_MS);
  const shell = { ssh: { ...options.ssh, timeoutMs }, signal: options.signal };
  const found = new Map<Host, SurveyedHost | undefined>();
  await calls.forEach(hosts, async (host, output) => {
    const script = scriptFor(options);
    const { output: lines, errors, failure } = await runShell(host, script, shell);
    if (failure?.isUnreachable) {
      for (const line of errors) output.printError(line);
      return failure;
    }
    let answer = await interpret(host, lines, options);
    // System units can have their own user.
    if (answer?.hasOtherUsers) {
      const asRoot = await runShell(host, `sudo -n bash -pc ${quoted(script)}`, shell);
      answer = await interpret(host, asRoot.output, options) ?? answer;
    }
    found.set(host, answer);
  });
  return hosts.flatMap((host) => found.get(host) ?? []);
}

function scriptFor({ installation, wanted }: Operation & { wanted: Setup }): string {
  const args = [
    installation.homeDir,
    installation.confDir,
    wanted.configuration.env.pidDir,
    ...processSearch(DAEMON_WORDS),
    ...MAIN_FILES,
    ...HOST_FILES,
  ];
  return [`set -- ${args.map(quoted).join(" ")}`, UNIT_FUNCTIONS, withoutComments(surveyScript)]
    .join("\n").trim();
}

/** Undefined if the answer is incomplete. */
async function interpret(
  host: Host,
  lines: readonly string[],
  { installation, wanted }: Operation & { wanted: Setup },
): Promise<SurveyedHost & { hasOtherUsers: boolean } | undefined> {
  const items = lines.map((line) => line.split(" ")).filter(([tag]) => tag === "masterd-survey")
    .map((words) => ({
      label: words[1],
      name: words[2]!,
      bytes: Buffer.from(words.at(-1)!, "base64"),
    }));
  const all = (label: string) => items.filter((item) => item.label === label);
  const textOf = (label: string) => all(label)[0]?.bytes.toString() ?? "";
  if (all("end").length === 0) return undefined;
  const source = sourceOf(installation);
  const [identity = "", uid, home, conf, installed] = textOf("host").split("\0");
  // Deployments link conf to that of a version.
  const unversioned = (path?: string) => path?.replace(/\/versions\/[^/]+\/conf$/, "/conf");
  const ownDirs = [installation.confDir, conf].map(unversioned);
  const isOwn = (confDir?: string) =>
    confDir !== undefined && ownDirs.includes(unversioned(confDir));
  const processes = parseProcesses(textOf("processes"));
  // The searched directories overlap.
  const byPid = new Map(
    all("record").flatMap(({ bytes }) => tryParse(ReloadRecord, parseJson(bytes)) ?? [])
      .filter((record) =>
        isOwn(record.confDir) && processes.some((one) => isSameProcess(one, record))
      )
      .map((record) => [record.pid, record]),
  );
  const records = [...byPid.values()];
  const hasUnit = (kind: keyof typeof KINDS) =>
    new RegExp(`-${DAEMON_COMMANDS[KINDS[kind]]}([-@]\\d+)?\\.service$`, "m").test(textOf("units"));
  const running = new Set(
    (["master", "worker", "server"] as const).filter((kind) =>
      hasUnit(kind) || records.some(({ role }) => role === kind) ||
      processes.some((process) => isOfKind(process, KINDS[kind]) && isOwn(confDirOf(process)))
    ),
  );
  const filesOf = (label: string) =>
    Object.fromEntries(
      all(label).map(({ name, bytes }) => [name, cleanConfText(decodeText(bytes))]),
    );
  const onDisk = await parseFiles(filesOf("current"), source);
  // The directory on a shared witness may belong to another cluster, which a deployment reports.
  const isForeign = onDisk !== undefined && running.has("server") && running.size === 1 &&
    masterNames(onDisk).isDisjointFrom(masterNames(wanted));
  const current = isForeign ? undefined : onDisk;
  const inUse = ROLES.filter((role) => running.has(role)).flatMap((role) => {
    const told = records.filter((record) => record.role === role && record.setup).map((record) => ({
      role,
      setup: setupOfRecord(record.setup!, { wanted: wanted.given, source }),
      port: webPortOf(processes.find((one) => isSameProcess(one, record))!),
    }));
    return told.length > 0 || host.isLocal || !current ? told : [{ role, setup: current }];
  });
  // A server with a user of its own reads a copy of conf, in a directory with the name of its unit.
  const isOwnServer = (confDir = "") =>
    isOwn(confDir) ||
    textOf("units").split("\n").includes(`${confDir.replace(/^\/run\//, "")}.service`);
  const started = all("server").map(({ bytes }) => bytes.toString().split("\0")).filter(([file]) =>
    processes.some((one) => one.argv.includes(file!) && isOwnServer(confDirOf(one)))
  );
  const servers = [...Map.groupBy(started, ([file]) => file).values()].flatMap(([fields]) => {
    const zooCfg = zooCfgOf(startedZooCfgIn(fields![2] ?? ""), source);
    return zooCfg ? { id: Number(fields![1]) || undefined, zooCfg } : [];
  });
  const serverStarts = processes
    .filter((one) => isOfKind(one, KINDS.server) && isOwnServer(confDirOf(one)))
    .map(({ startTime }) => startTime);
  const [laterMaster] = records.filter(({ role, startTime }) =>
    role === "master" && serverStarts.length > 0 && startTime > Math.max(...serverStarts)
  ).toSorted((one, other) => one.startTime - other.startTime);
  const hidesDaemons = ROLES.some((role) => running.has(role)) && records.length === 0;
  return {
    host,
    identity: `${identity} ${home}`,
    isInstalled: installed === "installed",
    running,
    runsUnits: textOf("units") !== "",
    current,
    previous: await parseFiles(filesOf("previous"), source),
    inUse,
    servers,
    zooCfgAfterServer: zooCfgOf(laterMaster?.setup?.files["zoo.cfg"], source),
    hasRunServer: all("had-server").length > 0,
    hasOtherUsers: uid !== "0" && (hidesDaemons || started.length > servers.length) &&
      processes.some((process) => `${process.uid}` !== uid),
  };
}

function webPortOf({ argv }: ProcessDetails): number | undefined {
  return argv.includes("--webui-port") ? Number(argv[argv.indexOf("--webui-port") + 1]) : undefined;
}

/** In an invalid file, defaults would stand for the values in use. */
async function parseFiles(
  files: HostFiles,
  source: ConfigurationSource,
): Promise<Setup | undefined> {
  const name = MAIN_FILES.find((name) => name in files);
  if (name === undefined) return undefined;
  const mainFile = await parseMainFile({ file: name, text: files[name]! }).catch(() => undefined);
  const loaded = mainFile && await readConfiguration({ ...source, mainFile });
  return loaded?.problems.length === 0 ? setupOf(loaded, files, source) : undefined;
}
