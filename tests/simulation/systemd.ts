/** A stand-in for systemd and the kernel of one host, in virtual time. It obeys the real drop-in files and gates. */
import { existsSync } from "node:fs";
import { basename } from "node:path";
import { abortable } from "../../src/base/async/abortable.ts";
import { delay } from "../../src/base/async/delay.ts";
import { PRINT_UNIT_FILES } from "../../src/supervisor/units/dependencies.ts";
import type { DiskReleaseOptions } from "../../src/supervisor/units/disk_release.ts";
import { dropInPath, protectionText, RUN_DIRECTORY } from "../../src/supervisor/units/drop_in.ts";
import type { Member } from "../../src/supervisor/units/members.ts";
import type { UnitProcess, UnitSystem } from "../../src/supervisor/units/system.ts";
import {
  namedUnits,
  parseTimeSpan,
  parseUnitProperties,
} from "../../src/supervisor/units/systemctl.ts";
import { isMount, mountPointOf, typeOf } from "../../src/supervisor/units/unit_name.ts";
import { commandEnd, twinOf } from "../support/unit_texts.ts";
import { Actor, type Task, type World } from "./world.ts";

/** The properties of a unit file, and how its programs behave. */
export interface Definition {
  [property: Capitalize<string>]: string | undefined;
  startMs?: number;
  stopMs?: number;
  /** It asks systemd for more time whenever it needs to. */
  extendsTime?: boolean;
  failsToStart?: boolean;
  /** What its start does after SIGTERM. By default, it dies. */
  afterSigterm?: "succeeds" | "fails" | "continues";
  failsToStop?: boolean;
  survivesKill?: boolean;
  /** Whether processes remain after its start. By default, they do unless it is a oneshot service. */
  leavesProcesses?: boolean;
  /** Where its main process has escaped to. */
  cgroup?: string;
  dropIn?: string;
}

export const RESOURCE = {
  Type: "oneshot",
  RemainAfterExit: "yes",
  ExecStop: "{ path=/bin/undo ; }",
};
export const DISK = "/dev/sdb";
/** A database on a volume group, and its application. */
export const SHOP = {
  "vg.service": RESOURCE,
  "srv.mount": { What: DISK, Options: "noauto" },
  "db.service": {},
  "app.service": {},
};
export const STOP_POST_MS = 5000;
const REVERSE = {
  RequiredBy: "Requires",
  BoundBy: "BindsTo",
  ConsistsOf: "PartOf",
  TriggeredBy: "Triggers",
};

export class FileSystem {
  /** `shell` prevents the unmount until it is killed. `namespace` allows it, but keeps the file system. */
  user: "shell" | "namespace" | undefined;
  /** For how long an unmount writes after its path is gone. */
  flushMs = 0;
  flushedAt = 0;
  /** Until the kernel has let go of it. */
  isShutDown = false;
  isMissing = false;
  readonly activity = { inFlight: 0, completed: 0, written: 0 };
  readonly paths = new Set<string>();
}

class Unit {
  readonly state = {
    ActiveState: "inactive",
    SubState: "",
    Result: "success",
    MainPID: 0,
    ControlPID: 0,
    InvocationID: 0,
    InactiveExitTimestampMonotonic: 0,
    ActiveEnterTimestampMonotonic: 0,
  };
  hasProcesses = false;
  /** The process of its start, or the one that the start has left. */
  startedPid = 0;
  job: "start" | "stop" | "restart" | undefined;
  #clients: (() => void)[] = [];
  #next: Task | undefined;
  #finishStart = (): void => {};

  constructor(readonly name: string, readonly file: Definition, readonly host: Systemd) {}

