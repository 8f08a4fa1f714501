import assert from "node:assert/strict";
import type { Finding, Severity } from "../../../../src/diagnosis/rules/finding.ts";
import type { MasterAnswer } from "../../../../src/diagnosis/snapshot.ts";
import {
  ChangeDetector,
  judge,
  NOTHING_ANNOUNCED,
  type Observation,
} from "../../../../src/master/notify/changes.ts";
import {
  cluster,
  election,
  LEADER,
  master,
  PAUSE,
  type Reported,
  reports,
  silent,
  UNREACHABLE,
  withStandby,
} from "../../../support/examples/snapshots.ts";
import { judgeService, unknownService } from "../../../../src/diagnosis/service.ts";
import { createEvent, type NotifyEvent } from "../../../../src/master/notify/event.ts";

const leader = (name: string) => ({ sessionId: name, name, epoch: "7" });
const verdict = (name: string, severity: Severity): Partial<Observation> => ({
  findings: [{ name, severity, sentence: name, advice: null } satisfies Finding],
  problems: severity === "ok" ? [] : [name],
});
const WELL = verdict("well", "ok");
const MISSING = verdict("masters-missing", "warning");
const NONE = { ...verdict("no-leader", "critical"), leadership: { kind: "none" } } as const;
const DOWN = { ...unknownService(""), state: "down", sentence: "The service is down" } as const;
const OF_STANDBY = { findings: undefined, reportsVerdict: false, service: unknownService("") };
const ledBy = (name: string) => ({ leadership: { kind: "own", leader: leader(name) } } as const);
const severities = (events: NotifyEvent[]) => events.map(({ severity }) => severity);

/** Returns a function that observes one state for some seconds, and returns the subjects of the events. */
function observer(
  events: NotifyEvent[] = [],
): (state: Partial<Observation>, seconds: number, reporter?: number) => string[] {
  const detectors = [0, 1, 2].map(() => new ChangeDetector());
  let [announced, now] = [
    { ...NOTHING_ANNOUNCED, leader: leader("a") } as typeof NOTHING_ANNOUNCED,
    0,
  ];
  return (state, seconds, reporter = 0) => {
    const detector = detectors[reporter]!;
    const leadership = { kind: "own", leader: leader("a") } as const;
    const observation = {
      leadership,
      service: judgeService(cluster()),
      findings: undefined,
      problems: [],
      reportsVerdict: true,
      ...state,
    };
    const subjects = [];
    for (const end = now + seconds * 1000; now < end; now += 500) {
      for (const other of detectors.filter((one) => one !== detector)) {
        other.observe({ ...observation, ...OF_STANDBY }, announced, now);
      }
      const kind = detector.observe(observation, announced, now);
      if (kind === undefined) continue;
      const change = detector.describe(kind, observation, announced);
      announced = change.announced;
      detector.reported(kind, announced, now);
      events.push(createEvent({ ...change.facts, id: "1", clusterId: "c", reportedBy: "a" }));
      subjects.push(change.subject);
    }
    return subjects;
  };
}

Deno.test("a failover with a restarted master is one event", () => {
  const see = observer();
  const leadership = { kind: "own", leader: leader("b") } as const;
  assert.deepEqual([see(WELL, 60), see(NONE, 2)], [[], []]);
  assert.deepEqual(see({ ...MISSING, leadership }, 2), ["leader-7"]);
  assert.deepEqual(see({ ...WELL, leadership }, 60), []);
});

Deno.test("the lack of a leader is one event, and its end is reported, also for the same leader", () => {
  const see = observer();
  assert.deepEqual(see(NONE, 60), ["no-leader"]);
  assert.deepEqual(see(WELL, 60), ["leader-7", "ok-well"]);
});

Deno.test("a standby reports a leader that answers and has not reported itself", () => {
  const see = observer();
  assert.deepEqual(see({ leadership: { kind: "unconfirmed", leader: leader("b") } }, 60), []);
  assert.deepEqual(see({ leadership: { kind: "unknown" } }, 60), []);
  const other = { leadership: { kind: "other", leader: leader("b") } } as const;
  assert.deepEqual([see(other, 1), see(other, 60)], [[], ["leader-7"]]);
  assert.deepEqual(see({ ...other, ...MISSING, reportsVerdict: false }, 60), []);
});

Deno.test("a crash of the command is reported immediately", () => {
  assert.deepEqual(observer()(verdict("command-failing", "critical"), 0.5), [
    "critical-command-failing",
  ]);
});

