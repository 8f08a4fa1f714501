import { join, resolve } from "node:path";
import { isDeepStrictEqual } from "node:util";
import {
  type ConfigurationReport,
  covers,
  type UnappliedChange,
} from "../../api/configuration_report.ts";
import { abandonAfter, abortable } from "../../base/async/abortable.ts";
import { delay } from "../../base/async/delay.ts";
import type { LatestValue } from "../../base/async/latest_value.ts";
import type { Configuration } from "../../config/configuration.ts";
import { KEYS } from "../../config/keys.ts";
import { type CheckedConfiguration, readConfiguration } from "../../config/read_configuration.ts";
import type { GivenSettings } from "../../config/setting_resolver.ts";
import type { ConfigurationSource } from "../../config/sources.ts";
import type { CommandState } from "../../supervisor/command_state.ts";
import { type DaemonRole, planChanges } from "../changes.ts";
import { type FileState, MAIN_FILES, NamedFiles, pathsInConf, stampOf } from "./named_files.ts";
import { serviceSettings, settingDigest, sharedSettings, wordsOf } from "./service_settings.ts";

export interface DriftOptions {
  role: DaemonRole;
  source: ConfigurationSource;
  /** As it was at the start. */
  configuration: Configuration;
  /** The settings that are in effect. */
  running: () => GivenSettings;
}

/** A slow disk must not make a daemon look unreachable. */
const PATIENCE_MS = 500;
/** Keeps the reading of files out of a failover. */
const AFTER_START_MS = 100;

/** Compares a daemon with its disk, and describes that disk for the comparison with other masters. It does not poll. */
export class DriftCheck {
  readonly #options: DriftOptions;
  readonly #directories: { confDir: string; homeDir: string };
  readonly #files: NamedFiles;
  #disk: { stamp: string; loaded: CheckedConfiguration } | undefined;
  #reading: Promise<ConfigurationReport> | undefined;
  #last: ConfigurationReport | undefined;
  /** The files of the running program, as they were at its start or last reload. */
  #ofProgram: Promise<Map<string, FileState>> | undefined;

  constructor(options: DriftOptions) {
    const { configuration: { confDir }, source } = this.#options = options;
    this.#directories = { confDir, homeDir: resolve(source.homeDir) };
    this.#files = new NamedFiles(confDir);
  }

  /** If the disk does not answer in time, returns the last report, if any. */
  report(timeoutMs = PATIENCE_MS): Promise<ConfigurationReport | undefined> {
    const reading = this.#reading ??= this.#read().then((report) => this.#last = report)
      .finally(() => this.#reading = undefined);
    return abandonAfter(() => reading, { act: "Reading the configuration", timeoutMs })
      .catch(() => this.#last);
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

  /** The running program has read its files again. */
  programReloaded(): void {
    this.#ofProgram = this.#ofProgram?.then(() => this.#readProgramFiles());
  }

  async #read(): Promise<ConfigurationReport> {
    const { given, configuration, problems: [problem] } = await this.#readDisk();
    if (problem !== undefined) {
      const name = problem.key ?? problem.file ?? "conf";
      return { digests: null, ignored: [], unapplied: [{ name, needs: "correction" }] };
    }
    const ignored = configuration.driftIgnored ?? [];
    const isCompared = ({ name }: { name: string }) => !covers(ignored, name);
    const digests = this.#options.role === "master" ? await this.#digests(given) : [];
    const files = await this.#changedFiles();
    return {
      digests: digests.filter(isCompared),
      ignored,
      unapplied: [...this.#changedKeys(given), ...files.filter(isCompared)],
    };
  }

  async #readDisk(): Promise<CheckedConfiguration> {
    let stamp = "";
    for (const name of MAIN_FILES) {
      stamp ||= await Deno.stat(join(this.#directories.confDir, name)).then(stampOf, () => "");
    }
    // The cause of a problem may be in another file.
    if (this.#disk?.stamp !== stamp || this.#disk.loaded.problems.length > 0) {
      this.#disk = { stamp, loaded: await readConfiguration(this.#options.source) };
    }
    return this.#disk.loaded;
  }

  async #digests(given: GivenSettings): Promise<{ name: string; digest: string }[]> {
    const { homeDir } = this.#directories;
    const settings = sharedSettings(serviceSettings(given, homeDir));
    const files = await this.#readFiles([...settings.values()]);
    return [
      ...[...settings].map(([{ name }, value]) => ({
        name,
        digest: settingDigest(value, homeDir),
      })),
      ...[...files].flatMap(([name, { digest }]) => digest ? [{ name, digest }] : []),
    ];
  }

  #changedKeys(given: GivenSettings): UnappliedChange[] {
    const { role, running } = this.#options;
    const { applied, needsRestart } = planChanges(running(), given, role);
    if (applied.length + needsRestart.length === 0) return [];
    const before = serviceSettings(running(), this.#directories.homeDir);
    const now = serviceSettings(given, this.#directories.homeDir);
    return [...new Set([...before.keys(), ...now.keys()])]
      .filter((key) => !isDeepStrictEqual(before.get(key), now.get(key)))
      .filter((key) => role === "master" || key !== KEYS.failsafe)
      .filter(({ name }) => applied.includes(name) || needsRestart.includes(name))
      .map(({ name }) => ({ name, needs: applied.includes(name) ? "reload" : "restart" }));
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
