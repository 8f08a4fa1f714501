/** Repeats the checks of the setup while a master runs, because units and fstab can be edited at any time. */

import { abandonAfter } from "../../../base/async/abortable.ts";
import { delay } from "../../../base/async/delay.ts";
import { monotonicNow } from "../../../base/clock.ts";
import { describeError } from "../../../base/log/logger.ts";
import { quoted } from "../../../base/text/shell_word.ts";
import { fileVersion } from "../../../os/files.ts";
import { CommandStartError } from "../../command_state.ts";
import { type Holdings, holdsNothing } from "../../holdings.ts";
import { withoutComments } from "../../launch/shell.ts";
import type { Obstacle } from "../../program.ts";
import { isProtected, membersWithDropIn, protectionText, UNIT_DIRECTORY } from "../drop_in.ts";
import type { DiskHolders } from "../disk_holders.ts";
import type { HostUnits } from "../host_units.ts";
import { QUERY_TIMEOUT_MS } from "../jobs.ts";
import { isDiskCheck, isListed, type Member, whyNeedsCleanup } from "../members.ts";
import { ResourceWatch } from "../ocf/resource_watch.ts";
import { namedUnits, unitCondition } from "../systemctl.ts";
import type { StartedUnit } from "../unit_monitor.ts";
import { isOcfUnit, isStandIn, shownName, typeOf } from "../unit_name.ts";
import type { UnitProblem } from "../unit_status.ts";
import { isSharedDisk, readUuid } from "../unlisted_disks.ts";
import { readUnitFacts } from "./facts.ts";
import { findOccupiedPath, mountsWithoutProvider } from "./mount_checks.ts";
import { type UnitPlan, unitRefusals } from "./refusals.ts";

export interface WatchedSetup extends Pick<UnitPlan, "afterStop" | "drbd" | "savedPaths"> {
  confDir: string;
  hasBeforeStart?: boolean;
  /** As last loaded. */
  lacksWatchdogChoice?: () => boolean;
  /** Set if the times count on units that a kill ends: what another unit costs, and the remedy. */
  wholeReserveText?: string;
  /** Absent if there are no other masters to ask. */
  diskHolders?: DiskHolders;
}

/** Outlasts a slow reload of systemd. */
const PATIENCE_MS = 60_000;
const RETRY_MS = 200;
/** For how long a survey counts as current. A start that has had to wait, as for fencing, needs another. */
const CURRENT_MS = 1000;
/** A little more than the interval of `check()`. */
const CHECKED_MS = 12_000;
/** The checks start many processes. They run this rarely, unless a file has changed. */
const REVIEW_INTERVAL_MS = 3_600_000;
const PLACES = ["/etc/fstab", UNIT_DIRECTORY, "/usr/lib/systemd/system", "/run/systemd/generator"];

export class UnitWatch {
  readonly #host: HostUnits;
  readonly #options: WatchedSetup & { holdings: () => Holdings };
  readonly #resources: ResourceWatch;
  #review: { version: string; at: number; problems: UnitProblem[] } | undefined;
  /** The UUIDs of unlisted disks are read again after each review. */
  #comparedReview: unknown;
  /** The mounts whose device must exist on a standby, too. */
  #needingDevice: readonly string[] = [];
  #wrongMounts: UnitProblem[] = [];
  /** The last survey, unless it has found a problem or has served a start. `confirmedAt` is about the drop-in files. */
  #startable:
    | { at: number; confirmedAt: number; loadMark: string; run: Holdings["run"] }
    | undefined;
  #preparing: Promise<unknown> | undefined;
  /** The units that systemd had called active. That says nothing once the holdings have another run. */
  #active: { names: string[]; run: Holdings["run"] } | undefined;

  constructor(host: HostUnits, options: WatchedSetup & { holdings: () => Holdings }) {
    this.#host = host;
    this.#options = options;
    this.#resources = new ResourceWatch(host.listed, { ...options, run: host.system.run });
  }

  /** For a unit that this master has not started. The kernel cannot tell a stop action from its daemon. */
  isActive(name: string): boolean {
    const member = this.#host.member(name);
    const { kind, hasStopAction } = member;
    if (kind === "mount" || kind === "daemon" && !hasStopAction) {
      return this.#host.isPresent(member);
    }
    const { run } = this.#options.holdings();
    return run.kind !== "active" && this.#active?.run === run && this.#active.names.includes(name);
  }

