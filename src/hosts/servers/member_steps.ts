/** The operations on single servers of which a change of the ensemble's members consists. Each can be repeated. */
import { join } from "node:path";
import { poll } from "../../base/async/delay.ts";
import { quoted } from "../../base/text/shell_word.ts";
import type { ZooCfg } from "../../config/zoo_cfg/zoo_cfg.ts";
import { explainWait, named, type Standing } from "../../diagnosis/ensemble/formation.ts";
import { withoutComments } from "../../supervisor/launch/shell.ts";
import { readTimeouts } from "../daemons/settings.ts";
import { OperationError } from "../errors.ts";
import type { ServerDaemon } from "../host.ts";
import { callHost, HostCalls } from "../host_calls.ts";
import { daemonCommand, masterdCommand, type Operation } from "../installation.ts";
import { daemonName } from "../rolling_restart.ts";
import { runShell } from "../ssh.ts";
import {
  type Ensemble,
  planFor,
  type SurveyedMember,
  surveyMembers,
  tellToVote,
} from "./ensemble_start.ts";
import retireScript from "./retire_data.sh" with { type: "text" };

/** An operation on the servers of `zooCfg`. */
export type MemberOperation = Operation & Ensemble;

const INTERVAL_MS = 200;
/** A new server must copy all data. */
const MIN_WAIT_MS = 120_000;

/**
 * Restarts a server without waiting for it to serve. The host completes the restart even if this command is killed,
 * because ZooKeeper may have no quorum without that server.
 */
export async function restartAlone(server: ServerDaemon, operation: Operation): Promise<void> {
  const [stop, start] = (["stop", "start"] as const)
    .map((verb) => daemonCommand(verb, server, operation.installation));
  const both = quoted(`${stop!.command}; ${start!.command}`);
  const command = `log=$(mktemp) && { setsid --wait bash -pc ${both} </dev/null >"$log" 2>&1; ` +
    'code=$?; cat "$log"; rm -f "$log"; (exit $code); }';
  const failure = await callHost({ ...start!, command }, operation);
  if (failure === undefined) return;
  throw new OperationError(`Failed to restart ${daemonName(server)}: ${failure.reason}`, failure);
}

/** Stops a server that zoo.cfg no longer lists. `removesUnits` is for a host that has no other daemon. */
export async function retireServer(
  server: ServerDaemon,
  { former, removesUnits, ...operation }: Operation & { former: ZooCfg; removesUnits: boolean },
): Promise<void> {
  const { installation, output } = operation;
  const { host, id } = server;
  const calls = new HostCalls(operation);
  const ofUnits = { host, command: masterdCommand(["remove-units", "--local"], installation) };
  await calls.run([daemonCommand("stop", server, installation), ...removesUnits ? [ofUnits] : []]);
  const failure = calls.failureOf(host);
  if (failure) {
    throw new OperationError(`Failed to stop ${daemonName(server)}: ${failure.reason}`, failure);
  }
  const { dataDir = join(installation.homeDir, "state", `zookeeper-${id}`), dataLogDir } = former;
  const words = [withoutComments(retireScript), "masterd", `${id}`, dataDir, dataLogDir ?? dataDir];
  const move = `bash -pc ${words.map(quoted).join(" ")}`;
  // A closed server has a user of its own.
  if (!(await runShell(host, `${move} || sudo -n ${move}`, operation)).failure) return;
  output.printError(
    `[WARN] Cannot move the data of the former ${daemonName(server)} out of ${dataDir}.`,
  );
}

/**
 * Waits until these servers have one of the standings. With `source`, the ID of the former single server, it lets
 * empty servers vote as long as only that one has data.
 */
export async function awaitServers(
  ids: readonly number[],
  { standings = ["in-quorum"], source, ...operation }: MemberOperation & {
    standings?: readonly Standing["kind"][];
    source?: number;
  },
): Promise<void> {
  const { zooCfg, installation, output, signal } = operation;
  const late = (members: readonly SurveyedMember[]): SurveyedMember[] =>
    members.filter(({ server, standing }) =>
      ids.includes(server.id) && !standings.includes(standing.kind)
    );
  const survey = async (): Promise<SurveyedMember[]> => {
    const members = await surveyMembers(operation);
    const plan = planFor(members, { zooCfg, authority: "operator" });
    if (
      plan.kind === "vote" && plan.sources.length === 1 && plan.sources[0]!.server.id === source
    ) {
      await tellToVote(plan.voters, operation);
    }
    output.progress(
      late(members).length > 0 ? `waiting for ZooKeeper ${named(late(members))}` : "",
    );
    return members;
  };
  const timeoutMs = Math.max(MIN_WAIT_MS, readTimeouts(installation.environment).startMs);
  const members = await poll(survey, (members) => late(members).length === 0, {
    timeoutMs,
    intervalMs: INTERVAL_MS,
    signal,
  });
  if (late(members).length === 0) return;
  const advice = explainWait(members)?.advice ??
    "masterd quorum-status shows the servers, and masterd logs says why";
  throw new OperationError(
    `ZooKeeper ${named(late(members))} did not become ready within ${
      timeoutMs / 1000
    } seconds. ${advice}.`,
  );
}