Deno.test("a verdict that flaps quickly is reported once", () => {
  const see = observer();
  const events = Array.from({ length: 50 }, () => [see(MISSING, 2), see(WELL, 3)]).flat(2);
  assert.deepEqual(events, ["warning-masters-missing"]);
  assert.deepEqual(see(WELL, 5), ["ok-well"]);
});

Deno.test("a verdict that flaps slowly is reported three times, and then its final end", () => {
  const see = observer();
  const events = Array.from({ length: 10 }, () => [see(MISSING, 10), see(WELL, 20)]).flat(2);
  assert.equal(events.length, 5);
  assert.deepEqual(see(verdict("no-quorum", "critical"), 6), ["critical-no-quorum"]);
  assert.deepEqual(see(WELL, 6), ["ok-well"]);
});

Deno.test("the rate limit skips leaders, but not the last one", () => {
  const see = observer();
  const led = (
    name: number,
  ) => ({ leadership: { kind: "own", leader: leader(`${name}`) } } as const);
  assert.equal(Array.from({ length: 40 }, (_, name) => see(led(name), 0.5)).flat().length, 20);
  assert.deepEqual(see(led(39), 30), ["leader-7"]);
});

Deno.test("a pause does not hide a lost standby, and a failed notification causes no other", () => {
  const names = (facts: Parameters<typeof cluster>[0]) =>
    judge(cluster(facts)).findings!.map(({ name }) => name);
  const masters = [LEADER, master("b:8081", silent())];
  assert.deepEqual(names({ election: election({ pause: PAUSE }), masters }), [
    "masters-missing",
    "paused",
  ]);
  assert.deepEqual(names(withStandby({ notifyProblem: "down" })), ["well"]);
});

Deno.test("the loss of a second master is an event, and so is its return", () => {
  const see = observer();
  const without = (...names: string[]) =>
    judge(cluster({ masters: [LEADER, ...names.map((name) => master(name, silent()))] }));
  for (const names of [["b:8081"], ["b:8081", "c:8081"], ["b:8081"]]) {
    assert.deepEqual(see(without(...names), 600), ["warning-masters-missing"]);
  }
});

Deno.test("a change of the service alone is an event, also after the event of a new leader", () => {
  const see = observer();
  const service = unknownService("why");
  const leadership = { kind: "own", leader: leader("b") } as const;
  assert.deepEqual(see({ ...WELL, leadership, service }, 1), ["leader-7"]);
  assert.deepEqual(see({ ...WELL, leadership }, 60), ["ok-well"]);
  assert.equal(see({ ...MISSING, leadership }, 60).length, 1);
  assert.equal(see({ ...MISSING, leadership, service }, 60).length, 1);
});

Deno.test("the severity is not ok while the service is down or unknown", () => {
  const see = observer();
  see(MISSING, 10);
  assert.deepEqual([see(WELL, 4.5), see({ ...WELL, service: DOWN }, 1)], [[], []]);
  assert.deepEqual(see({ ...WELL, service: DOWN }, 60), ["critical-service-down"]);
  assert.deepEqual(see({ ...WELL, service: unknownService("") }, 60), ["warning-service-unknown"]);
  assert.deepEqual(see(WELL, 6), ["ok-well"]);
});

Deno.test("the summary has the state and the main cause in 200 characters", () => {
  const events: NotifyEvent[] = [];
  const service = { ...DOWN, sentence: "detail ".repeat(60) };
  observer(events)({ ...verdict("cause ".repeat(40), "critical"), service }, 6);
  const [{ summary, message }] = events as [NotifyEvent];
  assert.match(summary, /^The service is down\.( cause)+…$/);
  assert.ok(summary.length <= 200 && message.length > 600);
});

Deno.test("an operation that goes well sends only info and ok, also with a slow start", () => {
  const events: NotifyEvent[] = [];
  const see = observer(events);
  see(verdict("configuration-not-applied", "warning"), 60);
  for (const name of ["servers-missing", "masters-missing", "different-versions"]) {
    assert.deepEqual(see({ ...verdict(name, "warning"), isOperating: true }, 30), []);
  }
  assert.deepEqual(see({ ...NONE, service: DOWN, isOperating: true }, 60), ["no-leader"]);
  see({ ...MISSING, ...ledBy("b"), isOperating: true }, 30, 1);
  see({ ...MISSING, ...ledBy("b") }, 3, 1);
  see({ ...WELL, ...ledBy("b") }, 30, 1);
  assert.deepEqual(severities(events), ["info", "info", "info", "ok"]);
});

