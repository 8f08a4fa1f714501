import { formatHostPort } from "../../config/values/host_port.ts";
import type { ConnectionState } from "../../coordination/services.ts";
import type { LeaderInformation } from "../../election/leadership.ts";
import type { Pause } from "../../election/pause.ts";
import type { Role } from "../../api/status.ts";
import type { CommandState } from "../../supervisor/command_state.ts";
import type { JournalDetails } from "./journal.ts";
import { programWords } from "../../supervisor/program_words.ts";

/** The message of a journal entry, and its details. */
export interface Note {
  message: string;
  details?: JournalDetails;
}

const ROLES: Readonly<Record<Role, string>> = {
  starting: "is starting",
  standby: "is a standby",
  leader: "leads",
  stopping: "is stopping",
};

export function roleNote(role: Role, epoch: string): Note {
  const details: JournalDetails = role === "leader" ? { role, epoch } : { role };
  return { message: ROLES[role], details };
}

/** Returns undefined until the first leader is known. */
export function leaderNote(
  leader: LeaderInformation | undefined,
  before: LeaderInformation | undefined,
): Note | undefined {
  if (leader === undefined) {
    return before === undefined ? undefined : { message: "no leader is known" };
  }
  const { address, details } = leader;
  if (details === undefined) return { message: `${address} leads, and is not masterd` };
  const name = formatHostPort({ host: details.host, port: details.webuiPort });
  return {
    message: `${name} leads`,
    details: { leader: name, epoch: String(details.epoch) },
  };
}

export function connectionNote(
  connection: ConnectionState,
  before: ConnectionState | undefined,
): Note | undefined {
  if (connection.kind === before?.kind) return undefined;
  switch (connection.kind) {
    case "none":
      return undefined;
    case "connecting":
      return before && { message: "opens a new session with ZooKeeper" };
    case "connected": {
      const { server, sessionId } = connection;
      return { message: "connected to ZooKeeper", details: { server, sessionId } };
    }
    case "suspended":
      return {
        message: "lost the connection to ZooKeeper; the session may still exist",
        details: { sessionId: connection.sessionId },
      };
    case "lost":
      return {
        message: "the session with ZooKeeper has ended",
        details: { reason: connection.lastError ?? null },
      };
  }
}

export function commandNote(
  command: CommandState,
  before: CommandState | undefined,
  { hasUnits = false } = {},
): Note | undefined {
  const words = programWords(hasUnits);
  const subject = `the ${words.is}`;
  if (command.kind === before?.kind && isReady(command) === isReady(before)) return undefined;
  switch (command.kind) {
    case "idle":
      return before && { message: `${subject} not running` };
    case "starting":
      return { message: `${subject} starting`, details: { restarts: command.restarts } };
    case "running": {
      const { pid, restarts } = command;
      const fact = command.isReady ? "ready" : "running, but not ready yet";
      return { message: `${subject} ${fact}`, details: { pid, restarts } };
    }
    case "standby":
      return { message: "the command runs as a hot standby", details: { pid: command.pid } };
    case "stopping":
      return { message: `${subject} stopping`, details: { pid: command.pid } };
    case "waiting": {
      const { pauseMs, restarts, reason } = command;
      return {
        message: `${hasUnits ? "a unit failed" : "the command exited"}, and will be restarted`,
        details: { pauseMs, restarts, ...(reason && { reason }) },
      };
    }
    case "cooling-down": {
      const { coolDownMs, reason } = command;
      return {
        message: `the ${words.name} failed, and ${words.be} cooling down`,
        details: { reason, coolDownMs },
      };
    }
  }
}

export function pauseNote(
  pause: Pause | undefined,
  before: Pause | undefined,
): Note | undefined {
  if (pause === undefined) return before && { message: "failovers are no longer paused" };
  const { by, reason } = pause;
  return { message: `failovers are paused by ${by}`, details: { by, reason } };
}

function isReady(command: CommandState | undefined): boolean {
  return command?.kind === "running" && command.isReady;
}
