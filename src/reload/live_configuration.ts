import { isDeepStrictEqual } from "node:util";
import { abandonAfter } from "../base/async/abortable.ts";
import { LatestValue } from "../base/async/latest_value.ts";
import { ConfigError } from "../base/config_error.ts";
import type { Configuration } from "../config/configuration.ts";
import {
  loadConfiguration,
  type LoadedConfiguration,
  resolveSettings,
} from "../config/read_configuration.ts";
import type { GivenSettings } from "../config/setting_resolver.ts";
import type { ConfigurationSource } from "../config/sources.ts";
import {
  type ConfiguredCluster,
  reloadConfiguredCluster,
} from "../diagnosis/collect/configured_cluster.ts";
import { requireLease } from "../diagnosis/preflight/lease_check.ts";
import { type Changes, type DaemonRole, misspellingProblems, planChanges } from "./changes.ts";
import { DriftCheck } from "./drift/drift_check.ts";
import type { Setup } from "../config/change_needs.ts";
import type { Change, CompareOptions } from "./comparison.ts";
import { type HostFiles, readHostFiles, recordOf, setupOf, type SetupRecord } from "./setup.ts";

/** The settings that are in effect in a daemon. Workers do not read the lists of hosts. */
export interface AppliedConfiguration extends Pick<ConfiguredCluster, "masters" | "workerHosts"> {
  configuration: Configuration;
}

/** Rejects if a valid configuration would harm the running service. */
export type ReloadCheck = (next: Configuration, signal: AbortSignal) => Promise<void>;

/** What the parts of a daemon need to follow reloads. */
export type Reloads =
  & Pick<LiveConfiguration, "applied" | "checks">
  & Partial<Pick<LiveConfiguration, "drift" | "lostKeys">>;

type Reloaded = Omit<Changes, "given"> & { needsMore?: Change[] };

interface Origin extends Pick<CompareOptions, "masterPort"> {
  role: DaemonRole;
  source: ConfigurationSource;
}

const NO_HOSTS = { masters: [], workerHosts: [] };
const READ_TIMEOUT_MS = 10_000;

/** For a daemon whose configuration does not come from files. */
export function withoutReloads(configuration: Configuration): Reloads {
  return {
    applied: new LatestValue<AppliedConfiguration>({ ...NO_HOSTS, configuration }),
    checks: [],
  };
}

/** The configuration of a running daemon. */
export class LiveConfiguration {
  readonly applied: LatestValue<AppliedConfiguration>;
  readonly checks: ReloadCheck[] = [];
  readonly origin: Origin;
  readonly drift: DriftCheck;
  #setup: Setup;
  #files: HostFiles;

  static async open(
    { configuration, given }: LoadedConfiguration,
    origin: Origin,
  ): Promise<LiveConfiguration> {
    const [hosts, files] = origin.role === "master"
      ? await Promise.all([
        reloadConfiguredCluster(configuration),
        readHostFiles(configuration.confDir),
      ])
      : [NO_HOSTS, {}];
    return new LiveConfiguration({ ...hosts, configuration }, { given, files }, origin);
  }

  private constructor(
    applied: AppliedConfiguration,
    { given, files }: { given: GivenSettings; files: HostFiles },
    origin: Origin,
  ) {
    const { configuration } = applied;
    this.applied = new LatestValue(applied);
    this.#files = files;
    this.#setup = setupOf({ given, configuration }, files, origin.source);
    this.origin = origin;
    this.drift = new DriftCheck({ ...origin, configuration, running: () => this.#setup });
  }

  get record(): SetupRecord {
    return recordOf(this.#setup.given, this.#files);
  }

  /** The keys that this daemon lacks, because they were misspelled at its start. */
  get lostKeys(): string[] {
    const { misspelled, known } = this.#setup.given;
    return [...misspelled.keys()].filter((name) => !known.has(name));
  }

  /** Applies the changes that need no restart. If this rejects, nothing has changed. Calls must not overlap. */
  async reload(signal: AbortSignal): Promise<Reloaded> {
    const limit = { act: "Reading the configuration", timeoutMs: READ_TIMEOUT_MS, signal };
    const { next, files, given, needsMore, ...names } = await abandonAfter(
      () => this.#read(),
      limit,
    );
    for (const check of this.checks) await check(next.configuration, signal);
    const { masters, workerHosts } = this.applied.value;
    if (!isDeepStrictEqual(masters, next.masters)) names.applied.push("conf/masters");
    if (!isDeepStrictEqual(workerHosts, next.workerHosts)) names.applied.push("conf/workers");
    this.#files = files;
    this.#setup = setupOf({ given, configuration: next.configuration }, files, this.origin.source);
    if (names.applied.length > 0) this.applied.set(next);
    return { ...names, ...needsMore.length > 0 && { needsMore } };
  }

  async #read(): Promise<
    Changes & { next: AppliedConfiguration; files: HostFiles; needsMore: Change[] }
  > {
    const { role, source } = this.origin;
    const version = () => Deno.realPath(source.confDir).catch(() => undefined);
    const before = await version();
    const wanted = await loadConfiguration(source);
    requireLease(wanted);
    const misspellings = misspellingProblems(this.#setup.given, wanted.given);
    if (misspellings.length > 0) throw new ConfigError(misspellings);
    const changes = planChanges(this.#setup.given, wanted.given, role);
    const configuration = resolveSettings(changes.given, source);
    const [hosts, onDisk] = role === "master"
      ? [
        await reloadConfiguredCluster(configuration, this.applied.value),
        await readHostFiles(source.confDir),
      ]
      : [NO_HOSTS, {}];
    const needsMore = await this.drift.changesBeyondRestart(setupOf(wanted, onDisk, source));
    // A deployment has switched the link, so the files may belong to two versions.
    if (await version() !== before) return await this.#read();
    const keepsMasters = needsMore.some(({ name }) => name === "conf/masters");
    const kept = Object.entries(this.#files).filter(([name]) =>
      name === "zoo.cfg" || keepsMasters && name === "masters"
    );
    const { masters } = keepsMasters ? this.applied.value : hosts;
    return {
      ...changes,
      needsMore,
      files: { ...onDisk, ...Object.fromEntries(kept) },
      next: { ...hosts, masters, configuration },
    };
  }
}