Deno.test("what a failed operation leaves behind is reported with its real severity", () => {
  for (
    const [state, expected] of [
      [MISSING, ["verdict warning"]],
      [{ ...NONE, service: DOWN }, ["no-leader info", "no-leader critical"]],
    ] as const
  ) {
    for (const isStuck of [false, true]) {
      const events: NotifyEvent[] = [];
      const see = observer(events);
      see({ ...state, isOperating: true }, 30);
      see({ ...state, isOperating: isStuck }, isStuck ? 600 : 6);
      assert.deepEqual(events.map(({ event, severity }) => `${event} ${severity}`), expected);
    }
  }
});

Deno.test("an operation does not hide a failure", () => {
  const during = (name: string, severity: Severity) =>
    observer()({ ...verdict(name, severity), isOperating: true }, 6);
  assert.deepEqual(during("host-down", "warning"), ["warning-host-down"]);
  assert.deepEqual(during("command-failing", "critical"), ["critical-command-failing"]);
});

Deno.test("drift becomes a warning if it lasts, and a pause does not", () => {
  assert.deepEqual(observer()(verdict("configuration-differs", "warning"), 3600), [
    "info-configuration-differs",
    "warning-configuration-differs",
  ]);
  assert.deepEqual(observer()(verdict("paused", "warning"), 3600), ["info-paused"]);
});

for (const kind of ["unpublished", "published", "briefly up"]) {
  Deno.test(`a day of turns of masters that are ${kind} sends few events, and its end`, () => {
    const events: NotifyEvent[] = [];
    const see = observer(events);
    for (let turn = 0; turn < 86_400 / 20; turn++) {
      const [led, reporter] = kind === "unpublished" ? [NONE, 0] : [ledBy(`${turn}`), turn % 3];
      const problems = ["command-failing", `command-failing ${turn % 3}`];
      const failing = {
        ...led,
        ...verdict("command-failing", "critical"),
        problems,
        service: DOWN,
      };
      see(kind === "briefly up" ? { ...led, ...WELL } : failing, 7, reporter);
      see(failing, 7, reporter);
      see({ ...NONE, service: DOWN }, 6);
    }
    assert.ok(events.length <= 30, `${events.length} events`);
    assert.equal(events.at(-1)!.service!.state, "down");
    const worse = { ...NONE, ...verdict("no-quorum", "critical"), service: DOWN };
    assert.equal(see(worse, 6).length, 1);
    assert.deepEqual(see({ ...WELL, ...ledBy("b") }, 27, 1), ["leader-7", "ok-well"]);
    assert.deepEqual(see({ ...NONE, service: DOWN }, 6), ["no-leader"]);
    assert.deepEqual(see(WELL, 6), ["leader-7", "ok-well"]);
  });
}

Deno.test("a leader without a standby does not count as a missing master", () => {
  const masters = [LEADER, master("b:8081", silent())];
  const { problems } = judge(cluster({ election: election({ queue: [] }), masters }));
  assert.deepEqual(problems, ["masters-missing", "masters-missing b:8081"]);
});

Deno.test("each loss of files is an event, also while an earlier one is reported", () => {
  const see = observer();
  for (const filesLeftBehind of [["/srv/data.1"], ["/srv/data.1", "/srv/data"]]) {
    assert.deepEqual(see(judge(cluster(withStandby({ filesLeftBehind }))), 600), [
      "warning-files-left-behind",
    ]);
  }
});

Deno.test("a failing validation is an event, also behind another warning", () => {
  const see = observer();
  const withMissing = (status: Parameters<typeof withStandby>[0]) =>
    judge(cluster({ masters: [...withStandby(status).masters!, master("c:8081", silent())] }));
  assert.equal(see(withMissing({}), 600).length, 1);
  assert.equal(see(withMissing({ validationProblem: "its exit code is 1" }), 600).length, 1);
});

Deno.test("an invalid configuration on disk is a warning at once, also after other drift", () => {
  const events: NotifyEvent[] = [];
  const see = observer(events);
  for (const needs of ["reload", "correction"] as const) {
    const configuration = { ignored: [], unapplied: [{ name: "rest.port", needs }] };
    see(judge(cluster({ masters: [{ ...LEADER, configuration }, master("b:8081")] })), 6);
  }
  assert.deepEqual(severities(events), ["info", "warning"]);
  assert.match(events[1]!.summary, /is invalid on a:8081/);
});

function warnings(...problems: string[]): Partial<Observation> {
  const names = problems.filter((one) => !one.includes(" "));
  return { findings: names.flatMap((name) => verdict(name, "warning").findings!), problems };
}