  /** A new job replaces the old one. */
  request(job: Unit["job"] & string): Promise<void> {
    if (job !== this.job) this.#endJob();
    this.job = job;
    const done = new Promise<void>((resolve) => this.#clients.push(resolve));
    this.#proceed();
    return done;
  }

  /** The kernel ends its processes, and systemd notices that when it can. */
  die(): void {
    this.hasProcesses = false;
    this.startedPid = 0;
    const { ActiveState, SubState } = this.state;
    if (
      ActiveState === "active" && this.file.RemainAfterExit || /inactive|failed/.test(ActiveState)
    ) return;
    this.#after(1, () => {
      if (!this.file.ExecStopPost || SubState === "stop-post" || !this.#canSpawn) {
        return this.#end("signal");
      }
      Object.assign(this.state, { ActiveState: "deactivating", SubState: "stop-post", MainPID: 0 });
      this.state.ControlPID = ++this.host.lastPid;
      this.hasProcesses = true;
      this.#after(STOP_POST_MS, () => this.#end("signal", "tidied"));
    });
  }

  /** SIGTERM for its start. During a stop job, systemd skips ExecStop= even if the start succeeds. */
  interruptStart(): void {
    const { afterSigterm } = this.file;
    if (this.state.ActiveState !== "activating") return;
    if (afterSigterm === undefined) return this.#end("signal");
    if (afterSigterm === "fails") return this.#end("exit-code");
    if (this.job !== "start") return this.#end("success");
    if (afterSigterm === "succeeds") this.#after(1, this.#finishStart);
  }

  /** The values of a setting in its drop-in file. */
  settings(name: string): string[] {
    return parseUnitProperties(this.file.dropIn ?? "")[0]![name]?.split("\n") ?? [];
  }

  get #canSpawn(): boolean {
    return this.settings("EnvironmentFile").every((path) => path[0] === "-" || this.#holds(path));
  }

  #holds(condition: string): boolean {
    const path = this.host.runDirectory + condition.split(RUN_DIRECTORY)[1];
    return existsSync(path) !== condition.startsWith("!");
  }

  #proceed(): void {
    const { job, state: { ActiveState: state } } = this;
    if (job === undefined || state === "deactivating") return;
    if (state === "activating") return job === "start" ? undefined : this.interruptStart();
    if (state === "active") return job === "start" ? this.#endJob() : this.#stop();
    const mayStart = job !== "stop" &&
      this.settings("ConditionPathExists").every((one) => this.#holds(one));
    return mayStart ? this.#start() : this.#endJob();
  }

  #start(): void {
    const { name, file, state, host } = this;
    const {
      startMs = 20,
      leavesProcesses = typeOf(name) === "service" && file.Type !== "oneshot",
    } = file;
    this.job = "start";
    Object.assign(state, {
      ActiveState: "activating",
      Result: "success",
      InactiveExitTimestampMonotonic: host.world.now,
    });
    this.startedPid = state.InvocationID = ++host.lastPid;
    host.record("start", name);
    this.#finishStart = () => {
      if (file.failsToStart) return this.#end("exit-code");
      if (isMount(name) && !host.findDisk(file.What)) host.fileSystem(file.What).isShutDown = false;
      if (isMount(name)) host.fileSystem(file.What).paths.add(mountPointOf(name));
      this.hasProcesses = leavesProcesses;
      if (!leavesProcesses) this.startedPid = 0;
      Object.assign(state, {
        ActiveState: "active",
        ActiveEnterTimestampMonotonic: host.world.now,
      });
      state.MainPID = leavesProcesses && !file.RemainAfterExit ? state.InvocationID : 0;
      this.#endJob();
    };
    this.#work(startMs, file.TimeoutStartUSec, this.#finishStart);
  }

  #stop(): void {
    const { name, file, host } = this;
    if (file.ExecStop && !this.#canSpawn) return this.#end("resources");
    if (isMount(name) && !host.unmount(file.What!, mountPointOf(name))) return this.#endJob();
    if (this.state.MainPID > 0 && !this.hasProcesses) return;
    Object.assign(this.state, { ActiveState: "deactivating", SubState: "stop" });
    this.state.ControlPID = ++host.lastPid;
    const ms = isMount(name) ? host.fileSystem(file.What).flushMs : file.stopMs ?? 20;
    this.#work(
      ms,
      file.TimeoutStopUSec,
      () => file.failsToStop ? this.#end("exit-code") : this.#end("success", "stopped"),
    );
  }

  #work(ms: number, timeout: string | undefined, then: () => void): void {
    const limitMs = this.file.extendsTime ? Infinity : parseTimeSpan(timeout);
    // The process of an unmount also exits while systemd is silent.
    this.hasProcesses = typeOf(this.name) === "service" ||
      isMount(this.name) && this.job === "start";
    this.#after(Math.min(ms, limitMs), ms > limitMs ? () => this.#end("timeout", "timeout") : then);
  }

  /** systemd notices an unmount by another program. */
  vanish(): void {
    if (this.state.ActiveState === "active") this.#after(1, () => this.#end("success"));
  }

  #end(Result: string, event?: string): void {
    this.#after(Infinity, () => {});
    if (event) this.host.record(event, this.name);
    this.hasProcesses &&= Boolean(this.file.survivesKill);
    if (this.job === "start" && this.state.ActiveState === "activating") this.#endJob();
    Object.assign(this.state, {
      ActiveState: Result === "success" ? "inactive" : "failed",
      SubState: "",
      Result,
      MainPID: 0,
      ControlPID: 0,
    });
    this.#proceed();
  }

  #endJob(): void {
    this.job = undefined;
    this.#clients.splice(0).forEach((answer) => answer());
  }

  #after(ms: number, act: () => void): void {
    if (this.#next) this.host.world.cancel(this.#next);
    this.#next = this.host.actor.after(ms, act);
  }
}

