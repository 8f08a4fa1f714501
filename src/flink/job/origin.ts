/**
 * Chooses the savepoint or checkpoint from which the next job of an application starts, or refuses with advice.
 * @module
 */
import { normalize } from "node:path";
import { unescape } from "node:querystring";
import { duration } from "../../base/text/phrases.ts";
import { shortText } from "../../base/text/printable.ts";
import type { Output } from "../../hosts/host_calls.ts";
import { type Application, type RestorePoint, runsJob } from "../application.ts";
import { refusal } from "../errors.ts";
import type { FlinkInstallation } from "../installation.ts";
import type { RestoredState } from "../rest_api.ts";
import type { ApplicationHosts } from "./hosts.ts";
import { type LastState, lastStateOf } from "./last_state.ts";
import type { ApplicationStore } from "./store.ts";
import { stateDirectories } from "./traces.ts";

export interface StateAccess {
  flink: FlinkInstallation;
  /** Locked by the caller. */
  store: ApplicationStore;
  hosts: Pick<ApplicationHosts, keyof ApplicationHosts>;
  output: Pick<Output, "print" | "printError">;
}

export interface Origin extends Partial<RestorePoint>, Pick<Application, "skippedState"> {
  path: string;
  /** Whether the job is known to have completed a checkpoint or savepoint. */
  hasOwnState?: boolean;
}

const START_WITHOUT_STATE =
  "To start without state, run masterd start-cluster --application -- ARGUMENTS";
const DAY_MS = 86_400_000;

/** The last state of the job, and why it has failed. The record is read again, because supervisors add to it. */
export async function examine(
  started: Application,
  { store, hosts }: StateAccess,
): Promise<LastState & { exception?: string; hasReadOrigin: boolean }> {
  const pointer = await store.lastCheckpoint(started);
  const application = (await store.read())!;
  const traces = await hosts.traces(application);
  return {
    ...lastStateOf(application, { ...traces, pointer }),
    exception: traces.exception,
    hasReadOrigin: (traces.originNumber ?? application.progress?.originNumber) !== undefined,
  };
}

/** The next start replaces the record, and with it what is known about the last state. */
export async function chooseOrigin(
  application: Application,
  options: StateAccess & { from?: string },
): Promise<Origin> {
  const { from, hosts } = options;
  const chosen = from
    ? await namedState(application, from, options)
    : await lastState(application, options);
  const writtenMs = await hosts.requireState(chosen.path);
  return { ...chosen, timeMs: chosen.timeMs ?? writtenMs };
}

async function namedState(
  application: Application,
  path: string,
  access: StateAccess,
): Promise<Origin> {
  const { end, progress, origin, originMs, skippedState } = application;
  // The checkpoints of such a job descend from the wrong state, so no message may recommend them.
  if (application.mismatch) {
    return { path, timeMs: isSameState(path, origin) ? originMs : undefined };
  }
  const recorded = end?.restorePoint ?? progress?.checkpoint;
  const unknown = { kind: "unknown", hasCheckpoint: Boolean(recorded?.number) } as const;
  const pending = pendingSavepoint(application);
  // The operator may name a state because the search fails.
  const state = pending
    ? { kind: "origin" } as const
    : await examine(application, access).catch(() => unknown);
  const start = pending ?? { path: origin, timeMs: originMs };
  const found = state.kind === "found" ? state.point : undefined;
  // A state that may be outdated is not recorded, because a later message would recommend it.
  const last = hasOwnState(state)
    ? found?.path
    : skippedState ?? (state.kind === "origin" ? start.path : undefined);
  const newest = last ?? recorded?.path;
  if (newest && !isSameState(path, newest)) {
    access.output.print(`The newest known state of the application is ${shown(newest)}.`);
  }
  return {
    path,
    timeMs: [found, recorded, start].find((one) => isSameState(path, one?.path))?.timeMs,
    skippedState: isSameState(path, last) ? undefined : last,
    hasOwnState: hasOwnState(state),
  };
}

