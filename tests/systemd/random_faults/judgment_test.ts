import assert from "node:assert/strict";
import { protectsMount } from "./expectations.ts";
import { judge } from "./judgment.ts";
import { type Effect, type Facts, limitsFor, RunRecord } from "./record.ts";
import type { StepName } from "./situation.ts";
import { type Part, PARTS } from "./unit_group.ts";

/** Host 1 serves until second 100, and host 2 from second `resumesAt` until 300. */
function move(
  {
    resumesAt = 101,
    version = "1.1",
    lostCounts = 0,
    epoch = "2",
    host = 2,
    writesUntil = Infinity,
    hasUnits = false,
  } = {},
): RunRecord {
  const record = new RunRecord();
  const setup = {
    form: "tarball" as const,
    masters: [1, 2, 3],
    hasCommand: true,
    hasUnits,
    hasHooks: true,
    hasFiles: true,
    hasAddress: true,
    hasCheck: true,
    hasNotifications: true,
    hasEarlierRelease: false,
  };
  record.add("run", { seed: 1, setup, limits: limitsFor(3300) }, 0);
  const serve = (second: number, answer: Omit<Facts["answer"], "askedAt">): void => {
    record.add("answer", { ...answer, askedAt: second * 1000 }, second * 1000);
    if (second > writesUntil) return;
    record.add("write", { instance: answer.instance, count: second }, second * 1000);
  };
  for (let second = 0; second <= 100; second++) {
    serve(second, { host: 1, instance: "a", epoch: "1", version: "1.1", count: second });
  }
  record.add("miss", { host: 1 }, 100_200);
  for (let second = resumesAt; second <= 300; second++) {
    serve(second, { host, instance: "b", epoch, version, count: second - lostCounts });
  }
  return record;
}

function suffer(record: RunRecord, name: StepName): RunRecord {
  record.add("conditions", { conditions: [{ name, host: 1 }] }, 100_000);
  return record;
}

function operate(
  record: RunRecord,
  effect: Effect,
  facts: Partial<Facts["operation"]> = {},
): RunRecord {
  const operation = {
    command: "masterd",
    from: 99_000,
    to: 101_000,
    code: 0,
    output: "",
    defects: [],
  };
  record.add("operation", { ...operation, effect, ...facts }, 104_000);
  return record;
}

function say(record: RunRecord, second: number, facts: Partial<Facts["status"]>): RunRecord {
  record.add(
    "status",
    { host: 3, startedAt: 0, severity: "warning", sentence: "", ...facts },
    second * 1000,
  );
  return record;
}

function list(record: RunRecord, ...entries: Partial<Facts["leadership"]>[]): RunRecord {
  for (const entry of entries) {
    record.add("leadership", {
      host: 1,
      epoch: "1",
      publishedAt: 0,
      gapMs: null,
      cause: "",
      ...entry,
    });
  }
  return record;
}

/** Unless the test has given a history, that lists both hosts with a gap of unknown length. */
function assertBreaks(record: RunRecord, ...rules: string[]): void {
  if (record.all("leadership").length === 0) {
    const publishedAt = record.all("answer").find(({ host }) => host === 2)!.at;
    list(record, {}, { host: 2, publishedAt });
  }
  assert.deepEqual(judge(record).map(({ rule }) => rule), rules);
}

Deno.test("judge() accepts a switchover that keeps its promise", () => {
  assertBreaks(operate(move(), { host: 2, isPromised: true }));
});

Deno.test("judge() reports every violation, but a lasting one only once", () => {
  const record = move({ epoch: "0" });
  record.add("start", { instance: "a", isSecond: false }, 0);
  record.add("start", { instance: "b", isSecond: true }, 101_000);
  for (const at of [101_000, 101_100]) record.add("holders", { hosts: [1, 2] }, at);
  record.add("write", { instance: "b", count: 300 }, 301_000);
  record.add("wait", { subject: "service", from: 0, isMet: false }, 60_000);
  assertBreaks(record, "one copy", "one copy", "one copy", "state is kept", "in time");
});

Deno.test("judge() lets only a fault lose files, and only their last changes", () => {
  assertBreaks(move({ lostCounts: 1 }), "files are kept");
  assertBreaks(suffer(move({ lostCounts: 2 }), "power_off"));
  assertBreaks(suffer(move({ lostCounts: 20 }), "power_off"), "files are kept");
});

