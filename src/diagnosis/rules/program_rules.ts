import { listedInFull } from "../../base/text/phrases.ts";
import {
  actingLeader,
  answering,
  type ClusterSnapshot,
  leaderName,
  seenElection,
} from "../snapshot.ts";
import { describePause } from "../text.ts";
import { commandLog, commandOf } from "./command.ts";
import { type Rule, rule, some, WAIT } from "./finding.ts";
import { judgeService } from "../service.ts";

/** Findings about what operators have done to the program and its files. */
export const PROGRAM_RULES: readonly Rule[] = [
  rule({
    name: "program-stopped",
    traits: ["requested"],
    severity: "warning",
    isTolerated: true,
    // Without ZooKeeper, only the masters remember the stop.
    when: (snapshot) =>
      seenElection(snapshot)?.programStop || namesWith(snapshot, ["stopped"]).length > 0 ||
      undefined,
    sentence: (_, snapshot) => {
      const stop = seenElection(snapshot)?.programStop;
      const active = namesWith(snapshot, ["starting", "running", "stopping"]);
      const subject = stop?.unit ? `${stop.unit} and the units after it are` : "The program is";
      return `${subject} stopped ${stop ? describePause(stop) : "by an operator"}` +
        (active.length > 0
          ? `, but ${stop?.unit ? "units are still changing" : "has not exited yet"} on ${
            listedInFull(active)
          }`
          : "") +
        `: no master starts ${stop?.unit ? "them" : "it"} until \`masterd program start\``;
    },
    advice: () => "Run `masterd program start` when it should run again",
  }),
  rule({
    name: "program-starting",
    severity: "warning",
    isTransient: true,
    // A new leader is published only when its program is ready, and a restart after a failure is counted.
    when: (snapshot) => {
      const leader = actingLeader(snapshot);
      const { kind, isReady, restarts } = (leader && commandOf(leader.status)) ?? {};
      return restarts === 0 && (kind === "starting" || isReady === false) ? leader : undefined;
    },
    sentence: ({ name }) => `The program on ${name} was started on request, and is not ready yet`,
    advice: ({ name, status }) => `${WAIT} read ${commandLog(name, status)}`,
  }),
  rule({
    name: "validation-failing",
    traits: ["always-notified"],
    severity: "warning",
    // Operations run the validation themselves, so that they show its output, and --no-validate suffices.
    isTolerated: true,
    when: (snapshot) => some(answering(snapshot).filter(({ status }) => status.validationProblem)),
    sentence: (masters) =>
      "The program may not start after a restart or failover: masterd.jobmanager.validate fails " +
      [...Map.groupBy(masters, ({ status }) => status.validationProblem)]
        .map(([problem, all]) =>
          `on ${listedInFull(all.map(({ name }) => name).sort())} (${problem})`
        )
        .sort().join(", and "),
    advice: () =>
      "Correct the program's files on those hosts; the masters repeat the test by themselves. " +
      "Its output is in doctor's report and in the log of each master",
  }),
];

/** Replaces "All is well", for example while a published leader stops its command for a switchover. */
export const SERVICE_DOWN: Rule = rule({
  name: "service-down",
  traits: ["never-notified"],
  severity: "critical",
  isTransient: true,
  when: (snapshot) => judgeService(snapshot).state === "down" ? leaderName(snapshot) : undefined,
  sentence: (leader) =>
    `${leader} leads, but does not serve; a restart or a move may be in progress`,
  advice: () => `${WAIT} read the log of that master`,
});

function namesWith(snapshot: ClusterSnapshot, kinds: readonly string[]): string[] {
  return answering(snapshot).filter(({ status }) => kinds.includes(status.command?.kind ?? ""))
    .map(({ name }) => name);
}
