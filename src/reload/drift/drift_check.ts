import { createHmac } from "node:crypto";
import { join, resolve } from "node:path";
import {
  type ConfigurationReport,
  covers,
  type UnappliedChange,
} from "../../api/configuration_report.ts";
import { abandonAfter, abortable } from "../../base/async/abortable.ts";
import { delay } from "../../base/async/delay.ts";
import type { LatestValue } from "../../base/async/latest_value.ts";
import type { Logger } from "../../base/log/logger.ts";
import type { Configuration } from "../../config/configuration.ts";
import { KEYS } from "../../config/keys.ts";
import { type CheckedConfiguration, readConfiguration } from "../../config/read_configuration.ts";
import type { GivenSettings } from "../../config/setting_resolver.ts";
import type { ConfigurationSource } from "../../config/sources.ts";
import type { SessionSource } from "../../coordination/services.ts";
import { checkLease } from "../../diagnosis/preflight/lease_check.ts";
import { type Need, optionalNeed, startNeeds } from "../../diagnosis/preflight/start_needs.ts";
import type { CommandState } from "../../supervisor/command_state.ts";
import { type DaemonRole, lostToMisspelling } from "../changes.ts";
import { type FileState, MAIN_FILES, NamedFiles, pathsInConf, stampOf } from "./named_files.ts";
import { ListedPaths, type PathSurvey } from "./listed_paths.ts";
import { comparedText, type ServiceSettings, sharedSettings, wordsOf } from "./service_settings.ts";
import { StartCheck } from "./start_check.ts";
import { ServerCheck } from "./server_check.ts";
import { giveWay } from "../../net/http/server/give_way.ts";
import { needsStop, type Setup } from "../../config/change_needs.ts";
import { type Change, type CompareOptions, compareSetups, ZOO_CFG } from "../comparison.ts";
import { readHostFiles, setupOf } from "../setup.ts";

export interface DriftOptions extends Pick<CompareOptions, "masterPort"> {
  role: DaemonRole;
  source: ConfigurationSource;
  /** As it was at the start. */
  configuration: Configuration;
  /** What is in effect; another object after each reload. */
  running: () => Setup;
}

/** The configuration on the disk at one moment. */
interface DiskConfiguration extends CheckedConfiguration {
  shared: ServiceSettings;
  start: StartCheck;
  setup: Setup;
}

/** A slow disk must not make a daemon look unreachable. */
const PATIENCE_MS = 500;
/** Keeps the reading of files out of a failover. */
const AFTER_START_MS = 100;
/** Enough to tell versions apart, and too little to identify a random secret, even with the key. */
const DIGEST_DIGITS = 6;

/** Compares a daemon with its disk, and describes that disk for the comparison with other masters. It does not poll. */
export class DriftCheck {
  readonly #options: DriftOptions;
  readonly #directories: { confDir: string; homeDir: string };
  readonly #files: NamedFiles;
  readonly #listed = new ListedPaths();
  readonly #servers: ServerCheck | undefined;
  #disk: { stamp: string; loaded: DiskConfiguration } | undefined;
  /** A comparison can ask the name server. */
  #compared: { running: Setup; wanted: Setup; changes: Promise<Change[]> } | undefined;
  #key: Uint8Array | undefined;
  /** By their input. A master that notifies asks for the same ones every two seconds. */
  #lastDigests = new Map<string, string>();
  #reading: Promise<ConfigurationReport> | undefined;
  #last: ConfigurationReport | undefined;
  /** The files of the running program, as they were at its start or last reload. */
  #ofProgram: Promise<Map<string, FileState>> | undefined;

  constructor(options: DriftOptions) {
    const { configuration: { confDir }, source } = this.#options = options;
    this.#directories = { confDir, homeDir: resolve(source.homeDir) };
    this.#files = new NamedFiles(confDir);
    if (options.role === "master") {
      this.#servers = new ServerCheck({ ...source, ...this.#directories });
    }
  }

  /** The valid configuration that the last report has found. Each `masterd status` and rolling restart asks for one. */
  get onDisk(): Configuration | undefined {
    const { configuration, problems } = this.#disk?.loaded ?? {};
    return problems?.length === 0 ? configuration : undefined;
  }

