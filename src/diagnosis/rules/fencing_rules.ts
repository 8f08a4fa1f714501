/** Findings about claims and fencing. Their sentences include the remedy, because `masterd status` prints no advice. */
import { listedInFull } from "../../base/text/phrases.ts";
import { quoted } from "../../base/text/shell_word.ts";
import type { FencingStatus } from "../../supervisor/fencing/status.ts";
import { parsePlace } from "../collect/master_snapshot.ts";
import {
  type ClaimWait,
  claimWait,
  fenceAgent,
  mayReport,
  notedCleanups,
  possibleHolder,
} from "../open_claims.ts";
import { answering, type ClusterSnapshot, reportedLeaders } from "../snapshot.ts";
import { isSameName } from "../text.ts";
import { type Rule, rule, some } from "./finding.ts";
import { restartCommands } from "./remedies.ts";

const OF_WAITING = ["no-leader", "slow-start", "program-starting", "repeated-moves", "remarks"];
const OUTAGE = { severity: "critical", isLong: true, includesMaintenance: true } as const;
/** The repair may need a switchover or a restart, so these must not prevent one. */
const TOLERATED = { severity: "warning", isTolerated: true, isLong: true } as const;

const FALSE_CONFIRMATION =
  "Never confirm a host that is only paused or cut off: two copies would run";

export const FENCING_OUTAGE_RULES: readonly Rule[] = [
  rule({
    name: "fence-failed",
    ...OUTAGE,
    when: failedFencing,
    sentence: ({ host, cause }) =>
      `Fencing of ${host} fails, so nothing starts (${cause}). Repair the device or conf/fence/${host}, ` +
      `or let the master there run and clean up; or ${confirmation(host)}`,
    advice: () =>
      `The masters keep trying, and each reads its own copy of that file for each attempt. ${FALSE_CONFIRMATION}`,
    explains: [...OF_WAITING, "fence-pending", "fence-device-unusable"],
    leaves: ({ host }, snapshot) =>
      unusableDevices(snapshot).every((device) => isSameName(device.host, host))
        ? []
        : ["fence-device-unusable"],
  }),
  rule({
    name: "fence-pending",
    kind: "no-leader",
    ...OUTAGE,
    isTransient: true,
    when: (snapshot) => {
      const wait = claimWait(snapshot);
      return wait && !["disk", "cleanup", "lease"].includes(wait.for) ? wait : undefined;
    },
    sentence: (wait, snapshot) =>
      `${wait.elected} starts nothing, because ${wait.master} may still hold the service. ${
        nextStep(wait, snapshot)
      }`,
    advice: ({ master, for: awaited }) =>
      awaited === "agent"
        ? "Wait for the result of the fence agent"
        : awaited === "reset"
        ? `The service starts by itself. ${FALSE_CONFIRMATION}`
        : awaited === "operator"
        ? FALSE_CONFIRMATION
        : `The wait ends when the master ${master} runs and has cleaned up. ${FALSE_CONFIRMATION}`,
    explains: OF_WAITING,
  }),
  rule({
    name: "cleanup-pending",
    ...OUTAGE,
    isTransient: true,
    when: (snapshot) => {
      const wait = claimWait(snapshot);
      return wait?.for === "cleanup" ? wait : undefined;
    },
    sentence: ({ elected, master, problem }, snapshot) => {
      const { status } = answering(snapshot).find(({ name }) => isSameName(name, master)) ?? {};
      const reason = status?.command?.unfinished ?? problem;
      const remedy = mayReport(master, snapshot)
        ? "Fix the cause there, or reboot that host"
        : "Fix the cause there and start that master, which confirms it, or switch that host off";
      return `${elected} starts nothing, because the cleanup on ${master} has not succeeded` +
        `${reason ? ` (${reason})` : ""}. ${remedy}; or run \`masterd program start --force\`, ` +
        "which risks a second mount or a second copy";
    },
    advice: () =>
      "That master repeats its cleanup, and the service starts when it succeeds. For a mount, `fuser -vm DEVICE` as root " +
      "lists the processes that use it. After a failed stop action, undo the work of the unit, and run " +
      "`systemctl reset-failed UNIT`. A hook must exit with 0 if its failure is harmless. If it is only too slow, " +
      "raise masterd.jobmanager.after-stop-timeout, and restart that master",
    explains: [...OF_WAITING, "cleanup-unfinished"],
    leaves: ({ master }, snapshot) =>
      notedCleanups(snapshot).every(({ name }) => isSameName(name, master))
        ? []
        : ["cleanup-unfinished"],
  }),
  rule({
    name: "lease-pending",
    kind: "no-leader",
    ...OUTAGE,
    isTransient: true,
    when: (snapshot) => {
      const wait = claimWait(snapshot);
      return wait?.for === "lease" ? wait : undefined;
    },
    sentence: ({ elected, master, inMs = 0 }) =>
      `${elected} starts nothing, because ${master} has not released its leadership, and its lease may still run. ` +
      `The wait ends in ${Math.ceil(inMs / 1000)} s, or sooner if that master confirms its cleanup`,
    advice: () =>
      "The service starts by itself. If this happens without the loss of a host, check whether the disks " +
      "of the ZooKeeper servers stall, as during a backup, or whether a client deletes their nodes",
    explains: OF_WAITING,
  }),
  rule({
    name: "cleanup-unfinished",
    ...OUTAGE,
    isTransient: true,
    when: (snapshot) => some(notedCleanups(snapshot)),
    sentence: (notes) =>
      `The cleanup has not succeeded on ${
        listedInFull(notes.map(({ name, reason }) => `${name} (${reason})`))
      }, ` +
      "so the program or its resources may still be active there",
    advice: () =>
      "Release that on its host; for a mount, `fuser -vm DEVICE` as root lists the processes that use it. " +
      "Then start the master there, unless systemd does: it repeats the cleanup, and confirms it",
  }),
];