Deno.test("judge() holds exit code 0 to its effect, unless a fault came in between", () => {
  for (const effect of [{ host: 3 }, { formerHost: 2 }, { version: ".2" }, { isStopped: true }]) {
    assertBreaks(operate(move(), effect), "exit code 0");
    assertBreaks(operate(move(), effect, { code: 75 }), "failed operation");
    assertBreaks(operate(suffer(move(), "crash"), effect));
  }
  assertBreaks(operate(move({ resumesAt: 110 }), {}), "exit code 0");
  assertBreaks(operate(move(), { isRestarted: true }, { from: 101_000 }), "exit code 0");
  assertBreaks(
    operate(suffer(move(), "failing_hook"), {}, { defects: ["mounted"] }),
    "exit code 0",
  );
});

Deno.test("judge() expects the same version from a switchover after a status without findings", () => {
  assertBreaks(operate(move({ version: "1.2" }), { isPromised: true }), "no findings");
  assertBreaks(
    operate(move(), { isPromised: true }, { code: 1 }),
    "failed operation",
    "no findings",
  );
  assertBreaks(operate(move({ version: "1.2" }), {}));
});

Deno.test("judge() gives status time to notice a change, and then compares it with the client", () => {
  assertBreaks(say(move({ resumesAt: 200 }), 105, { severity: "ok" }));
  assertBreaks(say(move({ resumesAt: 200 }), 150, { service: "unknown" }));
  assertBreaks(say(move({ resumesAt: 200 }), 150, { severity: "ok" }), "true status");
  assertBreaks(say(move(), 150, { service: "down" }), "true status");
  assertBreaks(say(move(), 150, { service: "up", leader: 1 }), "true status");
});

Deno.test("judge() expects the last notification to name the host that serves", () => {
  const notified = (leaders: number[], record = move()): RunRecord => {
    for (const leader of leaders) {
      const event = {
        host: leader,
        event: "leader",
        severity: "info",
        message: "",
        isAccepted: true,
      };
      record.add("notification", { ...event, leader }, 110_000);
    }
    return say(record, 180, {});
  };
  assertBreaks(notified([1, 2]));
  assertBreaks(notified([2, 1]), "true notification");
  assertBreaks(notified([1], move({ resumesAt: 200 })), "true notification");
});

Deno.test("judge() lets history shorten an outage by at most one check interval", () => {
  const listed = (gapMs: number | null): RunRecord =>
    list(say(move({ resumesAt: 108 }), 250, {}), {}, { host: 2, publishedAt: 108_000, gapMs });
  assertBreaks(listed(6800));
  assertBreaks(listed(null));
  assertBreaks(listed(6700), "true history");
});

Deno.test("judge() accepts the report of an outage only if there was one", () => {
  const alarmed = (at: number): RunRecord => {
    const record = move();
    const event = { host: 2, event: "verdict", severity: "warning", message: "", isAccepted: true };
    record.add("notification", { ...event, service: "down" }, at);
    return record;
  };
  assertBreaks(alarmed(110_000));
  assertBreaks(alarmed(200_000), "no false alarm");
});

Deno.test("judge() expects the outages within a leadership, and each time of service, in the history", () => {
  const restart = (): RunRecord => say(move({ resumesAt: 108, host: 1 }), 250, {});
  const outage = { from: 100_100, until: 108_000, downMs: 7900 };
  assertBreaks(list(restart(), { outages: [outage] }));
  assertBreaks(list(restart(), {}), "true history");
  assertBreaks(list(restart(), { outages: [{ ...outage, downMs: 3000 }] }), "true history");
  assertBreaks(list(say(move(), 250, {}), { outages: [outage] }), "complete history");
});

