import { join } from "node:path";
import type { SessionCredentials } from "#zookeeper";
import type { VirtualIp } from "../../net/virtual_ip.ts";
import { endGuardScope } from "./guard_scope.ts";
import { takeOverSessionFile } from "./release_session.ts";
import type { SessionFile } from "./session_file.ts";
import type { DaemonPlace } from "./session_record.ts";
import { invariant } from "../../base/invariant.ts";
import type { Logger } from "../../base/log/logger.ts";
import { delegatedCgroup } from "../../os/cgroup.ts";
import { ownNamespaces } from "../../os/processes.ts";
import { CLEANUP_DUE_MESSAGE } from "../command_state.ts";
import type { Unfinished } from "../holdings.ts";
import type { Workload } from "../workload/workload.ts";
import { accessOf, type AccessSettings } from "../../zookeeper/access/settings.ts";

/** What the release of the previous daemon's session has left open. */
interface Inherited {
  claim?: string;
  /** Why something may remain that no further cleanup finds. */
  doubt?: string;
}

/**
 * Opens the session file of the master with this web UI port, after it has released the session that a dead
 * master recorded there.
 */
export async function openSessionRecorder(
  { configuration, sessionFile, logger }: {
    configuration: { zookeeper: AccessSettings & { quorum: string }; env: { pidDir: string } };
    /** In the directory of pid files by default. */
    sessionFile?: string;
    logger: Logger;
  },
  { webuiPort, signal }: { webuiPort: number; signal: AbortSignal },
): Promise<SessionRecorder> {
  const { zookeeper: { quorum }, env: { pidDir } } = configuration;
  const path = sessionFile ?? join(pidDir, `masterd-${Deno.hostname()}-${webuiPort}.session`);
  let unfinished: Unfinished | undefined;
  const onHookFailed = (found: Unfinished) => unfinished = found;
  const inherited: Inherited = {};
  await endGuardScope(signal);
  const file = await takeOverSessionFile(path, {
    logger,
    signal,
    onHookFailed,
    onClaimLeft: (claim) => inherited.claim = claim,
    onDoubt: (reason) => inherited.doubt = reason,
  });
  const cgroup = delegatedCgroup();
  const recorder = new SessionRecorder(file, {
    path,
    unfinished,
    inherited,
    quorum,
    access: accessOf(configuration.zookeeper),
    place: cgroup === undefined ? undefined : { namespaces: ownNamespaces(), cgroup },
    logger,
  });
  // The file is empty now, and this daemon may die before it gets a session.
  if (recorder.unfinished) await recorder.workloadChanged(recorder.unfinished.workload);
  return recorder;
}

/** Updates the session file, with which other processes release the session if this daemon dies. */
export class SessionRecorder implements AsyncDisposable {
  readonly path: string;
  /** The workload of the previous daemon, if its after-stop hook has failed. */
  readonly unfinished: Unfinished | undefined;
  readonly inherited: Inherited;
  readonly #file: SessionFile;
  readonly #quorum: string;
  readonly #access: AccessSettings | undefined;
  readonly #place: DaemonPlace | undefined;
  readonly #logger: Logger;
  #credentials: SessionCredentials | undefined;
  #workload: Workload | undefined;
  #kept: Workload | undefined;
  #virtualIps: readonly VirtualIp[] = [];
  #watchdog: string | undefined;
  #claim: string | undefined;
  #terms: readonly string[] = [];
  #isLeader = false;
  #commandSessions: readonly SessionCredentials[] = [];

  constructor(
    file: SessionFile,
    options: {
      path: string;
      quorum: string;
      access?: AccessSettings;
      place?: DaemonPlace;
      unfinished?: Unfinished;
      inherited?: Inherited;
      logger: Logger;
    },
  ) {
    this.#file = file;
    this.path = options.path;
    this.unfinished = options.unfinished;
    this.#workload = options.unfinished?.workload;
    this.inherited = options.inherited ?? {};
    this.#claim = this.inherited.claim;
    this.#quorum = options.quorum;
    this.#access = options.access;
    this.#place = options.place;
    this.#logger = options.logger;
  }