export const FENCE_DEVICE_UNUSABLE: Rule = rule({
  name: "fence-device-unusable",
  traits: ["always-notified"],
  ...TOLERATED,
  when: (snapshot) => some(unusableDevices(snapshot)),
  sentence: (devices) =>
    "The loss of a leader's host may need an operator: " +
    [...Map.groupBy(devices, ({ host }) => host)].map(([host, all]) =>
      `${
        listedInFull(all.map(({ name }) => name).sort())
      } cannot use the fence device of ${host} (${
        (all.find(({ lossNeeds }) => lossNeeds) ?? all[0]!).problem
      })${withoutProof(host, all.find(({ lossNeeds }) => lossNeeds)?.lossNeeds)}`
    ).sort().join("; "),
  advice: (devices) =>
    "Repair the device, or correct its file in conf/fence on all masters; they test it again each minute" +
    (devices.some(({ lossNeeds }) => lossNeeds)
      ? ". If the host has survived an `off`, follow docs/fencing.md#when-a-device-is-wrong"
      : ""),
});

export const FENCING_WARNING_RULES: readonly Rule[] = [
  FENCE_DEVICE_UNUSABLE,
  rule({
    name: "fence-doubt",
    ...TOLERATED,
    when: (snapshot) => some(answering(snapshot).filter(({ status }) => status.fencing?.doubt)),
    sentence: (masters) =>
      `${
        listedInFull(masters.map(({ name, status }) => `${name} (${status.fencing!.doubt})`))
      } cannot prove that ` +
      "its cleanup is complete, so a leader on another host will first fence it, also after a switchover",
    advice: () =>
      "Fix that cause, and reboot the host at a convenient time. After the reboot, takeovers no longer switch this host off",
  }),
  rule({
    name: "fencing-incomplete",
    traits: ["rollout"],
    ...TOLERATED,
    isTransient: true,
    includesMaintenance: true,
    when: whyIncomplete,
    sentence: (reason) => `Fencing is incomplete: ${reason}`,
    advice: (_, snapshot) =>
      withoutKey(snapshot).length > 0
        ? `Give all hosts the same version and configuration, and run ${restartCommands(snapshot)}`
        : whyUnknown(snapshot)
        ? "Give all masters the same conf/masters and conf/fence with `masterd apply`"
        : "The leader writes its claim as soon as it reaches ZooKeeper; if it does not, read its log",
  }),
];

/** Undefined without a fence agent. */
export function fencingSummary(
  snapshot: ClusterSnapshot,
): { agent: string; isComplete: boolean } | undefined {
  const agent = fenceAgent(snapshot);
  if (agent === undefined) return undefined;
  const hasClaim = answering(snapshot).some(({ status }) => status.fencing?.hasClaim) ||
    Boolean(snapshot.election.claims?.length);
  const isComplete = hasClaim && !whyIncomplete(snapshot) && !isLeaderUnfenceable(snapshot);
  return { agent, isComplete };
}

/** Each with the master that cannot use it. */
function unusableDevices(
  snapshot: ClusterSnapshot,
): (FencingStatus["devices"][number] & { name: string })[] {
  return answering(snapshot).flatMap(({ name, status }) =>
    (status.fencing?.devices ?? []).filter(({ problem }) => problem)
      .map((device) => ({ ...device, name }))
  );
}

