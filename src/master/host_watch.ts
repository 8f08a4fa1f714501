import { tmpdir } from "node:os";
import { dirname } from "node:path";
import type { HostProblem } from "../api/status.ts";
import { abandonAfter, abortable } from "../base/async/abortable.ts";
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
import type { Obstacle } from "./program_watch.ts";

const INTERVAL_MS = 2000;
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
  #reported = new Set<string>();

  constructor(options: HostWatchOptions) {
    this.#options = options;
  }

  get problems(): HostProblem[] {
    const { log } = this.#options;
    const ofDirectories = this.#directories.flatMap(({ problem }) => problem ?? []);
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
  get obstacle(): Obstacle | undefined {
    const problems = this.#directories.map(({ problem }) => problem);
    const problem = problems.find((problem) => problem?.resource === "run-directory");
    if (problem === undefined) return undefined;
    const { name, detail } = problem;
    return {
      reason: `it cannot write to its run directory ${name}: ${detail}`,
      advice: "Repair that file system; the master notices that by itself",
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
      async (signal) => {
        const paths = homeDir
          ? await abortable(zooKeeperDirectories(configuration, homeDir), signal)
          : [];
        const logChanges = (signal: AbortSignal) =>
          repeat(INTERVAL_MS, () => this.#logChanges(), signal);
        await runTogether([...watch("zookeeper-directory", paths), logChanges], signal);
      },
    ], signal);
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

/** The data directories of conf/zoo.cfg, if it has a server on this host that this cluster uses. */
async function zooKeeperDirectories(
  { confDir, zookeeper }: Configuration,
  homeDir: string,
): Promise<string[]> {
  // Hosts without a server need no such file, and check-config reports an invalid one.
  const zooCfg = await loadZooCfg(confDir, { homeDir }).catch(() => undefined);
  if (zooCfg === undefined || zookeeper.servers.length === 0) return [];
  const isLocal = localHostTest();
  if (![...zooCfg.servers, ...zookeeper.servers].some(({ host }) => isLocal(host))) return [];
  const { dataDir = `${homeDir}/state`, dataLogDir = dataDir } = zooCfg;
  return [dataDir, dataLogDir];
}
