import { readAddedHost } from "../../election/added_hosts.ts";
import { electionLayout } from "../../election/layout.ts";
import { splitHostPort } from "../../config/values/host_port.ts";
import { aborted } from "../../base/async/abortable.ts";
import { AnySignal } from "../../base/async/any_signal.ts";
import { runTogether } from "../../base/async/run_together.ts";
import { monotonicNow } from "../../base/clock.ts";
import type { Configuration } from "../../config/configuration.ts";
import { formatHostPort } from "../../config/values/host_port.ts";
import type { LeaderAddress, LeaderInformation, Leadership } from "../../election/leadership.ts";
import type { SessionSource } from "../../coordination/services.ts";
import { nodeAcl } from "../../coordination/zookeeper_access.ts";
import { rpcOrigin } from "../../api/client/call.ts";
import type { LeaderPlace, StateCalls } from "../../api/state_calls.ts";
import type { StandbyFiles, StateAccess, StateStatus, UnsavedChanges } from "../../state/status.ts";
import type { Logger } from "../../base/log/logger.ts";
import type { CommandUser } from "../../supervisor/launch/command_user.ts";
import { StateError } from "../../state/errors.ts";
import { StateReader } from "../../state/state_reader.ts";
import { StateStore } from "../../state/state_store.ts";
import { checkedStorage } from "../../state/zookeeper_storage.ts";
import type { Storage } from "../../state/storage/storage.ts";
import { isFilesEntry } from "../../state/files/archive.ts";
import { readManifest, verifyLastSave } from "../../state/files/archive_reader.ts";
import { type DiskOptions, Disks } from "../../state/files/disk.ts";
import { FirstFiles, type FirstPeers } from "../../state/files/first_files.ts";
import { readDigestKey } from "../../reload/drift/digest_key.ts";
import { Handover } from "../../state/files/handover.ts";
import { LeaderFiles } from "../../state/files/leader_files.ts";
import {
  isLatest,
  type LocalPath,
  localPaths,
  writeRecords,
} from "../../state/files/local_path.ts";
import { watchStandbyFiles } from "../../state/files/standby_files.ts";
import { UNSAVED_MESSAGES } from "../../state/files/unsaved_messages.ts";
import {
  LeaderState,
  type LeaderStore,
  type RecoveryOutcome,
  type StateAccessors,
} from "../../state/service/leader_state.ts";
import { FormerLeader, type FormerLeaderOptions } from "./former_leader.ts";
import { LeadershipToken } from "./leadership_token.ts";
import { HOUSEKEEPING_TIMES, type HousekeepingTimes } from "../../state/service/housekeeping.ts";
import { untilStorageAnswers, watchAsStandby } from "../../state/service/standby_watch.ts";
import { notLeading, StateApi } from "./state_api.ts";
import type { Defect } from "../../election/fitness.ts";

export interface StateServiceOptions {
  configuration: Pick<Configuration, "state" | "zookeeper" | "jobmanager" | "http">;
  /** The port on 127.0.0.1 that the command uses instead of the RPC port. */
  commandPort?: number;
  storage: Storage;
  /** The session for reads while this master does not lead. */
  zookeeper: SessionSource;
  /** The file with the token for the command. */
  tokenPath: string;
  /** Owns the token and the saved files, if it is not the user of the daemon. */
  commandUser?: CommandUser;
  /** The stored identity of this host, to which its saved files belong. */
  hostId?: string;
  /** The published leader. */
  leader: () => LeaderInformation | undefined;
  /** Without them, this master lets no former leader go first. */
  peers?: Pick<FormerLeaderOptions, "others" | "ask">;
  /** Without it, this master starts with its own files where there is no save. */
  memory?: FirstPeers;
  logger: Logger;
  disks?: DiskOptions;
  times?: HousekeepingTimes;
  /** Called at each failure of the storage while this master leads; must not throw. */
  onStorageFailure?: () => void;
  /** Called when the state becomes healthy or degraded; must not throw. */
  onChange?: (status: StateStatus) => void;
  /** Opens a StateStore by default. */
  openStore?: (leadership: CheckedLeadership) => LeaderStore;
}

export type CheckedLeadership = Leadership & Required<Pick<Leadership, "latchCheck">>;

