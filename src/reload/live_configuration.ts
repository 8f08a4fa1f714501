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
import { type Changes, type DaemonRole, lostToMisspelling, planChanges } from "./changes.ts";
import { DriftCheck } from "./drift/drift_check.ts";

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

interface Origin {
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
  #given: GivenSettings;

  static async open(
    { configuration, given }: LoadedConfiguration,
    origin: Origin,
  ): Promise<LiveConfiguration> {
    const hosts = origin.role === "master"
      ? await reloadConfiguredCluster(configuration)
      : NO_HOSTS;
    return new LiveConfiguration({ ...hosts, configuration }, given, origin);
  }

  private constructor(applied: AppliedConfiguration, given: GivenSettings, origin: Origin) {
    this.applied = new LatestValue(applied);
    this.#given = given;
    this.origin = origin;
    const { configuration } = applied;
    this.drift = new DriftCheck({ ...origin, configuration, running: () => this.#given });
  }

  /** The keys that this daemon lacks, because they were misspelled at its start. */
  get lostKeys(): string[] {
    const { misspelled, known } = this.#given;
    return [...misspelled.keys()].filter((name) => !known.has(name));
  }

  /** Applies the changes that need no restart. If this rejects, nothing has changed. Calls must not overlap. */
  async reload(signal: AbortSignal): Promise<Omit<Changes, "given">> {
    const limit = { act: "Reading the configuration", timeoutMs: READ_TIMEOUT_MS, signal };
    const { next, given, applied, needsRestart } = await abandonAfter(() => this.#read(), limit);
    for (const check of this.checks) await check(next.configuration, signal);
    const { masters, workerHosts } = this.applied.value;
    if (!isDeepStrictEqual(masters, next.masters)) applied.push("conf/masters");
    if (!isDeepStrictEqual(workerHosts, next.workerHosts)) applied.push("conf/workers");
    this.#given = given;
    if (applied.length > 0) this.applied.set(next);
    return { applied, needsRestart };
  }

  async #read(): Promise<Changes & { next: AppliedConfiguration }> {
    const { role, source } = this.origin;
    const version = () => Deno.realPath(source.confDir).catch(() => undefined);
    const before = await version();
    const wanted = await loadConfiguration(source);
    requireLease(wanted);
    rejectMisspellings(this.#given, wanted.given);
    const changes = planChanges(this.#given, wanted.given, role);
    const configuration = resolveSettings(changes.given, source);
    const hosts = role === "master"
      ? await reloadConfiguredCluster(configuration, this.applied.value)
      : NO_HOSTS;
    // A deployment has switched the link, so the files may belong to two versions.
    if (await version() !== before) return await this.#read();
    return { ...changes, next: { ...hosts, configuration } };
  }
}

function rejectMisspellings(running: GivenSettings, wanted: GivenSettings): void {
  const problems = lostToMisspelling(running, wanted).map((name) => {
    const { key, place } = wanted.misspelled.get(name)!;
    const message = `unknown key, so ${name} would no longer be set; correct or remove this key`;
    return { ...place, key, message };
  });
  if (problems.length > 0) throw new ConfigError(problems);
}