Deno.test("judge() excuses a missing outage only by a fault of its own host at that time", () => {
  const unlisted = (name: StepName, host: number, second: number): RunRecord => {
    const record = list(say(move({ resumesAt: 108, host: 1 }), 250, {}), {});
    record.add("conditions", { conditions: [{ name, host }] }, second * 1000);
    record.add("conditions", { conditions: [] }, 130_000);
    return record;
  };
  assertBreaks(unlisted("slow_link", 1, 100));
  assertBreaks(unlisted("slow_link", 3, 100), "true history");
  assertBreaks(unlisted("crash", 1, 109));
  assertBreaks(unlisted("crash", 1, 115), "true history");
  assertBreaks(unlisted("restart_daemon", 1, 109), "true history");
});

Deno.test("judge() lets a stalled disk neither stop the service nor keep the address", () => {
  const record = suffer(move(), "stall_binary");
  record.add("holders", { hosts: [1, 2] }, 104_000);
  assertBreaks(record, "one copy", "stalled disk");
});

Deno.test("judge() accepts a second mount only from a silent host, and until the hook works", () => {
  const mounted = (name: StepName, until: number): RunRecord => {
    const record = move();
    const conditions = [{ name: "failing_hook" as const, host: 1 }, { name, host: 1 }];
    record.add("conditions", { conditions }, 100_000);
    record.add("conditions", { conditions: [] }, 150_000);
    record.add("mounts", { hosts: [1, 2] }, 101_000);
    record.add("mounts", { hosts: [2] }, until);
    return record;
  };
  assertBreaks(mounted("cut", 152_000));
  assertBreaks(mounted("cut", 200_000), "one mount");
  for (const name of ["restart_daemon", "program_restart", "crash"] as const) {
    assertBreaks(mounted(name, 152_000), "one mount");
  }
  for (
    const name of ["crash_command", "failing_command", "failing_check", "unplug_clients"] as const
  ) {
    assertBreaks(mounted(name, 152_000), "one mount");
  }
});

Deno.test("judge() accepts no part of a group of units beside one on another host", () => {
  for (const part of PARTS) {
    const record = suffer(move({ hasUnits: true }), "crash");
    const holders = [{ host: 1, parts: [part] }, { host: 2, parts: ["resource" as const] }];
    record.add("group", { holders }, 101_000);
    assertBreaks(record, "one group");
  }
});

Deno.test("judge() expects all parts of the group while it serves", () => {
  const serving = (parts: Part[]): RunRecord => {
    const record = say(move({ hasUnits: true }), 150, {});
    record.add("group", { holders: [{ host: 2, parts }] }, 101_000);
    return record;
  };
  assertBreaks(serving([...PARTS]));
  for (const part of PARTS) {
    assertBreaks(serving(PARTS.filter((other) => other !== part)), "whole group");
  }
});

Deno.test("judge() demands a report of files that could not be saved for more than seconds", () => {
  const lost = (lostCounts: number, name: StepName, reporter?: number): RunRecord => {
    const record = suffer(move({ lostCounts, writesUntil: 50 }), name);
    record.add("conditions", { conditions: [] }, 120_000);
    if (reporter) record.add("leftBehind", { host: reporter }, 130_000);
    return say(record, 250, { host: 1 });
  };
  assertBreaks(lost(3, "crash"));
  assertBreaks(lost(20, "crash"), "lost files are reported");
  assertBreaks(lost(20, "power_off", 3), "lost files are reported");
  assertBreaks(lost(20, "power_off", 1));
  assertBreaks(lost(20, "replace"));
  const unrecorded = move({ lostCounts: 20, writesUntil: 50 });
  unrecorded.add("conditions", { conditions: [{ name: "stall_disk", host: 1 }] }, 99_000);
  suffer(unrecorded, "power_off").add("conditions", { conditions: [] }, 120_000);
  assertBreaks(say(unrecorded, 250, { host: 1 }));
});

Deno.test("judge() expects the service back soon after a move that a hook has prevented", () => {
  const failed = (resumesAt: number): RunRecord =>
    operate(suffer(move({ resumesAt }), "failing_hook"), {}, { code: 75 });
  assertBreaks(failed(103));
  assertBreaks(failed(200), "failed operation");
});

Deno.test("judge() accepts no warning from an undisturbed rolling restart", () => {
  const sent = (severity: string, record = move()): RunRecord => {
    record.add("notification", {
      host: 2,
      event: "verdict",
      severity,
      message: "",
      isAccepted: true,
    }, 101_000);
    return operate(record, { isQuiet: true });
  };
  assertBreaks(sent("info"));
  assertBreaks(sent("warning"), "quiet operation");
  assertBreaks(sent("warning", suffer(move(), "crash")));
});