/** The state during one leadership. */
export interface OpenedState extends AsyncDisposable {
  /**
   * Checks the state and restores the files. Returns the environment variables with which a command accesses the
   * state, or the reason why this master must not lead.
   */
  recover(options: { address: LeaderAddress; signal: AbortSignal }): Promise<StateRecovery>;
  /**
   * Between two runs of the command, writes the token again, and restores files that are missing or outdated: their
   * disk may have come late. Returns why this master must not lead, if it must not.
   */
  refresh(
    options: { address: LeaderAddress; restoresFiles: boolean; signal: AbortSignal },
  ): Promise<Defect | undefined>;
}

export type StateRecovery =
  | {
    kind: "recovered";
    environment: Readonly<Record<string, string>>;
    /** Set if the check continues, because no result of it could keep the command from starting. */
    checked?: Promise<void>;
  }
  | { kind: "interrupted" }
  | { kind: "refused"; defect: Defect };

/** For the saved files, an outage ends when a published leader has not restarted its command for so long. */
const STABLE_AFTER_MS = 60_000;

/** The state on one master: always readable, writable while it leads. */
export class StateService implements AsyncDisposable {
  /** Undefined without saved files. */
  readonly formerLeader: FormerLeader | undefined;
  readonly firstFiles: FirstFiles | undefined;
  readonly #options: StateServiceOptions;
  readonly #api: StateApi;
  readonly #stopping = new AbortController();
  readonly #disks: Disks;
  readonly #paths: readonly LocalPath[];
  #standbyFiles: StandbyFiles | undefined;
  #leaderState: LeaderState | undefined;
  #files: LeaderFiles | undefined;
  #access: StateAccess | undefined;
  #token: LeadershipToken | undefined;
  #nextToken: LeadershipToken;
  #isUnavailable = false;
  /** The latest run of the command in this leadership. */
  #run = { startedAt: 0, isRestart: false };
  /** A new process that finds unsaved changes assumes that, too: its predecessor may have crashed. */
  #hasLostLease = true;
  /** Set from a refused takeover until the storage answers. */
  #storageTest: Promise<void> | undefined;

