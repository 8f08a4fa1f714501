import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import type { HostProblem } from "../api/status.ts";
import { abandonAfter, abortable, aborted } from "../base/async/abortable.ts";
import { delay, repeat, untilTickMs } from "../base/async/delay.ts";
import { runTogether } from "../base/async/run_together.ts";
import type { DaemonLog } from "../os/log/daemon_log.ts";
import type { LogQueue } from "../base/log/log_queue.ts";
import type { Logger } from "../base/log/logger.ts";
import type { Configuration } from "../config/configuration.ts";
import { localHostTest } from "../config/local_host.ts";
import { loadZooCfg } from "../config/syntax/conf_file.ts";
import { lookupProblem } from "../net/name_lookup.ts";
import { checkDirectory, type DirectoryCheck } from "../os/background_file.ts";
import { monotonicNow } from "../base/clock.ts";
import { DISK_LIMIT_MS } from "../os/file_updates.ts";
import { CONTENTS } from "../zookeeper_daemon/data_directory.ts";
import type { DefectText } from "./policy/defects.ts";

const INTERVAL_MS = 2000;
const SEARCH_INTERVAL_MS = 60_000;
/** Apache ZooKeeper extends its log in steps of this size. */
const LOW_SPACE_MIB = 64;

interface HostWatchOptions {
  settings: () => { configuration: Configuration; masters: readonly { host: string }[] };
  /** Undefined for the default, in the directory of PID files. */
  sessionFile?: string;
  /** The installation, to which paths in zoo.cfg are relative. Without it, that file is not read. */
  homeDir?: string;
  log?: DaemonLog;
  logger: Logger;
}

type Trouble = Pick<HostProblem, "condition" | "detail">;

/** Watches what only this host can see, so that doctor knows it from anywhere: its disks, its log and its name service. */
export class HostWatch {
  readonly #options: HostWatchOptions;
  readonly #directories: DirectoryWatch[] = [];
  #ofZooKeeper: readonly DirectoryWatch[] = [];
  #reported = new Set<string>();

  constructor(options: HostWatchOptions) {
    this.#options = options;
  }

  get problems(): HostProblem[] {
    const { log } = this.#options;
    const ofDirectories = [...this.#directories, ...this.#ofZooKeeper].flatMap(({ problem }) =>
      problem ?? []
    );
    // The scripts send standard error to the log directory, too.
    const isExplained = !log?.hasJournal && log?.path !== undefined &&
      ofDirectories.some(({ resource }) => resource === "log-directory");
    const ofLogs = isExplained ? [] : [
      ...logProblem(log?.file, { resource: "log-file", name: log?.path ?? "" }),
      ...logProblem(log?.standardError, { resource: "standard-error", name: "" }),
    ];
    return [...ofDirectories, ...ofLogs, ...this.#lookupProblems()];
  }

  /** A takeover writes the session file and the token of the command. Nothing else waits for a disk. */
  get defect(): DefectText & { workedAt: number } | undefined {
    const { problem, workedAt = 0 } =
      this.#directories.find(({ problem }) => problem?.resource === "run-directory") ?? {};
    if (problem === undefined) return undefined;
    const { name, detail } = problem;
    return {
      reason: `it cannot write to its run directory ${name}: ${detail}`,
      advice: "Repair that file system; the master notices that by itself",
      workedAt,
    };
  }

  /** Checks regularly, until the signal aborts. */
  async run(signal: AbortSignal): Promise<void> {
    const { settings, sessionFile, homeDir, log } = this.#options;
    const { configuration } = settings();
    const { pidDir, logDir } = configuration.env;
    const watch = (resource: HostProblem["resource"], paths: readonly string[]) =>
      [...new Set(paths)].map((path) => {
        const directory = new DirectoryWatch(resource, path);
        this.#directories.push(directory);
        return (signal: AbortSignal) => directory.run(signal);
      });
    await runTogether([
      ...watch("run-directory", [pidDir, ...sessionFile ? [dirname(sessionFile)] : []]),
      ...watch("log-directory", [
        ...configuration.jobmanager.command ? [logDir] : [],
        ...log?.path ? [dirname(log.path)] : [],
      ]),
      ...watch("temporary-directory", [tmpdir()]),
      (signal) => homeDir ? this.#watchZooKeeper(homeDir, signal) : aborted(signal),
      (signal) => repeat(INTERVAL_MS, () => this.#logChanges(), signal),
    ], signal);
  }

  /** A server may be started or moved to another volume while this master runs, so the search is repeated. */
  async #watchZooKeeper(homeDir: string, signal: AbortSignal): Promise<void> {
    const { configuration } = this.#options.settings();
    const search = await abortable(zooKeeperSearch(configuration, homeDir), signal);
    if (search === undefined) return await aborted(signal);
    const find = (signal: AbortSignal) => abortable(search(), signal);
    while (!signal.aborted) {
      const paths = await find(signal);
      this.#ofZooKeeper = paths.map((path) => new DirectoryWatch("zookeeper-directory", path));
      await runTogether([
        ...this.#ofZooKeeper.map((directory) => (signal: AbortSignal) => directory.run(signal)),
        async (signal) => {
          do await delay(SEARCH_INTERVAL_MS, { signal }); while (
            `${await find(signal)}` === `${paths}`
          );
        },
      ], signal);
    }
  }

  #lookupProblems(): HostProblem[] {
    const { configuration: { zookeeper: { servers } }, masters } = this.#options.settings();
    const problems = new Map<string, HostProblem>();
    for (const { host: name } of [...servers, ...masters]) {
      const { text, isKnown } = lookupProblem(name) ?? {};
      // Other findings report a wrong name. If no server has an address, the name service is the likelier cause.
      const isNeeded = servers.some(({ host }) => host === name) &&
        servers.every(({ host }) => lookupProblem(host)?.isKnown === false);
      if (text === undefined || !isKnown && !isNeeded) continue;
      const condition = isKnown ? "stale" : "failing";
      problems.set(name, { resource: "name-service", name, condition, detail: text });
    }
    return [...problems.values()];
  }

