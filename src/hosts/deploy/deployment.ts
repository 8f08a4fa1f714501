import { inParallel } from "../../base/async/in_parallel.ts";
import { OperationError } from "../errors.ts";
import type { Host } from "../host.ts";
import { HostCalls } from "../host_calls.ts";
import type { Operation } from "../installation.ts";
import { printableLine } from "../ssh.ts";
import { quoted } from "../../base/text/shell_word.ts";
import { requireServerSupport } from "../units/server_support.ts";
import { type Manifest, type Part, totalSize } from "./manifest.ts";
import { checkLayout, describePlan, type Plan, planVersion } from "./plan.ts";
import { ShellSession, StepError } from "./shell_session.ts";
import { checkLock, lockInstallation, stageVersion, verifyVersion } from "./staging.ts";
import { type Layout, readInventory, readLayout, readProcesses } from "./survey.ts";
import { installedName, partsOf, switchCommands, unusedVersions, versionOf } from "./versions.ts";
import { sendManual } from "./manual.ts";
import { readPathCopy, updatePathCopy } from "./path_copy.ts";

/** The switch of a host to another version. */
export interface Change {
  readonly version: string;
  readonly parts: readonly Part[];
  /** Not set if the host already has the version. */
  readonly plan?: Plan;
}

type Progress =
  | { readonly kind: "up to date" | "shared" }
  | { readonly kind: "ready" | "would switch" | "switching" | "switched"; readonly change: Change };

/** A host that has completed the first phase. */
export interface Target {
  readonly host: Host;
  readonly session: ShellSession;
  /** Before the switch. */
  readonly layout: Layout;
  progress: Progress;
}

type Preparation = Pick<Target, "layout" | "progress">;

/**
 * Changes the version of hosts in two phases: all prepare, then all switch. Each host keeps its connection and its lock
 * until this object is disposed. A host whose connection ends before the switch removes what it has received.
 */
export class Deployment implements AsyncDisposable {
  readonly hosts: readonly Host[];
  readonly #operation: Operation;
  readonly #calls: HostCalls;
  readonly #sessions: ShellSession[] = [];
  readonly #targets = new Map<Host, Target>();
  readonly #staging = `versions/${crypto.randomUUID()}.new`;
  /** The new version before the switch, relative to the installation. */
  readonly stagedDir = `${this.#staging}/version`;

  constructor(hosts: readonly Host[], operation: Operation, calls = new HostCalls(operation)) {
    this.hosts = hosts;
    this.#operation = operation;
    this.#calls = calls;
  }

  /** That of the first failed host, or 0. */
  get exitCode(): number {
    return this.#calls.exitCode;
  }

  get targets(): Target[] {
    return this.hosts.flatMap((host) => this.#targets.get(host) ?? []);
  }

  hasFailed(host: Host): boolean {
    return this.#calls.failureOf(host) !== undefined;
  }

  /** The first phase: transfers and verifies the files. */
  async stage(manifest: Manifest): Promise<void> {
    await this.#prepare(async (session) => {
      const found = await compare(session, manifest);
      if (found.progress.kind !== "ready") return found;
      if (!await lockInstallation(session, this.#staging)) {
        return { ...found, progress: { kind: "shared" } };
      }
      // Again, because another deployment may have held the lock.
      const { layout, progress } = await compare(session, manifest);
      if (progress.kind === "ready") {
        const plan = progress.change.plan!;
        checkLayout(layout, { parts: manifest.parts, send: plan.send });
        await stageVersion(session, { manifest, plan, directory: this.stagedDir });
      }
      return { layout, progress };
    });
  }