function whyIncomplete(snapshot: ClusterSnapshot): string | undefined {
  if (fenceAgent(snapshot) === undefined) return undefined;
  const names = some(withoutKey(snapshot));
  if (names) return `masterd.jobmanager.fence-agent is not loaded on ${listedInFull(names)}`;
  const leader = reportedLeaders(snapshot).find(({ status }) => !status.fencing?.hasClaim);
  return whyUnknown(snapshot) ??
    (leader && `the leader, ${leader.name}, has no claim in ZooKeeper`);
}

/** Any master that answers can become the leader, and any other its successor. */
function whyUnknown(snapshot: ClusterSnapshot): string | undefined {
  const hosts = new Set(answering(snapshot).map(({ name }) => parsePlace(name).host));
  const sentences = [...hosts].sort().flatMap((host) => {
    const names = fencersOf(host, snapshot).filter(({ fencing: { devices, untested = [] } }) =>
      ![...devices.map((one) => one.host), ...untested].some((one) => isSameName(one, host))
    ).map(({ name }) => name).sort();
    return names.length === 0
      ? []
      : `no fence device for ${host} is known to ${listedInFull(names)}`;
  });
  return some(sentences)?.join("; ");
}

/** Another finding says why. */
function isLeaderUnfenceable(snapshot: ClusterSnapshot): boolean {
  return reportedLeaders(snapshot).some(({ name }) => {
    const { host } = parsePlace(name);
    return some(fencersOf(host, snapshot))?.every(({ fencing }) =>
      fencing.devices.some((one) => one.problem && isSameName(one.host, host))
    );
  });
}

function fencersOf(
  host: string,
  snapshot: ClusterSnapshot,
): { name: string; fencing: FencingStatus }[] {
  return answering(snapshot).flatMap(({ name, status: { fencing } }) =>
    fencing && !isSameName(parsePlace(name).host, host) ? { name, fencing } : []
  );
}

function withoutProof(host: string, lossNeeds: "operator" | "watchdog" | undefined): string {
  if (lossNeeds === undefined) return "";
  const need = lossNeeds === "watchdog"
    ? "the next leader relies on its watchdog, which can take until fence-wait has passed"
    : `nothing starts until you make sure that it is off, and run \`masterd fence confirm ${
      quoted(host)
    } --force\``;
  return `. That device gives no proof: if ${host} is lost while it leads, ${need}`;
}

function withoutKey(snapshot: ClusterSnapshot): string[] {
  return answering(snapshot)
    .filter(({ status: { role, fencing } }) =>
      !fencing && (role === "leader" || role === "standby")
    )
    .map(({ name }) => name).sort();
}

/** Between two turns, and during the first attempt of the next master, only the one that gave up knows the failure. */
function failedFencing(snapshot: ClusterSnapshot): { host: string; cause: string } | undefined {
  const [holder, wait] = [possibleHolder(snapshot), claimWait(snapshot)];
  const isTrying = wait
    ? wait.for === "agent" || wait.for === "answer"
    : !snapshot.election.pause && reportedLeaders(snapshot).length === 0;
  if (holder === undefined || !isTrying) return undefined;
  const { host } = parsePlace(holder);
  if (wait?.problem) return { host, cause: `${wait.elected}: ${wait.problem}` };
  const former = answering(snapshot).find(({ status }) => status.fitness?.code === "fencing");
  return former && { host, cause: `${former.name}: ${former.status.fitness!.reason}` };
}

function nextStep(wait: ClaimWait, { election }: ClusterSnapshot): string {
  const { host } = parsePlace(wait.master);
  if (wait.for === "agent") return `It is fencing ${host}`;
  if (wait.for === "reset") {
    return `${wait.problem ? `Its fencing has failed (${wait.problem}). ` : ""}The wait ends in ${
      Math.ceil((wait.inMs ?? 0) / 1000)
    } s, when the watchdog must have reset ${host}, or sooner if that master confirms its cleanup`;
  }
  if (wait.for === "operator") {
    return `It does not fence ${host}, because a master with another identity has answered at that address. ` +
      `To continue, ${confirmation(host, "the former machine")}`;
  }
  if (wait.for === "obstacle") {
    const remedy = election.pause
      ? "Run `masterd resume`"
      : election.programStop
      ? "Run `masterd program start`"
      : "Fix that";
    return `It does not fence ${host}, because it could not start afterwards: ${wait.obstacle}. ` +
      `${remedy}, or let the master there run and clean up`;
  }
  if (wait.inMs === undefined) return "It is asking that master";
  return `It fences ${host} in ${
    Math.ceil(wait.inMs / 1000)
  } s, unless that master confirms its cleanup. ` +
    `To continue sooner, ${confirmation(host)}`;
}

function confirmation(host: string, machine = "the host"): string {
  return `make sure that ${machine} is off, and run \`masterd fence confirm ${
    quoted(host)
  } --force\`, ` +
    "which otherwise risks a second copy";
}