  /** If the disk does not answer in time, returns the last report, if any, as a stale one. */
  report(timeoutMs = PATIENCE_MS): Promise<ConfigurationReport | undefined> {
    const reading = this.#reading ??= this.#read().then((report) => this.#last = report)
      .finally(() => this.#reading = undefined);
    return abandonAfter(() => reading, { act: "Reading the configuration", timeoutMs })
      .catch(() => this.#last && { ...this.#last, isStale: true });
  }

  /** Notes with which files each run of the leader's command starts, until the signal aborts. */
  async follow(command: LatestValue<CommandState>, signal: AbortSignal): Promise<void> {
    const pidOf = (state: CommandState) => "pid" in state ? state.pid : undefined;
    while (true) {
      const pid = pidOf(await command.until((state) => "pid" in state, { signal }));
      await delay(AFTER_START_MS, { signal });
      await abortable(this.#ofProgram = this.#readProgramFiles(), signal);
      await command.until((state) => pidOf(state) !== pid, { signal });
      this.#ofProgram = undefined;
    }
  }

  /** Keeps the key of the digests current, until the signal aborts. */
  async followKey(
    options: { source: SessionSource; logger: Logger },
    signal: AbortSignal,
  ): Promise<void> {
    await giveWay(signal);
    const { followDigestKey } = await import("./digest_key.ts");
    const { zookeeper } = this.#options.configuration;
    const onKey = async (key: Uint8Array): Promise<void> => {
      this.useKey(key);
      // The first report is slow, and a switchover would wait for it.
      await this.report();
    };
    await followDigestKey({ ...options, zookeeper, onKey }, signal);
  }

  /** Reports contain digests only after this call. */
  useKey(key: Uint8Array): void {
    this.#key = key;
    this.#lastDigests.clear();
  }

  /** Changes with each file that the settings in effect name or list. It must not leave this process. */
  async filesChecksum(): Promise<string> {
    const { given, configuration } = this.#options.running();
    const settings = sharedSettings(given, this.#directories.homeDir);
    const files = await this.#readFiles([...settings.values()]);
    const { stamps } = await this.#surveyListed(this.onDisk ?? configuration);
    return JSON.stringify([[...files].map(([name, { checksum }]) => [name, checksum]), stamps]);
  }

  /** The running program has read its files again. */
  programReloaded(): void {
    this.#ofProgram = this.#ofProgram?.then(() => this.#readProgramFiles());
  }

  /** The changes in `wanted` that a restart of this daemon does not apply. */
  async changesBeyondRestart(wanted: Setup): Promise<Change[]> {
    const changes = [
      ...await this.#compare(wanted),
      ...await this.#servers?.compareNow(wanted) ?? [],
    ];
    return changes.filter(({ needs }) => needs !== "reload" && needs !== "restart");
  }

  async #read(): Promise<ConfigurationReport> {
    const { setup, shared, start, configuration, problems: [problem] } = await this.#readDisk();
    const { tickTimeMs } = this.#options.configuration.zookeeper;
    const always = { ...await start.run(), tickTimeMs };
    if (problem !== undefined) {
      const name = problem.key ?? problem.file ?? "conf";
      return { ...always, ignored: [], unapplied: [{ name, needs: "correction" }] };
    }
    const ignored = configuration.driftIgnored ?? [];
    const isCompared = ({ name }: { name: string }) => !covers(ignored, name);
    const files = await this.#changedFiles();
    const [serverProblems, listed] = await Promise.all([
      this.#servers?.run(setup),
      this.#surveyListed(configuration),
    ]);
    return {
      ...always,
      ...serverProblems?.length && { serverProblems },
      ...(this.#servers?.isPending || listed.isStale) && { isStale: true },
      ...listed.uncompared.length > 0 && { uncompared: [...listed.uncompared] },
      keyedDigests: this.#key && await this.#digests(shared, { ignored, listed }),
      ignored,
      unapplied: [
        ...await this.#changedKeys(setup),
        ...covers(ignored, ZOO_CFG) ? [] : this.#servers?.changes ?? [],
        ...files.filter(isCompared),
      ],
    };
  }

  async #readDisk(): Promise<DiskConfiguration> {
    const { confDir, homeDir } = this.#directories;
    let stamp = "";
    for (const name of MAIN_FILES) {
      stamp ||= await Deno.stat(join(confDir, name)).then(stampOf, () => "");
    }
    const isMaster = this.#options.role === "master";
    if (isMaster) stamp += await Deno.stat(join(confDir, "masters")).then(stampOf, () => "");
    for (const path of secretSources(this.#disk?.loaded.given, homeDir)) {
      stamp += await Deno.stat(path).then(stampOf, () => "");
    }
    // The cause of a problem may be in another file.
    if (this.#disk?.stamp !== stamp || this.#disk.loaded.problems.length > 0) {
      const loaded = await readConfiguration(this.#options.source);
      const shared = sharedSettings(loaded.given, homeDir);
      const problems = loaded.problems.length > 0 ? loaded.problems : checkLease(loaded).problems;
      const start = new StartCheck(this.#needs(loaded));
      const files = isMaster ? await readHostFiles(confDir, ["masters"]) : {};
      const setup = setupOf(loaded, files, this.#options.source);
      this.#disk = { stamp, loaded: { ...loaded, problems, shared, start, setup } };
    }
    return this.#disk.loaded;
  }

  /**
   * Only the configuration on the disk counts, because a restart cures a file that only the running one names. If it is
   * invalid, the reason may be a file that `check-config` can read as root.
   */
  #needs({ configuration, problems }: CheckedConfiguration): Need[] {
    if (this.#options.role !== "master") return [];
    if (problems.length === 0) return startNeeds(configuration);
    const { confDir } = this.#directories;
    return [
      ...MAIN_FILES.map((name) => join(confDir, name)),
      ...problems.flatMap(({ file }) => file?.startsWith("/") ? file : []),
    ].flatMap(optionalNeed);
  }

  /** Masters of different releases compare these, so a change of the calculation looks like drift. */
  async #digests(
    settings: ServiceSettings,
    { ignored, listed }: { ignored: readonly string[]; listed: PathSurvey },
  ): Promise<ConfigurationReport["keyedDigests"]> {
    const { homeDir } = this.#directories;
    const files = await this.#readFiles([...settings.values()]);
    const known = this.#lastDigests;
    this.#lastDigests = new Map();
    const digestOf = (text: string): string => {
      const digest = known.get(text) ??
        createHmac("sha256", this.#key!).update(text).digest("hex").slice(0, DIGEST_DIGITS);
      this.#lastDigests.set(text, digest);
      return digest;
    };
    const items = [
      ...[...settings].map(([{ name }, value]) => ({ name, text: comparedText(value, homeDir) })),
      ...[...files].flatMap(([name, file]) =>
        file.isSecret ? [] : { name, text: file.openChecksum ?? file.checksum }
      ),
    ].filter(({ name }) => !covers(ignored, name))
      .map(({ name, text }) => ({ name, digest: digestOf(`${name}\0${text}`) }));
    const paths = [...listed.texts].map(([name, text]) => (
      { name, digest: text === null ? null : digestOf(`${name}\0${text}`) }
    ));
    return { keyId: digestOf(""), items, ...paths.length > 0 && { paths } };
  }

  /** `conf` has rules of its own for its secrets, and saved files follow the leader. */
  #surveyListed({ driftPaths = [], driftIgnored = [], state }: Configuration): Promise<PathSurvey> {
    return this.#listed.survey({
      paths: this.#options.role === "master" ? driftPaths : [],
      except: [this.#directories.confDir, ...driftIgnored, ...state.files?.paths.values() ?? []],
    });
  }

  async #changedKeys(wanted: Setup): Promise<UnappliedChange[]> {
    const { role, running } = this.#options;
    const lost = lostToMisspelling(running().given, wanted.given);
    if (lost.length > 0) return lost.map((name) => ({ name, needs: "spelling" }));
    // The ignored and listed names are always taken from the disk, and so are the lists of hosts in reports.
    return (await this.#compare(wanted)).filter((change) =>
      change.name !== KEYS.driftIgnore.name && change.name !== KEYS.driftPaths.name &&
      (role === "master" || change.name !== KEYS.failsafe.name) &&
      (!change.name.startsWith("conf/") || needsStop(change))
    ).map(({ name, needs }) => ({ name, needs }));
  }

  #compare(wanted: Setup): Promise<Change[]> {
    const running = this.#options.running();
    if (this.#compared?.running !== running || this.#compared.wanted !== wanted) {
      const options = { ...this.#options, ...this.#directories, masterHosts: [Deno.hostname()] };
      this.#compared = { running, wanted, changes: compareSetups(running, wanted, options) };
    }
    return this.#compared.changes;
  }

  async #changedFiles(): Promise<UnappliedChange[]> {
    const before = await this.#ofProgram;
    if (before === undefined) return [];
    return [...await this.#readProgramFiles()]
      .filter(([name, { checksum }]) => before.has(name) && before.get(name)!.checksum !== checksum)
      .map(([name]) => ({ name, needs: "program-reload" }));
  }

  /** Hooks and checks read their files each time they run. */
  #readProgramFiles(): Promise<Map<string, FileState>> {
    return this.#readFiles([this.#options.configuration.jobmanager.command?.argv]);
  }

  /** Saved files are left out: they follow the leader. */
  #readFiles(values: readonly unknown[]): Promise<Map<string, FileState>> {
    const except = [...this.#options.configuration.state.files?.paths.values() ?? []];
    const paths = values.flatMap((value) => pathsInConf(wordsOf(value), this.#directories));
    return this.#files.read(paths, { except });
  }
}

/** The directory masterd.secrets-dir, and the files that are named like the key whose value they contain. */
function secretSources(given: GivenSettings | undefined, homeDir: string): string[] {
  return [...given?.known ?? []].flatMap(([name, { value, place: { file } }]) => {
    if (name === KEYS.secretsDir.name) return resolve(homeDir, value.trim());
    return file?.endsWith(`/${name}`) ? file : [];
  });
}