  /** The first phase of a dry run: all checks of `stage()` that write nothing. */
  async preview(manifest: Manifest): Promise<void> {
    const seen = new Set<string>();
    await this.#prepare(async (session) => {
      const { layout, progress } = await compare(session, manifest);
      if (progress.kind !== "ready") return { layout, progress };
      if (seen.has(layout.identity)) return { layout, progress: { kind: "shared" } };
      seen.add(layout.identity);
      await checkLock(session, layout);
      checkLayout(layout, { parts: manifest.parts, send: progress.change.plan!.send });
      return { layout, progress };
    });
  }

  /** The first phase of a rollback: verifies the previous version of each host for which `isNeeded`. */
  async stagePrevious(
    isNeeded: (host: Host, layout: Layout) => boolean = () => true,
  ): Promise<void> {
    await this.#prepare(async (session, host) => {
      const isShared = !await lockInstallation(session, this.#staging);
      const layout = await readLayout(session);
      if (isShared) return { layout, progress: { kind: "shared" } };
      if (!isNeeded(host, layout)) return { layout, progress: { kind: "up to date" } };
      const change = changeToPrevious(layout);
      checkLayout(layout, change);
      await verifyVersion(session, change.version);
      return { layout, progress: { kind: "ready", change } };
    });
  }

  /** The second phase. Unless `isPartial`, no host switches if one has failed. */
  async switch(
    { isPartial = false, isDryRun = false }: { isPartial?: boolean; isDryRun?: boolean } = {},
  ): Promise<void> {
    await this.forEach(({ host, session, progress }) => {
      // A connection may have been lost while other hosts were receiving files.
      if (progress.kind !== "ready" || isDryRun) return session.run(":");
      const { plan, version } = progress.change;
      const directory = plan ? this.stagedDir : `versions/${version}`;
      return session.run(requireServerSupport(directory, { ...this.#operation, host }));
    });
    if (this.exitCode !== 0 && !isPartial) return;
    await this.forEach(async (target, print) => {
      if (target.progress.kind !== "ready") return;
      const { change } = target.progress;
      target.progress = { kind: isDryRun ? "would switch" : "switching", change };
      if (isDryRun) return describePlan(change.plan!).map(printableLine).forEach(print);
      await target.session.run([
        "trap '' HUP INT TERM",
        ...(change.plan ? [`mv -T ${this.stagedDir} versions/${quoted(change.version)}`] : []),
        ...switchCommands(target.layout, change),
      ].join("\n"));
      target.progress = { kind: "switched", change };
    });
  }

  /** Updates a copy such as /usr/local/bin/masterd on the hosts that have the version. A failure is only a warning. */
  async updatePathCopies(): Promise<void> {
    const { installation, ssh, output } = this.#operation;
    const path = await readPathCopy(installation.homeDir);
    if (path === undefined) return;
    const current = this.targets.filter(({ host, progress }) =>
      !this.hasFailed(host) && progress.kind !== "ready"
    );
    await inParallel(current, ssh.parallel, async ({ host, session }) => {
      const line = await updatePathCopy(session, path).catch((error) => {
        if (!(error instanceof StepError)) throw error;
        return `[WARN] Cannot update ${path}: ${error.message}`;
      });
      if (line !== "") output.printError(`${host.name}: ${printableLine(line)}`);
    });
  }

  /** Deletes unused versions on the hosts that have switched, and sends them the manual of `source`. A failure is only a warning. */
  async finish(source?: Pick<Manifest, "sourceDir">): Promise<void> {
    const { ssh, output } = this.#operation;
    const switched = this.targets.filter(({ progress }) => progress.kind === "switched");
    await inParallel(switched, ssh.parallel, async ({ host, session }) => {
      let act = "delete old versions";
      try {
        const unused = unusedVersions(await readLayout(session), await readProcesses(session));
        await session.run(unused.map((version) => `rm -rf versions/${quoted(version)}`).join("\n"));
        act = "update the manual";
        if (source) await sendManual(session, source.sourceDir);
      } catch (error) {
        if (!(error instanceof StepError)) throw error;
        output.printError(`${host.name}: [WARN] Cannot ${act}: ${error.message}`);
      }
    });
  }

  /** Runs a step on all hosts that have not failed. A host fails if its step throws. */
  async forEach(
    step: (target: Target, print: (line: string) => void) => Promise<unknown>,
  ): Promise<void> {
    const hosts = this.targets.map(({ host }) => host).filter((host) => !this.hasFailed(host));
    await this.#call(hosts, (host, print) => step(this.#targets.get(host)!, print));
  }

  printSummary(): void {
    // Earlier calls have put hosts into the summary that this deployment has not begun with.
    if (this.#targets.size === 0 && this.exitCode === 0) return;
    this.#calls.printSummary((host, failure) => {
      const target = this.#targets.get(host);
      if (failure === undefined) {
        return target ? describeTarget(target, this.exitCode !== 0) : "not begun";
      }
      const isUnknown = target?.progress.kind === "switching";
      return isUnknown ? `not known whether it has switched: ${failure.reason}` : failure.reason;
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#sessions.map((session) => session[Symbol.asyncDispose]()));
  }

  async #prepare(
    prepare: (session: ShellSession, host: Host) => Promise<Preparation>,
  ): Promise<void> {
    const { installation: { homeDir }, ssh, signal } = this.#operation;
    await this.#call(this.hosts, async (host) => {
      const session = await ShellSession.open(host, { homeDir, ssh, signal });
      this.#sessions.push(session);
      this.#targets.set(host, { host, session, ...await prepare(session, host) });
    });
  }

  async #call(
    hosts: readonly Host[],
    step: (host: Host, print: (line: string) => void) => Promise<unknown>,
  ): Promise<void> {
    await this.#calls.forEach(hosts, async (host, output) => {
      try {
        await step(host, (line) => output.print(line));
      } catch (error) {
        if (error instanceof StepError) {
          for (const line of error.errors) output.printError(line);
          return error.failure;
        }
        if (!(error instanceof OperationError)) throw error;
        const reason = printableLine(error.message);
        output.printError(`[ERROR] ${reason}`);
        return { exitCode: error.exitCode, reason };
      }
    });
  }
}