export class Systemd implements UnitSystem {
  readonly runDirectory = Deno.makeTempDirSync({ prefix: "masterd_test_" });
  /** Freeze it for a systemd that neither answers nor acts. */
  readonly actor: Actor;
  /** Such as `start db`, `stopped db` after an orderly stop, and `killed db`. */
  readonly events: string[] = [];
  onEvent: (event: string) => void = () => {};
  lastPid = 100;
  #loads = 0;
  readonly #units = new Map<string, Unit>();
  readonly #fileSystems = new Map<string, FileSystem>();
  readonly #clients = new Set<(error: Error) => void>();

  constructor(readonly world: World, definitions: Record<string, Definition>, name = "systemd") {
    this.actor = new Actor(world, name);
    world.defer(() => Deno.removeSync(this.runDirectory, { recursive: true }));
    for (const [name, file] of Object.entries(definitions)) this.install(name, file);
  }

  /** The units that are active, or have processes. */
  get active(): string {
    return [...this.#units.values()].filter(({ state, hasProcesses }) =>
      hasProcesses || state.ActiveState === "active"
    )
      .map(({ name }) => name.replace(".service", "")).join(" ");
  }

  install(name: string, file: Definition): void {
    const usual = {
      ExecStart: "{ path=/bin/serve ; }",
      TimeoutStartUSec: "1min 30s",
      TimeoutStopUSec: "1min 30s",
    };
    this.#loads++;
    this.#units.set(name, new Unit(name, { ...usual, ...file }, this));
  }

  protect(member: Member): void {
    this.unit(member.name).file.dropIn ??= protectionText(member, {
      confDir: "/conf",
      master: this.ownUnit(),
    });
  }

  unit(name: string): Unit {
    return this.#units.get(name) ?? this.#units.get(`${name}.service`) ??
      new Unit(name, { LoadState: "not-found" }, this);
  }

  fileSystem(source = DISK): FileSystem {
    if (!this.#fileSystems.has(source)) this.#fileSystems.set(source, new FileSystem());
    return this.#fileSystems.get(source)!;
  }

  /** Returns false if it is busy. */
  unmount(source: string, path: string): boolean {
    const files = this.fileSystem(source);
    if (files.user === "shell") return false;
    if (files.paths.delete(path)) {
      files.flushedAt = this.world.now + files.flushMs;
      this.#mountAt(path)?.vanish();
    }
    return true;
  }

  record(what: string, name: string): void {
    const event = `${what} ${name.replace(".service", "")}`;
    this.actor.log(event);
    this.events.push(event);
    this.onEvent(event);
  }

  /** Its jobs continue, but their clients fail. */
  reexecute(): void {
    this.#clients.forEach((fail) => fail(new Error("Connection reset by peer")));
  }

  readonly run: UnitSystem["run"] = async (argv, signal) => {
    signal.throwIfAborted();
    const [caller, { promise, resolve, reject }] = [
      this.world.current,
      Promise.withResolvers<string>(),
    ];
    const fail = (error: Error): void => void caller.after(1, () => reject(error));
    const request = this.actor.after(
      5,
      () => this.#answer(argv).then((text) => caller.after(1, () => resolve(text)), fail),
    );
    this.#clients.add(fail);
    return await abortable(promise, signal).finally(() => {
      this.world.cancel(request);
      this.#clients.delete(fail);
    });
  };

  canKill(): boolean {
    return true;
  }

  ownUnit(): string {
    return "masterd-jobmanager@8081.service";
  }

  loadMark(): string {
    return `${this.#loads}`;
  }

  hasProcesses(name: string): boolean {
    return this.#matching(name).some((unit) => unit.hasProcesses);
  }

  kill(name: string): void {
    for (
      const unit of this.#matching(name).filter((unit) =>
        unit.hasProcesses && !unit.file.survivesKill
      )
    ) {
      this.record("killed", unit.name);
      unit.die();
    }
  }