  /** Records a new session. If that fails, the session ends only with its timeout after a crash. */
  readonly sessionOpened = (credentials: SessionCredentials): Promise<void> => {
    this.#credentials = credentials;
    return this.#write().catch((error) =>
      this.#report("after a crash, failover waits for the session timeout", error)
    );
  };

  /** Records the sessions of the command. If that fails, they end only with their timeout after a crash. */
  readonly commandSessionsChanged = (sessions: readonly SessionCredentials[]): Promise<void> => {
    this.#commandSessions = sessions;
    return this.#write().catch((error) =>
      this.#report("after a crash, the sessions of the command will expire", error)
    );
  };

  /**
   * A command is about to start, has changed, or has exited. Rejects if a new command cannot be
   * recorded, because the session must not be released while an unrecorded command runs. `kept` is an earlier
   * one whose after-stop hook is still due.
   */
  readonly workloadChanged = (workload: Workload | undefined, kept?: Workload): Promise<void> => {
    const before = this.#workload;
    invariant(
      before === undefined || workload === undefined || workload.id === before.id,
      "the session file names a command until it is dead",
    );
    this.#workload = workload;
    this.#kept = kept;
    const isNew = workload !== undefined &&
      (workload.id !== before?.id || workload.afterStop && workload.afterStop !== before.afterStop);
    return this.#write().catch((error) => {
      if (isNew) throw error;
      this.#report("it still describes the previous state of the command", error);
    });
  };

  /** Rejects if addresses cannot be recorded, because the session must not be released while the host has them. */
  readonly virtualIpsChanged = (ips: readonly VirtualIp[]): Promise<void> => {
    this.#virtualIps = ips;
    return this.#write().catch((error) => {
      if (ips.length > 0) throw error;
      this.#report("it still contains the virtual IP address", error);
    });
  };

  /** Rejects if a device cannot be recorded, because nobody would disarm it after a crash. */
  readonly watchdogChanged = (path: string | undefined): Promise<void> => {
    this.#watchdog = path;
    return this.#write().catch((error) => {
      if (path !== undefined) throw error;
      this.#report("it still names the watchdog", error);
    });
  };

  /** If this fails, the next write names the claim. Nothing is started without one. */
  readonly claimChanged = async (path: string | undefined): Promise<void> => {
    if (path === this.#claim) return;
    this.#claim = path;
    await this.#write().catch((error) => this.#report("it does not name the current claim", error));
  };

  /** If this fails, the next write names them. A record that a release misses only delays the next leader. */
  readonly termsChanged = (paths: readonly string[], hasTerm: boolean): Promise<void> => {
    this.#terms = paths;
    this.#isLeader = hasTerm;
    return this.#write().catch((error) => this.#report("it does not name the current term", error));
  };

  /** Deletes the file, unless an after-stop hook is still due. */
  async [Symbol.asyncDispose](): Promise<void> {
    if (!this.#workload?.afterStop && !this.#kept) return await this.#file[Symbol.asyncDispose]();
    this.#logger.error(CLEANUP_DUE_MESSAGE);
    this.#credentials = undefined;
    await this.#write().catch((error) => this.#report("it still names the closed session", error));
    await this.#file.leave();
  }

  #report(consequence: string, error: unknown): void {
    this.#logger.error(`cannot write the session file: ${consequence}`, { error: error as Error });
  }

  /** A forced takeover starts the service without a session. */
  async #write(): Promise<void> {
    await this.#file.write({
      quorum: this.#quorum,
      access: this.#access,
      place: this.#place,
      sessions: [this.#credentials, ...this.#commandSessions].filter((one) => one !== undefined),
      workloads: [this.#workload, this.#kept].filter((workload) => workload !== undefined),
      virtualIps: this.#virtualIps,
      watchdog: this.#watchdog,
      claim: this.#claim,
      terms: this.#terms,
      isLeader: this.#isLeader,
    });
  }
}