Deno.test("each exemption quotes the guarantees", () => {
  const read = (path: string): string => Deno.readTextFileSync(new URL(path, import.meta.url));
  const guarantees = read("../../../docs/guarantees.md").replace(/\s+/g, " ");
  const quotations = read("judgment.ts").match(/(?<=^ \* +> ).*/gm)!;
  assert.deepEqual(quotations.filter((text) => !guarantees.includes(text)), []);
});

Deno.test("judge() accepts a quiet outage only on request, and ignorance only from a cut-off host", () => {
  const sent = (record: RunRecord, event: string, severity: string, service: string, host = 1) => {
    record.add(
      "notification",
      { host, event, severity, service, message: "", isAccepted: true },
      110_000,
    );
    return say(record, 180, {});
  };
  const down = () => move({ resumesAt: 200 });
  const rule = "true notification";
  assertBreaks(sent(suffer(down(), "program_stop"), "verdict", "info", "down"));
  assertBreaks(sent(down(), "verdict", "info", "down"), rule);
  assertBreaks(sent(suffer(down(), "program_stop"), "verdict", "info", "up"), rule);
  assertBreaks(sent(down(), "verdict", "warning", "up"), rule);
  assertBreaks(sent(suffer(move(), "slow_link"), "no-leader", "critical", "unknown"));
  assertBreaks(sent(suffer(move(), "slow_link"), "no-leader", "critical", "unknown", 3), rule);
  assertBreaks(sent(suffer(move(), "slow_link"), "no-leader", "critical", "down"), rule);
  const repaired = suffer(move(), "slow_link");
  repaired.add("conditions", { conditions: [] }, 120_000);
  assertBreaks(sent(repaired, "no-leader", "critical", "unknown"), rule);
});

Deno.test("The random test accepts an outage for a mount only with its cause and a critical status", async () => {
  const sentence = "host1:8081 keeps leadership";
  const accepts = (names: StepName[], status: Partial<Facts["status"]> = {}, second = 101) => {
    const record = say(move(), second, { severity: "critical", sentence, ...status });
    record.add("mounts", { hosts: [1] }, 0);
    const conditions = names.map((name) => ({ name, host: 1 }));
    return protectsMount({ record, conditions, setup: record.last("run")!.setup }, 100_000);
  };
  const both: StepName[] = ["failing_hook", "failing_command"];
  assert.equal(await accepts(both), true);
  assert.equal(await accepts(["failing_hook"]), false);
  assert.equal(await accepts(["failing_command"]), false);
  assert.equal(await accepts(both, { severity: "warning" }), false);
  assert.equal(await accepts(both, { sentence: "host2:8081 keeps leadership" }), false);
  assert.equal(await accepts(both, {}, 99), false);
  const awaited = { sentence: "the cleanup on host1:8081 has not succeeded" };
  assert.equal(await accepts(["failing_hook"], awaited), true);
  assert.equal(await accepts(["failing_command"], awaited), false);
});

function fence(record: RunRecord, host: number, second: number): RunRecord {
  record.add("fenced", { host, isDown: true }, second * 1000);
  record.add("fenced", { host, isDown: false }, second * 1000 + 5000);
  return record;
}

Deno.test("judge() accepts the power-off of a leader only if it cannot confirm its cleanup", () => {
  const fenced = (): RunRecord => fence(move({ resumesAt: 110 }), 1, 106);
  for (const name of ["cut", "failing_hook"] as const) assertBreaks(suffer(fenced(), name));
  for (const name of ["crash", "switchover", "restart_daemon", "cut_zookeeper"] as const) {
    assertBreaks(suffer(fenced(), name), "no needless power-off");
  }
});

Deno.test("judge() rejects the power-off of a standby, also of a silent one", () => {
  assertBreaks(fence(suffer(move(), "failing_hook"), 1, 200), "no needless power-off");
  const record = move({ resumesAt: 110 });
  record.add("conditions", { conditions: [{ name: "cut", host: 3 }] }, 90_000);
  assertBreaks(fence(record, 3, 106), "no needless power-off");
});