  /** Each one looks like a command of systemd, as a daemon can. */
  processesOf(name: string): UnitProcess[] {
    const { hasProcesses, startedPid, state } = this.unit(name);
    return [startedPid, state.ControlPID].filter((pid) => hasProcesses && pid > 0)
      .map((pid) => ({ pid, parent: 1, session: pid }));
  }

  signal(pid: number, signal: Deno.Signal): boolean {
    const unit = this.#units.values().find(({ name }) =>
      this.processesOf(name).some((one) => one.pid === pid)
    );
    if (signal !== "SIGKILL" || !unit || unit.file.survivesKill) return true;
    if ([0, pid].includes(unit.state.ControlPID)) this.kill(unit.name);
    else {
      this.record("killed leftover of", unit.name);
      unit.startedPid = 0;
    }
    return true;
  }

  isAlive(pid: number): boolean {
    return this.cgroupOf(pid) !== undefined;
  }

  cgroupOf(pid: number): string | undefined {
    const unit = this.#units.values().find(({ state, hasProcesses }) =>
      hasProcesses && state.MainPID === pid
    );
    return unit && (unit.file.cgroup ?? `/system.slice/${unit.name}`);
  }

  isMounted(path: string): boolean {
    return this.#fileSystems.values().some(({ paths }) => paths.has(path));
  }

  findDisk(device = DISK): ReturnType<UnitSystem["findDisk"]> {
    const { paths, user, flushedAt } = this.fileSystem(device);
    return paths.size > 0 || user || this.world.now < flushedAt
      ? { device, paths: [...paths] }
      : undefined;
  }

  mountAt(path: string): ReturnType<UnitSystem["mountAt"]> {
    const [source] = [...this.#fileSystems].findLast(([, { paths }]) => paths.has(path)) ?? [];
    return source === undefined ? undefined : { type: "ext4", source };
  }

  /** No link moves here. tests/systemd/disk_states.ts tests the real one, and those that follow. */
  rememberDisk(): void {}

  findCopy(): undefined {}

  findWrongMount(disk: string, path: string): ReturnType<UnitSystem["findWrongMount"]> {
    const source = this.mountAt(path)?.source ?? disk;
    return source === disk
      ? undefined
      : { source, isCovering: this.fileSystem(disk).paths.has(path) };
  }

  isDeviceMissing(source: string): boolean {
    return this.fileSystem(source).isMissing;
  }

  inspectDisk(source: string): ReturnType<UnitSystem["inspectDisk"]> {
    const usual = { parentId: 0, number: "8:16", type: "ext4", isReadOnly: false };
    const mounts = this.findDisk(source)?.paths.map((path, id) => ({
      ...usual,
      id,
      path,
      source,
      fileSystemOptions: ["rw"],
    }));
    const devices = [{ device: source, ...this.fileSystem(source).activity }];
    return mounts && { mounts, visible: mounts[0], devices };
  }

  isShutDown({ source }: { source: string }): Promise<boolean> {
    return Promise.resolve(this.fileSystem(source).isShutDown);
  }

  /** tests/systemd/disks.ts tests the real one. */
  async releaseDisk(
    source: string,
    { path, isLast, isForced, signal }: DiskReleaseOptions,
  ): Promise<string | undefined> {
    const files = this.fileSystem(source);
    await delay(5, { signal });
    if (isForced && files.user === "shell") {
      files.user = undefined;
      this.record("killed", "shell");
    }
    if (!this.unmount(source, path)) return `${path} is used by a shell`;
    await delay(files.flushedAt - this.world.now, { signal });
    return isLast && this.findDisk(source) ? `the disk of ${path} is still in use` : undefined;
  }

  protectedUnits(): Promise<string[]> {
    return Promise.resolve([...this.#units.keys()].filter((name) => this.unit(name).file.dropIn));
  }

  #mountAt(path: string): Unit | undefined {
    return this.#units.values().find(({ name }) => isMount(name) && mountPointOf(name) === path);
  }

  #matching(pattern: string): Unit[] {
    if (!/@\*?\./.test(pattern)) return [this.#mountAt(pattern) ?? this.unit(pattern)];
    return [...this.#units.values()].filter(({ name }) =>
      name.startsWith(pattern.replace(/@.*/, "@"))
    );
  }

  async #answer(argv: readonly string[]): Promise<string> {
    const [program, verb, option = ""] = argv;
    if (program === "journalctl") return "";
    if (option === PRINT_UNIT_FILES) {
      return this.#show(this.unit(basename(argv[3]!)), ["What", "Options"], false);
    }
    if (program === "sh") return this.findDisk(argv.at(-1))?.paths.join("\n") ?? "";
    if (program === "bash") return this.#facts();
    const units = argv.slice(argv.indexOf("--") + 1).flatMap((name) => this.#matching(name));
    if (verb === "show") {
      const names = option.split(/[=,]/).slice(1);
      return units.map((unit) => this.#show(unit, names, argv.includes("--value"))).join("\n");
    }
    if (verb === "kill") {
      units.forEach((unit) => unit.interruptStart());
      return "";
    }
    if (verb !== "start" && !(verb === "stop" && option === "--job-mode=ignore-dependencies")) {
      this.world.violate(`systemd does not expect ${argv.join(" ")}`);
    }
    const { lastPid } = this;
    const jobs = units.map((unit) => verb === "start" ? this.#start(unit) : unit.request("stop"));
    if (argv.includes("--no-block")) return "";
    await Promise.all(jobs);
    const failed = units.find(({ state }) =>
      verb === "start"
        ? state.ActiveState === "failed" && state.InvocationID > lastPid
        : state.ActiveState === "active"
    );
    if (failed) throw new Error(`Job for ${failed.name} failed.`);
    return "";
  }

  /** Dependencies start before the condition is tested. */
  async #start(unit: Unit): Promise<void> {
    for (const name of namedUnits(unit.file.Requires, unit.file.Wants)) {
      await this.#start(this.unit(name));
    }
    await unit.request("start");
  }

  #show(unit: Unit, names: readonly string[], isBare: boolean): string {
    const all: Record<string, unknown> = {
      Id: unit.name,
      LoadState: "loaded",
      FragmentPath: unit.file.LoadState ? "" : `/lib/${unit.name}`,
      Job: unit.job && 1,
      DropInPaths: unit.file.dropIn && dropInPath(unit.name),
      EnvironmentFiles: unit.settings("EnvironmentFile")
        .map((path) =>
          `${path.replace(/^-/, "")} (ignore_errors=${path[0] === "-" ? "yes" : "no"})`
        ),
      ...unit.file,
      ...unit.state,
    };
    for (
      const [reverse, forward] of Object.entries(REVERSE).filter(([name]) => names.includes(name))
    ) {
      all[reverse] = [...this.#units.keys()]
        .filter((other) =>
          namedUnits(this.unit(other).file[forward as Capitalize<string>]).includes(unit.name)
        ).join(" ");
    }
    for (const name of names.filter((name) => /^Exec\w+(?<!Ex)$/.test(name) && all[name])) {
      const [command, end] = [`${all[name]}`, commandEnd("code=(null) ; status=0/0")];
      const whole = command.includes("; status=") ? command : command.replace(/ ; \}$/, end);
      Object.assign(all, { [name]: whole, [`${name}Ex`]: twinOf(whole) });
    }
    // systemd also prints the properties of all units after those of their type.
    return [...names.filter((name) => name !== "Id"), "Id"].flatMap((name) =>
      [all[name] ?? []].flat().map((value) => `${isBare ? "" : `${name}=`}${value}\n`)
    ).join("");
  }

  /** The output of facts.sh. */
  #facts(): string {
    const blocks = [...this.#units.values()].filter(({ file }) => file.dropIn).map((
      { name, file },
    ) =>
      `Name=${name}\nOwner=/conf\nIsOwn=yes\nNoAuto=${/noauto/.exec(file.Options ?? "") ?? ""}\n` +
      `PulledIn=${namedUnits(file.Requires, file.Wants).join(" ")}\n` +
      file.dropIn!.replace(/^(?=[^#])/gm, "DropIn=")
    );
    return ["Host=yes\nCanKill=yes\nHasRoot=yes", ...blocks].join("\n\n");
  }
}