  problems(started: readonly StartedUnit[]): UnitProblem[] {
    const { members, units, system } = this.#host;
    const problems = [
      ...this.#resources.problems,
      ...this.#review?.problems ?? [],
      ...this.#diskProblems(),
      ...this.#reserveProblems(),
    ];
    const isIdle = holdsNothing(this.#options.holdings());
    for (
      const member of members.filter(({ name }) => typeOf(name) === "service" && !isDiskCheck(name))
    ) {
      const { name: unit, anchor } = member;
      if (isIdle && !isListed(member) && !isStandIn(unit) && this.isActive(unit)) {
        problems.push({ kind: "stray", unit, detail: `depends on ${anchor}` });
      }
      if (member.kind === "resource" && this.#host.gates.has(unit, "unprobed")) {
        problems.push({ kind: "unprobed", unit, detail: "was started before the last boot" });
      }
      const pid = Number(
        (started.find(({ name }) => name === unit)?.state ?? units.get(unit))?.MainPID,
      );
      const cgroup = pid > 0 ? system.cgroupOf(pid) : undefined;
      if (
        cgroup === undefined ||
        cgroup.split("/").some((name) => name === unit || name === `_${unit}`)
      ) continue;
      problems.push({
        kind: "escaped",
        unit,
        detail: `has its main process (PID ${pid}) outside its cgroup, in ${cgroup}`,
      });
    }
    return problems;
  }

  /** Lets the survey of the next `requireStartable()` overlap with the election and the addresses, if it needs one. */
  prepare(): void {
    const confirm = async (signal: AbortSignal): Promise<void> => {
      if (!this.#isPrepared || !await this.#hasDropIns()) await this.#survey(signal);
      else this.#startable &&= { ...this.#startable, confirmedAt: monotonicNow() };
    };
    // `requireStartable()` repeats a survey that has failed.
    this.#preparing = abandonAfter(confirm, { act: "Asking systemd", timeoutMs: CURRENT_MS })
      .catch(() => {});
  }

  /** Updates the members before a start. Rejects with a CommandStartError or the signal's reason. */
  async requireStartable(signal: AbortSignal): Promise<void> {
    let lastError: unknown;
    const survey = async (signal: AbortSignal): Promise<string | undefined> => {
      await this.#preparing;
      for (;; await delay(RETRY_MS, { signal })) {
        try {
          const isKnown = this.#isPrepared &&
            monotonicNow() - this.#startable!.confirmedAt < CURRENT_MS;
          const reason = isKnown ? undefined : await this.#survey(signal);
          if (reason) return `${reason}; run masterd install-units`;
          const occupied = await this.#findOccupiedPath(signal);
          return occupied
            ? `${occupied.reason}; run ${occupied.command} on that host`
            : this.#strayDisk();
        } catch (error) {
          lastError = error;
        }
      }
    };
    const problem = await abandonAfter(survey, {
      act: "Asking systemd",
      timeoutMs: PATIENCE_MS,
      signal,
    }).catch((error) => `cannot read the units: ${describeError(lastError ?? error)}`);
    this.#startable = undefined;
    signal.throwIfAborted();
    if (problem) throw new CommandStartError(problem, { problem: "command", isPermanent: true });
  }

  /** Call this regularly. Returns why the units could not start, and rejects if systemd does not answer. */
  async check(signal: AbortSignal): Promise<Obstacle | undefined> {
    const { run } = this.#options.holdings();
    const isFirst = this.#active === undefined;
    this.#host.disks.forEach(({ health }) => health.noteActivity());
    this.#wrongMounts = this.#host.findWrongMounts().map((one) => ({ kind: "unsafe", ...one }));
    const limit = { act: "Asking systemd", timeoutMs: QUERY_TIMEOUT_MS, signal };
    const reason = await abandonAfter((signal) => this.#survey(signal), limit);
    // A disk that hangs must not hide the other results.
    await abandonAfter((signal) => this.#resources.check(signal), limit)
      .catch(() => signal.throwIfAborted());
    await this.#compareUnlistedDisks(signal);
    if (reason) return { reason, advice: "Run `masterd install-units`" };
    const { listed, units } = this.#host;
    this.#active = {
      run,
      names: [...units.keys()].filter((name) => unitCondition(units.get(name)!) === "active"),
    };
    const unit = listed.find((name) => units.get(name)!.LoadState !== "loaded");
    if (unit !== undefined) {
      return units.get(unit)!.LoadState === "masked"
        ? { reason: `${unit} is masked`, advice: `Run \`systemctl unmask ${quoted(unit)}\` there` }
        : {
          reason: `${unit} is missing or invalid`,
          advice: isOcfUnit(unit)
            ? "Run `masterd install-units`"
            : "Install or repair it there, and run `systemctl daemon-reload`",
        };
    }
    const occupied = await abandonAfter((signal) => this.#findOccupiedPath(signal), limit);
    if (occupied) {
      return {
        reason: occupied.reason,
        advice: `Run \`${occupied.command}\` there`,
        isWrongDisk: true,
      };
    }
    const [wrong] = holdsNothing(this.#options.holdings()) ? this.#wrongMounts : [];
    if (wrong) {
      return {
        reason: `${wrong.unit} ${wrong.detail}`,
        advice: "Do that on that host",
        isWrongDisk: true,
      };
    }
    // A daemon that has just started may have to take over.
    if (!isFirst) {
      await abandonAfter((signal) => this.#reviewChanges(signal), {
        ...limit,
        timeoutMs: PATIENCE_MS,
      });
    }
  }

  /** Only the other masters can tell a shared disk from one that each host has for itself. */
  async #compareUnlistedDisks(signal: AbortSignal): Promise<void> {
    const host = this.#host;
    const disks = (): Member[] => host.members.filter(({ unlisted }) => unlisted);
    if (disks().length === 0) return;
    // A disk or a master that hangs changes nothing.
    const limited = <T>(ask: (signal: AbortSignal) => Promise<T>): Promise<T | undefined> =>
      abandonAfter(ask, { act: "Comparing the disks", timeoutMs: QUERY_TIMEOUT_MS, signal })
        .catch(() => void signal.throwIfAborted());
    const isReviewed = this.#comparedReview !== this.#review;
    this.#comparedReview = this.#review;
    for (const member of disks().filter(({ unlisted }) => isReviewed || !unlisted!.uuid)) {
      const uuid = await limited((signal) => readUuid(member.disk!, host, signal));
      if (uuid && uuid !== member.unlisted!.uuid) host.noteUnlisted(member, { uuid });
    }
    const others = await limited(async (signal) =>
      await this.#options.diskHolders?.unlistedOfOthers(signal)
    );
    for (const member of disks()) {
      host.noteUnlisted(member, {
        ...member.unlisted,
        isShared: isSharedDisk(member, others ?? []),
      });
    }
  }

  /** One unit is enough, because the remedy is the same for all. A missing drop-in file has its own remedy. */
  #reserveProblems(): UnitProblem[] {
    const { wholeReserveText } = this.#options;
    if (wholeReserveText === undefined) return [];
    const members = this.#host.needingCleanup;
    const lasting = members.find((member) => whyNeedsCleanup({ ...member, isUnprotected: false }));
    const member = lasting ?? members[0];
    if (member === undefined) return [];
    const detail = `${whyNeedsCleanup(member)}, ${wholeReserveText}` +
      (lasting ? "" : ", or only run masterd install-units");
    return [{ kind: "needs-cleanup", unit: shownName(member.name), detail }];
  }

  #diskProblems(): UnitProblem[] {
    const { disks, system } = this.#host;
    const stalls = disks.flatMap(({ unit, health }) => health.findStalls(unit));
    if (!holdsNothing(this.#options.holdings())) return [...stalls, ...this.#wrongMounts];
    const missing = disks
      .filter(({ unit, source }) =>
        this.#needingDevice.includes(unit) && system.isDeviceMissing(source)
      )
      .map(({ unit, source }): UnitProblem => ({
        kind: "missing",
        unit,
        detail: `needs ${source}, which does not exist`,
      }));
    const strays = this.#host.strayDisks.filter(({ unit }) => this.#host.member(unit).unlisted)
      .map(({ unit }): UnitProblem => ({ kind: "stray", unit, detail: "is a shared disk" }));
    return [...stalls, ...missing, ...strays];
  }

  async #findOccupiedPath(signal: AbortSignal): ReturnType<typeof findOccupiedPath> {
    const isIdle = (): boolean => holdsNothing(this.#options.holdings());
    const found = isIdle() ? await findOccupiedPath(this.#host, signal) : undefined;
    return isIdle() ? found : undefined;
  }

  /** A mount from before this term has cached what another leader has changed since, and would write that back. */
  #strayDisk(): string | undefined {
    const [disk] = holdsNothing(this.#options.holdings()) ? this.#host.strayDisks : [];
    return disk &&
      `the disk of ${disk.unit} was mounted without masterd; run umount --all-targets ${disk.device} on that host`;
  }

  /**
   * Whether a start can rely on the last survey. The start of plain daemons does not depend on their state, and touches
   * nothing that another host could have, so the regular check of a standby is enough for them.
   */
  get #isPrepared(): boolean {
    const { at = -Infinity, loadMark, run } = this.#startable ?? {};
    const [host, holdings] = [this.#host, this.#options.holdings()];
    return holdsNothing(holdings) && run === holdings.run && loadMark === host.system.loadMark() &&
      monotonicNow() - at < (host.endWithKill ? CHECKED_MS : CURRENT_MS);
  }

  /** systemd reads the files of an idle unit anew, so the removal of one needs no reload. */
  async #hasDropIns(): Promise<boolean> {
    const units = await this.#host.system.protectedUnits();
    return this.#host.listed.every((name) => units.includes(name));
  }

  /** Returns why this master must not start the units. */
  async #survey(signal: AbortSignal): Promise<string | undefined> {
    const host = this.#host;
    if (host.system.ownUnit() === undefined || !host.system.canKill()) {
      return "it needs a daemon unit of the system, root and cgroup v2 to run program units";
    }
    const { run } = this.#options.holdings();
    const at = monotonicNow();
    const beginning = { at, confirmedAt: at, loadMark: host.system.loadMark(), run };
    this.#startable = undefined;
    const suspects = await host.system.protectedUnits();
    await host.survey({ suspects, signal });
    host.record();
    const unprotected = host.listed.find((name) => !suspects.includes(name));
    this.#startable = unprotected ? undefined : beginning;
    return unprotected && `${unprotected} lacks the drop-in file of masterd`;
  }

  async #reviewChanges(signal: AbortSignal): Promise<void> {
    const [version, at] = [await this.#version(), monotonicNow()];
    if (version === this.#review?.version && at - this.#review.at < REVIEW_INTERVAL_MS) return;
    const { listed, system } = this.#host;
    const { confDir, drbd, hasBeforeStart } = this.#options;
    const lacksWatchdogChoice = this.#options.lacksWatchdogChoice?.();
    const facts = await readUnitFacts(listed, { confDir, run: system.run, signal });
    const problems = unitRefusals(facts, { ...this.#options, units: listed, lacksWatchdogChoice })
      .map(({ unit, detail }): UnitProblem => ({ kind: "unsafe", unit, detail }));
    for (const member of membersWithDropIn(facts)) {
      const { name, anchor } = member;
      const unit = shownName(name);
      const { Owner, IsOwn, DropIn } = facts.units.get(name)!;
      const wanted = withoutComments(
        protectionText(member, { confDir, master: system.ownUnit()! }),
      );
      if (!Owner || isStandIn(name) && !isProtected(facts.units.get(name)!)) {
        problems.push({
          kind: "unprotected",
          unit,
          detail: `belongs to ${anchor}, but can start on a standby`,
        });
      } else if (IsOwn && `${DropIn}\n` !== wanted) {
        problems.push({ kind: "outdated", unit, detail: "has an outdated drop-in file" });
      }
    }
    this.#needingDevice = drbd || hasBeforeStart ? [] : mountsWithoutProvider(listed, facts);
    // systemd forgets an idle unit, and reads its file anew without a reload. A disk that it has mounted stays.
    const idle = facts.pulledMounts.some(({ disk }) => disk)
      ? facts.members.map(({ name }) => name)
      : [];
    const suspects = [...await system.protectedUnits(), ...idle];
    await this.#host.survey({ suspects, isThorough: true, signal });
    this.#host.record();
    this.#review = { version, at, problems };
  }

  /** A text that changes with the definition of the members. */
  async #version(): Promise<string> {
    const { units, vital } = this.#host;
    const members = membersWithDropIn(this.#host).map(({ name }) => units.get(name)!);
    const parts = [
      this.#options.lacksWatchdogChoice?.(),
      ...vital.keys(),
      ...members.map(({ Id, NeedDaemonReload }) => `${Id} ${NeedDaemonReload}`),
    ];
    for (
      const path of [
        ...PLACES,
        ...members.flatMap((unit) => namedUnits(unit.FragmentPath, unit.DropInPaths)),
      ]
    ) {
      parts.push(fileVersion(await Deno.stat(path).catch(() => undefined)));
    }
    return parts.join();
  }
}