  constructor(options: StateServiceOptions) {
    const { configuration: { state: { files } }, commandUser: owner, hostId, logger } = options;
    this.#disks = new Disks(options.disks);
    this.#paths = files ? localPaths(files, { owner, hostId, disks: this.#disks, logger }) : [];
    this.#options = options;
    this.#nextToken = new LeadershipToken(options.tokenPath);
    this.formerLeader = files && options.peers && new FormerLeader({
      ...options.peers,
      isLatest: async (lineage, signal) =>
        isLatest(lineage, await readManifest(await this.#openReader(signal), { signal })),
      isPublished: () => options.leader() !== undefined,
      isLeading: () => this.#leaderState !== undefined,
      sessionTimeoutMs: options.configuration.zookeeper.sessionTimeoutMs,
    });
    this.firstFiles = files && options.memory && new FirstFiles({
      paths: this.#paths,
      choice: files.choice,
      disk: this.#disks.data,
      peers: options.memory,
      readLast: async (signal) => readManifest(await this.#openReader(signal), { signal }),
      readKey: async (signal) =>
        readDigestKey(await options.zookeeper.connected(signal), options.configuration.zookeeper, {
          signal,
        }),
      wasAdded: async (signal) =>
        await readAddedHost(
          await options.zookeeper.connected(signal),
          splitHostPort(options.memory!.own).host,
          { layout: electionLayout(options.configuration.zookeeper.namespace), signal },
        ) !== undefined,
      logger,
      stopping: this.#stopping.signal,
    });
    this.#api = new StateApi({
      leaderState: () => this.#leaderState,
      openReader: (signal) => this.#openReader(signal),
      leader: () => placeOf(options),
      isManaged: (name) => this.#files !== undefined && isFilesEntry(name),
      stopping: this.#stopping.signal,
    });
  }

  /** The health of the state; null unless this master leads. */
  get status(): StateStatus | null {
    const status = this.#leaderState?.status ?? null;
    const { status: files, error } = this.#files ?? {};
    if (status === null || files === undefined) return status;
    if (error === undefined) return { ...status, files };
    return { ...status, files: { ...files, isFailing: true }, kind: "degraded", lastError: error };
  }

  /** Whether this master could read the state as the leader; undefined if it leads, or does not know. */
  get access(): StateAccess | undefined {
    if (this.#leaderState !== undefined) return undefined;
    const files = this.#standbyFiles;
    return files ? { kind: "readable", isNeeded: true, ...this.#access, files } : this.#access;
  }

  get unsavedChanges(): UnsavedChanges {
    const { base, writer, epoch } = this.#paths.find((path) => path.hasUnsavedChanges)?.record ??
      {};
    const filesLeftBehind = [...new Set(this.#paths.flatMap((path) => path.leftBehindIn))];
    return {
      ...this.#hasLostLease && writer && epoch && { unsavedFiles: { base, writer, epoch } },
      ...filesLeftBehind.length > 0 && { filesLeftBehind },
    };
  }

  /** Why a takeover would fail. Without required entries or files, a leader runs its command with a degraded state. */
  get defect(): string | undefined {
    const { required, files: saved } = this.#options.configuration.state;
    const { files, isNeeded, problem } = this.access ?? {};
    if (files?.kind === "unrestorable") return files.problem;
    return isNeeded && (required.length > 0 || saved !== undefined) ? problem : undefined;
  }

  /** Saves the files of this leader now; returns why that has failed. */
  saveFiles(signal: AbortSignal): Promise<string | undefined> | undefined {
    return this.#files?.saveNow(signal);
  }

  /** Rejects if this master cannot read the last save now. */
  async verifyLastSave(signal: AbortSignal): Promise<void> {
    await verifyLastSave(await this.#openReader(signal), { signal });
  }

  /** Whether the command got this token for the latest leadership. */
  isCommandToken(token: string): boolean {
    return this.#token?.matches(token) ?? false;
  }

  /**
   * Returns the functions for a client whose token was accepted.
   * @throws {StateError} `not-leading` for the command of a former leadership
   */
  callsFor(token: string): StateCalls {
    if (this.#isUnavailable) {
      throw new StateError("unavailable", "This master leads without ZooKeeper");
    }
    if (this.#leaderState !== undefined || !this.isCommandToken(token)) return this.#api;
    throw notLeading(placeOf(this.#options));
  }

  /** Call this when a leadership is imminent, to make its start faster. */
  prepare(): void {
    this.#nextToken.prepare(this.#options.commandUser?.uid);
  }

  /** Opens the state for this leadership; disposing of the result saves the files and closes it. */
  open(leadership: CheckedLeadership): OpenedState {
    const leaderState = this.#openLeaderState(leadership);
    let files = this.#files = this.#openFiles(leaderState, leadership, leadership.note);
    let round = 0;
    this.#run = { startedAt: monotonicNow(), isRestart: false };
    const token = this.#nextToken;
    this.#token = undefined;
    this.#leaderState = leaderState;
    const closed = new AbortController();
    let checked: Promise<void> | undefined;
    const becomeReady = (): void => {
      this.#standbyFiles = undefined;
      leaderState.startHousekeeping();
    };
    const { configuration: { jobmanager, state: { required } } } = this.#options;
    return {
      recover: async ({ address, signal }) => {
        const either = new AnySignal([signal, closed.signal]);
        const checking = leaderState.recover(either.signal).finally(() => either[Symbol.dispose]());
        await this.#writeToken(token);
        const environment = stateEnvironment(leadership, this.#rpcUrl(address), token);
        if (jobmanager.command && !files && required.length === 0 && !signal.aborted) {
          checked = checking.then(({ kind }) => kind === "recovered" ? becomeReady() : undefined);
          return { kind: "recovered", environment, checked };
        }
        let outcome = await checking;
        if (files && outcome.kind === "recovered") {
          outcome = await files.restore({ master: nameOf(address), signal });
        }
        if (outcome.kind === "interrupted") return outcome;
        if (outcome.kind === "refused") return { kind: "refused", defect: this.#defectOf(outcome) };
        becomeReady();
        return { kind: "recovered", environment };
      },
      refresh: async ({ address, restoresFiles, signal }) => {
        this.#run = { startedAt: monotonicNow(), isRestart: true };
        await this.#writeToken(token);
        if (files === undefined || !restoresFiles) return;
        const previous = files;
        await previous[Symbol.asyncDispose]();
        files = this.#files = this.#openFiles(leaderState, leadership)!;
        const outcome = await files.restore({
          master: nameOf(address),
          round: ++round,
          previous,
          signal,
        });
        return outcome.kind === "refused" ? this.#defectOf(outcome) : undefined;
      },
      [Symbol.asyncDispose]: async () => {
        closed.abort(new Error("This leadership has ended"));
        this.#nextToken = token.next();
        await checked;
        await token[Symbol.asyncDispose]();
        await files?.[Symbol.asyncDispose]();
        this.#hasLostLease = leadership.lost.aborted || leaderState.unconfirmed?.aborted === true;
        await leaderState[Symbol.asyncDispose]();
        this.#files = undefined;
        this.#leaderState = undefined;
      },
    };
  }

  /** For a forced leadership. Its command gets the usual variables, and the errors of any outage of ZooKeeper. */
  openUnavailable(leadership: Leadership): OpenedState {
    const token = this.#nextToken;
    this.#isUnavailable = true;
    return {
      recover: async ({ address }) => {
        await this.#writeToken(token);
        const environment = stateEnvironment(leadership, this.#rpcUrl(address), token);
        return { kind: "recovered", environment };
      },
      refresh: () => this.#writeToken(token).then(() => undefined),
      [Symbol.asyncDispose]: async () => {
        this.#isUnavailable = false;
        this.#nextToken = token.next();
        await token[Symbol.asyncDispose]();
      },
    };
  }

  /** Checks regularly, while another master leads, whether this one could use the state. */
  async watch(signal: AbortSignal): Promise<void> {
    const { configuration: { state }, times = HOUSEKEEPING_TIMES, logger } = this.#options;
    const standby = {
      openReader: (signal: AbortSignal) => this.#openReader(signal),
      isLeading: () => this.#leaderState !== undefined,
      logger,
    };
    await runTogether([
      (signal) => this.#watchLeader(signal),
      (signal) =>
        watchAsStandby({
          ...standby,
          requiresEntries: state.required.length > 0,
          onResult: (access) => this.#access = access,
          times,
        }, signal),
      (signal) =>
        state.files === undefined ? aborted(signal) : watchStandbyFiles({
          ...standby,
          paths: this.#paths,
          disk: this.#disks.data,
          configuration: state.files,
          owner: this.#options.commandUser,
          firstFiles: this.firstFiles,
          onResult: (files) => this.#standbyFiles = files,
        }, signal),
    ], signal);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopping.abort(new Error("This master is stopping"));
    const unsaved = this.#paths.filter((path) => path.close()).map(({ path }) => path);
    if (unsaved.length > 0) {
      this.#options.logger.error(UNSAVED_MESSAGES.exposed, { paths: unsaved.join() });
    }
    if (this.#nextToken.isPrepared) await this.#nextToken[Symbol.asyncDispose]();
    await this.firstFiles?.ended();
    await writeRecords(this.#paths);
    this.#disks[Symbol.dispose]();
    await this.#storageTest;
  }

  async #watchLeader(signal: AbortSignal): Promise<void> {
    const { formerLeader } = this;
    if (formerLeader === undefined) return await aborted(signal);
    const { heartbeatListeners } = this.#options.zookeeper;
    heartbeatListeners?.add(formerLeader.onHeartbeat);
    await formerLeader.watch(signal).finally(() =>
      heartbeatListeners?.delete(formerLeader.onHeartbeat)
    );
  }

  #defectOf(
    { reason, isHealthy, code = "storage", awaits }: RecoveryOutcome & { kind: "refused" },
  ): Defect {
    const defect = { level: "barred", cause: "storage", code, awaits, reason } as const;
    if (isHealthy) return defect;
    const { times = HOUSEKEEPING_TIMES } = this.#options;
    const test = { openReader: (signal: AbortSignal) => this.#openReader(signal), times };
    const onEnd = (): void => this.#storageTest = undefined;
    // It rejects only when this master stops.
    this.#storageTest ??= untilStorageAnswers(test, this.#stopping.signal).then(onEnd, onEnd);
    return { ...defect, needsCoolDown: true, persists: () => this.#storageTest !== undefined };
  }

  #healthOf({ leaderSessionId }: Leadership): "failed" | "stable" | undefined {
    const isPublished = this.#options.leader()?.leaderSessionId === leaderSessionId;
    if (isPublished && monotonicNow() - this.#run.startedAt >= STABLE_AFTER_MS) return "stable";
    return this.#run.isRestart ? "failed" : undefined;
  }

  #rpcUrl(address: LeaderAddress): string {
    const { commandPort } = this.#options;
    return rpcOrigin(commandPort ? { host: "127.0.0.1", rpcPort: commandPort } : address);
  }

  #openAccessors(leadership: CheckedLeadership): StateAccessors {
    const { configuration: { zookeeper, state }, openStore, logger } = this.#options;
    const { latchCheck: { zk, path }, epoch, lost } = leadership;
    // This session has read itself that its latch node is the first.
    const writeCheck = { path, epoch, lost, isCaughtUp: true };
    const storage = checkedStorage(this.#options.storage, { zk, writeCheck });
    const store = openStore?.(leadership) ?? new StateStore({
      zk,
      writeCheck,
      storage,
      namespace: zookeeper.namespace,
      historyLength: state.history,
      acl: nodeAcl(zookeeper),
      logger,
    });
    return { store, storage };
  }

  #openLeaderState(leadership: CheckedLeadership): LeaderState {
    const { configuration, logger, times, onStorageFailure, onChange } = this.#options;
    let { path } = leadership.latchCheck;
    return new LeaderState({
      leadership,
      ...this.#openAccessors(leadership),
      reopen: () => {
        if (path === leadership.latchCheck.path) return undefined;
        path = leadership.latchCheck.path;
        return this.#openAccessors(leadership);
      },
      configuration: configuration.state,
      logger,
      times,
      onStorageFailure,
      onChange,
    });
  }

  #openFiles(
    state: LeaderState,
    leadership: CheckedLeadership,
    note?: string,
  ): LeaderFiles | undefined {
    const { epoch, lost } = leadership;
    const { configuration: { zookeeper, state: settings }, logger } = this.#options;
    const { files: configuration, maxTotalBytes } = settings;
    const onChange = () => this.#options.onChange?.(this.status!);
    return configuration &&
      new LeaderFiles({
        paths: this.#paths,
        disks: this.#disks,
        handover: new Handover({
          // In failsafe mode, a leadership can continue on a new session.
          get zk() {
            return leadership.latchCheck.zk;
          },
          get writeCheck() {
            return { path: leadership.latchCheck.path, epoch, lost };
          },
          namespace: zookeeper.namespace,
          acl: nodeAcl(zookeeper),
          notes: { note, leaveNote: leadership.leaveNote?.bind(leadership) },
        }),
        firstFiles: this.firstFiles,
        owner: this.#options.commandUser,
        configuration,
        state,
        epoch,
        health: () => this.#healthOf(leadership),
        maxTotalBytes,
        logger,
        onChange,
      });
  }

  async #openReader(signal: AbortSignal): Promise<StateReader> {
    const { configuration: { zookeeper: { namespace } }, storage, zookeeper } = this.#options;
    return new StateReader({ zk: await zookeeper.connected(signal), namespace, storage });
  }

  // Continues without a token, because most commands do not use the state.
  async #writeToken(token: LeadershipToken): Promise<void> {
    const { tokenPath, logger } = this.#options;
    this.#token = token;
    try {
      await token.write(this.#options.commandUser?.uid);
    } catch (error) {
      logger.error("the command cannot access the state: cannot write its token", {
        file: tokenPath,
        error: error as Error,
      });
    }
  }
}

function nameOf({ host, webuiPort: port }: LeaderAddress): string {
  return formatHostPort({ host, port });
}

function stateEnvironment(
  { leaderSessionId }: Leadership,
  rpcUrl: string,
  token: LeadershipToken,
): Record<string, string> {
  return {
    MASTERD_STATE_URL: `${rpcUrl}/rpc/v1/leaderships/${leaderSessionId}/state`,
    MASTERD_STATE_TOKEN_FILE: token.path,
  };
}

function placeOf(options: StateServiceOptions): LeaderPlace | null {
  const leader = options.leader();
  if (leader === undefined) return null;
  const { address, leaderSessionId, details } = leader;
  const rpcUrl = details === undefined
    ? null
    : rpcOrigin(details, options.configuration.http.internalTls?.client);
  return { address, rpcUrl, leaderSessionId };
}
