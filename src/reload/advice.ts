/** The commands that apply a set of changes. They work when an operator runs them as printed. */
import { listed } from "../base/text/phrases.ts";
import { printable } from "../base/text/printable.ts";
import { quoted } from "../base/text/shell_word.ts";
import { type Need, NEED_TEXTS, NEEDS, needsStop, type Setup } from "../config/change_needs.ts";
import { KEYS } from "../config/keys.ts";
import { localHostTest } from "../config/local_host.ts";
import { applyOf } from "../diagnosis/rules/remedies.ts";
import { type Change, isOfZooCfg, ZOO_CFG } from "./comparison.ts";

const ARCHIVE = "state.backup";
const STOP = "masterd stop-cluster";
const STOP_SERVERS = "masterd stop-zookeeper-quorum   # first stop its other services";
const START_SERVERS = "masterd start-zookeeper-quorum";
const IMPORT = `masterd state import ${ARCHIVE}`;
const START = "masterd start-cluster --wait";
/** The masters wait for each one of the former election. */
const CONFIRM = "If a former master was removed or renamed, or cannot be started, make sure " +
  "that it stays off, and run `masterd confirm-election --force`.";
const DATA_DIRECTORIES = [`${ZOO_CFG} (dataDir)`, `${ZOO_CFG} (dataLogDir)`];
const PLACE_OF_STATE: readonly string[] = [KEYS.quorum, KEYS.root, KEYS.clusterId]
  .map(({ name }) => name);

/** What applies all of these changes; undefined if there are none. */
export function greatestNeed(changes: readonly Change[]): Need | undefined {
  return NEEDS.findLast((need) => changes.some(({ needs }) => needs === need));
}

/** A sentence about the changes that need the most. */
export function describeChanges(changes: readonly Change[]): string {
  const need = greatestNeed(changes)!;
  const names = new Set(changes.filter(({ needs }) => needs === need).map(({ name }) => name));
  return printable(`The change of ${listed([...names])} needs ${NEED_TEXTS[need]}`);
}

/** That sentence with its remedy: `masterd apply`, or numbered steps for what that command refuses. */
export function adviceFor(changes: readonly Change[], wanted: Setup): string {
  if (!changes.some(needsStop)) {
    return `${describeChanges(changes)}: ${commandFor(changes, wanted)}`;
  }
  if (!changes.some(needsSteps)) {
    return `${describeChanges(changes)}. Undo it, or run masterd apply --stop. ` +
      "Like stop-cluster and start-cluster, that interrupts the service.";
  }
  const steps = stepsFor(changes, wanted);
  return [
    `${describeChanges(changes)}. Undo it, or follow these steps, which interrupt the service:`,
    ...steps.map((step, index) => printable(`  ${index + 1}. ${step}`)),
  ].join("\n");
}

/** `masterd apply` changes the members of the ensemble only while it runs. */
function needsSteps({ name, needs }: Change): boolean {
  return needs === "move" || needs === "stop" && name.startsWith(`${ZOO_CFG} (server.`);
}

function commandFor(changes: readonly Change[], { configuration, masters, zooCfg }: Setup): string {
  const restartsMasters = changes.some((one) => one.needs !== "reload" && !isOfZooCfg(one));
  const count = configuration.highAvailability.mode.kind === "none" ? 1 : masters?.length;
  const { command, risk } = applyOf({
    masters: restartsMasters ? count : undefined,
    servers: greatestNeed(changes) === "servers" ? zooCfg?.servers.length : undefined,
  });
  return `masterd ${command}${risk}`;
}

/** Steps that are commands can be pasted into a shell. */
function stepsFor(changes: readonly Change[], wanted: Setup): string[] {
  const { isManaged } = wanted.configuration;
  const moved = changes.filter(({ needs }) => needs === "move");
  const isOfServers = (change: Change) =>
    isOfZooCfg(change) || change.name === KEYS.zookeeperServer.name;
  const stopsServers = changes.some(isOfServers);
  const change = [
    ...stopsServers ? [STOP_SERVERS] : [],
    ...directorySteps(moved),
    ...hasOtherHosts(wanted) ? ["masterd deploy-cluster"] : [],
  ];
  if (moved.some((one) => isOfServers(one) && !DATA_DIRECTORIES.includes(one.name))) {
    // Only the former files can start the servers that have the state.
    return [
      "Undo the change for now.",
      ...[STOP, START_SERVERS, exportStep([])],
      "Make the change again.",
      ...change.toSpliced(1, 0, "On the host of each server, move its data directory away."),
      ...[START_SERVERS, IMPORT, START, CONFIRM],
    ];
  }
  const ofState = stateSteps(moved, wanted);
  // start-cluster starts managed servers, and stop-cluster leaves the others running.
  const startsServers = isManaged ? ofState.length > 0 : stopsServers;
  const isNewElection = moved.some(({ name }) => PLACE_OF_STATE.includes(name));
  return [
    ...[STOP, ...change, ...startsServers ? [START_SERVERS] : [], ...ofState, START],
    ...isNewElection ? [CONFIRM] : [],
  ];
}

function directorySteps(moved: readonly Change[]): string[] {
  return [
    ...moved.some(({ name }) => DATA_DIRECTORIES.includes(name))
      ? ["On the host of each server, move its data into the new directory."]
      : [],
    ...moved.filter(({ name }) => name === KEYS.identityDir.name).map(({ former }) =>
      `On each master, move the files masterd-* from ${former} into the new directory.`
    ),
  ];
}

/** conf already names the new place, so options name the former one. */
function stateSteps(moved: readonly Change[], { configuration }: Setup): string[] {
  const ofState = moved.filter(({ name }) =>
    PLACE_OF_STATE.includes(name) || name === KEYS.storageDir.name
  );
  if (ofState.length === 0) return [];
  const options = ofState.map(({ name, former }) => `-D ${quoted(`${name}=${former}`)}`);
  if (ofState.some(({ name }) => PLACE_OF_STATE.includes(name))) {
    // A change that is undone meets the state that the first change has left behind.
    return [exportStep(options), `${IMPORT}   # to replace an older state there, add --force`];
  }
  const { scheme, path, url } = configuration.highAvailability.storageDir!;
  return [`masterd state move ${quoted(scheme === "file" ? path : url)} ${options.join(" ")}`];
}

function exportStep(options: readonly string[]): string {
  const command = ["masterd state export", ARCHIVE, ...options].join(" ");
  return `${command}   # if there is no state, omit the import`;
}

/** Otherwise deploy-cluster would fail. */
function hasOtherHosts({ masters = [], workers = [], zooCfg }: Setup): boolean {
  const isLocal = localHostTest();
  return [...masters, ...workers, ...zooCfg?.servers ?? []].some(({ host }) => !isLocal(host));
}