async function lastState(application: Application, access: StateAccess): Promise<Origin> {
  const { origin, originMs, jobId, skippedState } = application;
  const pending = pendingSavepoint(application);
  if (application.mismatch && !pending) {
    throw refusal(
      `The last job was cancelled, because ${
        describeMismatch(application)
      }. Choose a state with --from`,
    );
  }
  const ofSkipped =
    `The job was not seen to read ${
      shown(pending?.path ?? origin)
    }, which was named with --from. ` +
    `Before that, the last state was ${shown(skippedState)}. Choose a state with --from`;
  if (pending && skippedState) throw refusal(ofSkipped);
  if (pending) return pending;
  const state = await examine(application, access);
  if (state.kind === "found") return { ...state.point, hasOwnState: true };
  const start = origin ? { path: origin, timeMs: originMs } : undefined;
  const isUnread = skippedState && !hasOwnState(state) && !state.hasReadOrigin;
  if (state.kind === "origin" && isUnread) throw refusal(ofSkipped);
  if (state.kind === "origin" && start) return start;
  const notFound =
    `Found no savepoint or retained checkpoint that is certain to be the last state of job ${jobId}. `;
  if (state.kind === "origin") {
    throw refusal(`${notFound}It has completed none. ${START_WITHOUT_STATE}`);
  }
  const { savepoints } = stateDirectories(application, access.flink);
  const ofStop =
    `If it was stopped with a savepoint, look for the newest savepoint-${jobId.slice(0, 6)}-* ` +
    `in ${
      shown(savepoints)
    } or in the directory that you gave to bin/flink stop, and name it with --from. `;
  if (state.kind === "finished") throw refusal(notFound + ofStop + START_WITHOUT_STATE);
  const { directory, seen = start } = state;
  const search =
    `${notFound}${ofStop}Otherwise take the highest chk-NUMBER with a file _metadata ` +
    `in ${shown(directory ?? "its directory for checkpoints")}`;
  if (isUnread) throw refusal(`${search}. ${ofSkipped}`);
  if (!seen?.path) throw refusal(search);
  const doubt = state.hasCheckpoint
    ? "which may be outdated or deleted"
    : "from which the job was to start: name that if the job has never run";
  throw refusal(
    `${search}. The newest known state is ${shown(seen.path)}, ${doubt}. ${ageOf(seen.timeMs)}`,
  );
}

/** The state from which an unfinished upgrade is about to start a job. */
function pendingSavepoint({ upgrade }: Application): Origin | undefined {
  if (!upgrade?.savepoint || runsJob(upgrade.step)) return undefined;
  return { path: upgrade.savepoint, timeMs: upgrade.savepointMs };
}

function hasOwnState(state: LastState): boolean {
  return state.kind === "unknown" ? state.hasCheckpoint : state.kind !== "origin";
}

/** Flink and operators write the same path with and without scheme, server, further slashes and `_metadata`. */
export function isSameState(one: string, other: string | undefined): boolean {
  if (other === undefined) return false;
  const parts = partsOf(other);
  return partsOf(one).every((part, index) => !part || !parts[index] || part === parts[index]);
}

/** Scheme, server, port and path. Flink takes those that are absent from its default file system. */
function partsOf(url: string): (string | undefined)[] {
  const [, scheme, server, port, path] =
    /^(?:([a-z][\w+.-]*):(?:\/\/([^/]*?)(?::(\d+))?(?=\/))?)?(.*)$/is.exec(url)!;
  const plain = normalize(`/${unescape(path!)}`).replace(/(?<=.)\/(_metadata)?$/, "");
  return [scheme?.toLowerCase().replace(/^s3[anp]$/, "s3"), server, port, plain];
}

/** Whether Flink has restored neither the origin nor a checkpoint of this job. */
export function isMismatch(
  { origin, jobId }: Application,
  { path, isSavepoint }: RestoredState,
): boolean {
  if (origin === undefined || isSameState(path, origin) || path.includes(jobId)) return false;
  // Flink can be configured to leave the ID of the job out of the paths of its checkpoints.
  return isSavepoint || /\/[0-9a-f]{32}\/chk-\d+/.test(path);
}

export function describeMismatch(
  { mismatch, origin }: Pick<Application, "mismatch" | "origin">,
): string {
  return `Flink has restored ${shown(mismatch)} instead of ${
    shown(origin)
  }; the job must not set execution.state-recovery.path or execution.savepoint.path itself`;
}

export function ageOf(timeMs: number | undefined): string {
  if (timeMs === undefined) return "The age of this state is unknown";
  const ageMs = Math.max(0, Date.now() - timeMs);
  return `This state is ${
    ageMs < 2 * DAY_MS ? duration(ageMs) : `${Math.floor(ageMs / DAY_MS)} days`
  } old`;
}

export function shown(path = ""): string {
  return shortText(path, 4096);
}