  #logChanges(): void {
    const { logger } = this.#options;
    const key = ({ resource, name, condition }: HostProblem) => `${resource} ${name} ${condition}`;
    const { problems } = this;
    for (const problem of problems) {
      if (!this.#reported.has(key(problem))) logger.warn("problem on this host", { ...problem });
    }
    if (problems.length === 0 && this.#reported.size > 0) {
      logger.info("the problems on this host have ended");
    }
    this.#reported = new Set(problems.map(key));
  }
}

/** Writes to one directory again and again. A check that hangs is not repeated. */
class DirectoryWatch {
  /** The end of the last check that found no trouble. */
  workedAt = -Infinity;
  readonly #resource: HostProblem["resource"];
  readonly #path: string;
  #trouble: Trouble | undefined;
  #wasWritable = false;
  #busySince: number | undefined;

  constructor(resource: HostProblem["resource"], path: string) {
    this.#resource = resource;
    this.#path = path;
  }

  get problem(): HostProblem | undefined {
    const busyMs = monotonicNow() - (this.#busySince ?? Infinity);
    const trouble = busyMs > DISK_LIMIT_MS ? hung(busyMs) : this.#trouble;
    return trouble && { resource: this.#resource, name: this.#path, ...trouble };
  }

  async run(signal: AbortSignal): Promise<void> {
    while (true) {
      this.#busySince = monotonicNow();
      const check = checkNearest(this.#path);
      try {
        this.#trouble = this.#judge(await abortable(check, signal));
        if (this.#trouble === undefined) this.workedAt = monotonicNow();
      } catch (error) {
        // A check must not outlast its master, unless the disk hangs.
        const timeoutMs = Math.max(0, this.#busySince + DISK_LIMIT_MS - monotonicNow());
        await abandonAfter(() => check, { act: "Checking a directory", timeoutMs }).catch(() => {});
        throw error;
      }
      this.#busySince = undefined;
      await delay(untilTickMs(INTERVAL_MS), { signal });
    }
  }

  #judge({ error, freeMiB = Infinity }: DirectoryCheck): Trouble | undefined {
    const code = error?.code ?? "";
    const resource = this.#resource;
    // A sandbox or another user makes these unwritable from the start, and this master does not need them.
    const isOptional = resource === "zookeeper-directory" || resource === "temporary-directory";
    this.#wasWritable ||= error === undefined;
    const isForeign = isOptional && !this.#wasWritable && ["EACCES", "EROFS"].includes(code);
    if (error && !isForeign) {
      const isFull = ["ENOSPC", "EDQUOT"].includes(code);
      const condition = isFull ? "full" : code === "EROFS" ? "read-only" : "failing";
      return { condition, detail: error.message };
    }
    const grows = resource === "zookeeper-directory" || resource === "log-directory";
    if (freeMiB >= LOW_SPACE_MIB || !grows) return undefined;
    // Root can still write then, but a server with another user cannot.
    const isFull = freeMiB === 0 && resource === "zookeeper-directory";
    return { condition: isFull ? "full" : "almost-full", detail: `${freeMiB} MiB are free` };
  }
}

/** A directory that does not exist yet is created when it is needed. */
async function checkNearest(path: string): Promise<DirectoryCheck> {
  const check = await checkDirectory(path);
  return check.error?.code === "ENOENT" && path !== "/" ? await checkNearest(dirname(path)) : check;
}

function logProblem(
  queue: LogQueue | undefined,
  subject: Pick<HostProblem, "resource" | "name">,
): HostProblem[] {
  if (queue === undefined) return [];
  if (queue.blockedMs > DISK_LIMIT_MS) return [{ ...subject, ...hung(queue.blockedMs) }];
  const detail = queue.error?.message.replace(/ \(os error.*/s, "");
  return detail === undefined ? [] : [{ ...subject, condition: "failing", detail }];
}

function hung(ms: number): Trouble {
  return { condition: "hung", detail: `a write has been waiting for ${Math.round(ms / 1000)} s` };
}

/**
 * A search for the data directories of conf/zoo.cfg, if it has a server on this host that this cluster uses. The search
 * opens no file, so a stalled disk cannot block this thread.
 */
async function zooKeeperSearch(
  { confDir, zookeeper }: Configuration,
  homeDir: string,
): Promise<(() => Promise<string[]>) | undefined> {
  // Hosts without a server need no such file, and check-config reports an invalid one.
  const zooCfg = await loadZooCfg(confDir, { homeDir }).catch(() => undefined);
  if (zooCfg === undefined || zookeeper.servers.length === 0) return undefined;
  const isLocal = localHostTest();
  if (![...zooCfg.servers, ...zookeeper.servers].some(({ host }) => isLocal(host))) {
    return undefined;
  }
  const { dataDir, dataLogDir, servers } = zooCfg;
  const ids = servers.length > 0 ? servers.map(({ id }) => id) : [1];
  const parents = [dataDir ?? join(homeDir, "state"), ...dataLogDir ? [dataLogDir] : []];
  const below = ["", ...ids.flatMap((id) => [`${id}`, `zookeeper-${id}`])];
  return async () => {
    const found: string[] = [];
    for (const parent of parents) found.push(...await volumesOfData(parent, below));
    return [...new Set(found)];
  };
}

/**
 * A server keeps its data up to two levels below the configured directory, and each level may be a mount point or a
 * link. Returns the top directory of each file system that has data, or `parent` if no data is visible.
 */
async function volumesOfData(parent: string, below: readonly string[]): Promise<string[]> {
  const deviceOf = (path: string) => Deno.stat(path).then(({ dev }) => dev, () => undefined);
  const ofParent = await deviceOf(parent);
  const volumes = new Map<number, string>();
  for (const directory of below.map((name) => join(parent, name))) {
    const own = await deviceOf(directory);
    if (own === undefined) continue;
    const top = own === ofParent ? parent : directory;
    // The server may have another user, who hides the content of its directory.
    if (directory !== parent) volumes.set(own, top);
    for (const path of CONTENTS.map((name) => join(directory, name))) {
      const device = await deviceOf(path);
      if (device !== undefined) volumes.set(device, device === own ? top : path);
    }
  }
  return volumes.size > 0 ? [...volumes.values()] : [parent];
}