async function compare(session: ShellSession, manifest: Manifest): Promise<Preparation> {
  const architecture = manifest.architecture && (await session.run("uname -m")).trim();
  if (architecture !== manifest.architecture) {
    throw new OperationError(
      `This masterd runs on ${manifest.architecture}, but the host has the architecture ${architecture}. ` +
        "Hosts of different architectures need the packages.",
    );
  }
  const layout = await readLayout(session);
  const plan = planVersion(manifest, { layout, inventory: await readInventory(session, manifest) });
  if (plan === undefined) return { layout, progress: { kind: "up to date" } };
  return {
    layout,
    progress: { kind: "ready", change: { version: plan.version, parts: manifest.parts, plan } },
  };
}

function changeToPrevious(layout: Layout): Change {
  const version = versionOf(layout, "previous");
  if (version === undefined) throw new OperationError("There is no previous version.");
  if (version === versionOf(layout, "current")) {
    throw new OperationError("The previous version is the current one.");
  }
  const parts = partsOf(layout, version);
  if (parts.includes("masterd")) return { version, parts };
  throw new OperationError(`There is no binary in ${layout.home}/versions/${version}.`);
}

function describeTarget({ layout, progress }: Target, haveOthersFailed: boolean): string {
  const installed = printableLine(installedName(layout));
  switch (progress.kind) {
    case "up to date":
      return `up to date (${installed})`;
    case "shared":
      return "the installation of another host in this list";
    case "ready":
      return `not switched${haveOthersFailed ? ", because others failed" : ""} (${installed})`;
    default: {
      const { version, plan } = progress.change;
      const sent = plan ? ` (files sent: ${plan.send.length}, bytes: ${totalSize(plan.send)})` : "";
      return `${progress.kind} from ${installed} to ${printableLine(version)}${sent}`;
    }
  }
}