Deno.test("a warning that was sent before does not make planned work a warning", () => {
  for (const old of ["certificate-expiring", "host-down", "unit-mismatch"]) {
    const events: NotifyEvent[] = [];
    const see = observer(events);
    see(warnings(old), 700);
    assert.equal(events.splice(0).at(-1)!.severity, "warning");
    see(warnings("paused", old), 30);
    see(warnings(old), 30);
    see(warnings(old, "configuration-not-applied"), 30);
    see({ ...NONE, service: DOWN, isOperating: true }, 30);
    see({ ...warnings(old), ...ledBy("b") }, 700, 1);
    assert.deepEqual(severities(events), Array(6).fill("info"), old);
  }
});

Deno.test("planned work hides no warning that is new, has spread, or has returned", () => {
  const events: NotifyEvent[] = [];
  const see = observer(events);
  const one = ["masters-missing", "masters-missing b"];
  for (
    const [problems, seconds, severity] of [
      [one, 6, "warning"],
      [[...one, "paused"], 6, "info"],
      [[...one, "masters-missing c", "paused"], 6, "warning"],
      [["paused"], 70, "info"],
      [[...one, "configuration-differs"], 6, "warning"],
      [["configuration-differs"], 70, "info"],
      [["configuration-differs"], 600, "warning"],
    ] as const
  ) {
    see(warnings(...problems), seconds);
    assert.deepEqual(severities(events.splice(0)), [severity], problems.join());
  }
});

/** What a:8081 sees if only its own ZooKeeper server replies. */
function withoutQuorum(own: Reported, other: MasterAnswer = silent()): Partial<Observation> {
  const state = { kind: "unreachable", reason: "timeout", isSilent: true } as const;
  const snapshot = cluster({
    election: UNREACHABLE,
    masters: [
      master("a:8081", reports({ ...own, connection: "suspended" })),
      master("b:8081", other),
    ],
    servers: [
      { name: "a:2181", state: { kind: "not-serving" } },
      { name: "b:2181", state },
      { name: "c:2181", state },
    ],
  });
  return {
    ...own.role === "leader" ? ledBy("a") : NONE,
    ...judge(snapshot),
    service: judgeService(snapshot),
  };
}

Deno.test("a master that reaches nobody sends one verdict and no-leader, and more only for a new danger", () => {
  const events: NotifyEvent[] = [];
  const see = observer(events);
  assert.deepEqual(see(withoutQuorum({ role: "leader" }), 10), ["critical-no-quorum"]);
  assert.match(events[0]!.summary, /Either a is cut off, or the other hosts are down/);
  assert.deepEqual(see({ ...withoutQuorum({ role: "leader" }), service: DOWN }, 10), []);
  assert.deepEqual(see(withoutQuorum({}), 600), ["no-leader"]);
  const command = { kind: "idle", unfinished: "the after-stop hook failed" };
  assert.deepEqual(see(withoutQuorum({ command }), 600), ["critical-command-not-stopped"]);
  assert.deepEqual(see(withoutQuorum({}), 600), []);
  assert.deepEqual(see(WELL, 60), ["leader-7", "ok-well"]);
});

Deno.test("a master that reaches another one again reports that the quorum is really lost", () => {
  const events: NotifyEvent[] = [];
  const see = observer(events);
  see(withoutQuorum({}), 60);
  assert.deepEqual(see(withoutQuorum({}, reports({ connection: "suspended" })), 60), [
    "critical-no-quorum",
  ]);
  assert.match(events.at(-1)!.summary, /^The service is down\. ZooKeeper has no quorum/);
});

Deno.test("planned work does not shorten the time for which another problem must last", () => {
  const planned = verdict("maintenance-without-reserve", "warning");
  const both = {
    findings: [...MISSING.findings!, ...planned.findings!],
    problems: [...MISSING.problems!, ...planned.problems!],
  };
  const events: NotifyEvent[] = [];
  const see = observer(events);
  see(planned, 4);
  see(both, 2);
  see(planned, 60);
  assert.deepEqual(severities(events), ["info"]);
  assert.deepEqual(see(both, 6), ["warning-masters-missing"]);
});

Deno.test("an operation excuses an unlisted leader only if that leader has the same list", () => {
  const unlisted = { ...verdict("merged-clusters", "critical"), isOperating: true };
  const ofAnother = { ...unlisted, leadership: { kind: "other", leader: leader("a") } } as const;
  assert.deepEqual(observer()(ofAnother, 6), ["critical-merged-clusters"]);
  const see = observer();
  assert.deepEqual(see(unlisted, 60), []);
  assert.deepEqual(see({ ...unlisted, isOperating: false }, 6), ["critical-merged-clusters"]);
});
