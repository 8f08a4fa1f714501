import assert from "node:assert/strict";
import type { ClusterSnapshot, Election } from "../../../../src/diagnosis/snapshot.ts";
import { diagnoseCandidate } from "../../../../src/diagnosis/rules/candidate.ts";
import { applyRules, diagnose, RULES } from "../../../../src/diagnosis/rules/diagnosis.ts";
import {
  candidate,
  cluster,
  election,
  LATCH,
  LEADER,
  master,
  PAUSE,
  reports,
  silent,
  withStandby,
} from "../../../support/examples/snapshots.ts";
import { led } from "../../../support/examples/past_leaderships.ts";
import { ALONE, STALE, withReplicas } from "../../../support/examples/replicas.ts";
import { BLIND, SITUATIONS } from "./situations.ts";

/** Returns the names of all findings, and the message and advice of the first one. */
function found(more: Partial<ClusterSnapshot>) {
  const findings = diagnose(cluster(more));
  const [{ sentence, advice, severity }] = findings as [typeof findings[0]];
  return { names: findings.map(({ name }) => name), sentence, advice, severity };
}

Deno.test("diagnose() returns one finding for each example, with advice unless the cluster is healthy", () => {
  for (const [name, facts, sentence] of SITUATIONS) {
    const { names, sentence: said, advice, severity } = found(facts);
    assert.deepEqual(names, [name], said);
    assert.match(said, sentence);
    assert.equal(advice === null, severity === "ok", name);
  }
});

Deno.test("diagnose() reports a healthy cluster without a command, and explains how to configure one", () => {
  const { names, sentence, advice } = found({
    masters: [{ ...LEADER, answer: reports({ role: "leader", command: null }) }],
  });
  assert.deepEqual(names, ["well"]);
  assert.match(sentence, /a:8081 \(epoch 7\) leads but runs no command/);
  assert.match(advice!, /set for example masterd\.jobmanager\.command: \S/);
});

Deno.test("diagnose() reports a healthy cluster whose storage is not shared while there is no state", () => {
  const stateAccess = { ...BLIND, isNeeded: false };
  const { names, advice } = found(withStandby({ stateAccess }));
  assert.deepEqual(names, ["well"]);
  assert.match(
    advice!,
    /^b:8081 cannot read the high-availability\.storageDir of the leader; share/,
  );
});

Deno.test("Maintenance of the standby does not hide that the leader has lost its own disk", () => {
  const during = (leader: Parameters<typeof withReplicas>[0]) =>
    found({
      election: election({
        queue: [candidate("a:8081", { isPublished: true })],
        maintenance: [{ name: "b", ...PAUSE }],
      }),
      masters: [
        withReplicas(leader, {}).masters![0]!,
        master("b:8081", silent(), { isRegistered: false }),
      ],
    });
  assert.deepEqual(during(ALONE).names, ["maintenance-without-reserve"]);
  const { names, advice } = during({ ...STALE, disk: "Diskless" });
  assert.deepEqual(names, ["drbd-degraded", "maintenance-without-reserve"]);
  assert.match(advice!, /^Keep the other host running, because a:8081 uses its disk\. Repair/);
});

Deno.test("Every rule has a situation in which it applies", () => {
  const shown = new Set(SITUATIONS.map(([name]) => name));
  assert.deepEqual(RULES.map(({ name }) => name).filter((name) => !shown.has(name)), []);
  assert.equal(new Set(RULES.map(({ name, kind }) => `${name} ${kind}`)).size, RULES.length);
});

Deno.test("Every finding that a rule explains belongs to a rule", () => {
  const names = new Set(RULES.map(({ name }) => name));
  const unknown = RULES.flatMap(({ explains }) => explains).filter((name) => !names.has(name));
  assert.deepEqual(unknown, []);
});

Deno.test("diagnose() lists critical findings first, and never together with a healthy verdict", () => {
  const { names } = found({
    masters: [LEADER, master("b:8081", reports({ version: "9" }))],
    election: election({ pause: PAUSE, refusals: [{ act: "read", path: LATCH }] }),
  });
  assert.deepEqual(names, ["wrong-acl", "paused", "different-versions"]);
});

Deno.test("diagnose() accepts the snapshot of a master, which sends no requests", () => {
  const unasked = master("b:8081", { kind: "unasked" }, { isListed: undefined });
  const facts = cluster({ masters: [LEADER, unasked] });
  assert.match(
    diagnose(facts)[0]!.sentence,
    /^a:8081 \(epoch 7\) leads\. It is not known .*: not all nodes have been asked yet$/,
  );
  const standby = cluster({
    masters: [master("b:8081"), { ...unasked, name: "a:8081" }],
    election: election({ leader: undefined, queue: [candidate("b:8081")] }),
  });
  assert.equal(diagnose(standby)[0]!.name, "no-leader");
});

Deno.test("A finding contains no control characters, and has a limited length", () => {
  const masters = [LEADER, master("b:8081", silent(`\x1b[2J\n${"x".repeat(5000)}`))];
  const { sentence } = found({ masters });
  assert.match(sentence, /does not answer: \?\[2J\?xxx/);
  assert.equal(sentence.length, 3000);
});

Deno.test("diagnose() points to ZooKeeper if a command was stopped because of its lease", () => {
  const command = { kind: "waiting", restarts: 1, lastEnd: "deadline" };
  const { advice } = found({ masters: [master("a:8081", reports({ role: "leader", command }))] });
  assert.match(advice!, /reaches ZooKeeper/);
});

/** All advice of all situations, also for consequences and for single masters. */
function allAdvice(): string[] {
  return SITUATIONS.map(([, facts]) => cluster(facts)).flatMap((snapshot) => [
    ...applyRules(snapshot).problems,
    ...snapshot.masters.map(({ name }) => diagnoseCandidate(snapshot, name)),
  ]).flatMap(({ advice }) => advice ?? []);
}

Deno.test("No advice is to start the program, of which a master may run another copy", () => {
  const startsProgram =
    /by hand|manually|yourself|\b(?:run|start|restart|try)\s+(?:the |its |that |your )?(?:leader's )?(?:command|program|service|`?masterd\.jobmanager\.command)/i;
  for (const advice of allAdvice()) assert.doesNotMatch(advice, startsProgram);
});

Deno.test("All advice is complete, and fits the web page, too", () => {
  for (const advice of allAdvice()) assert.doesNotMatch(advice, /this command|…$/);
});

Deno.test("No advice is to delete the node of a running program, which would not notice it", () => {
  for (const [, facts] of SITUATIONS) {
    const snapshot = cluster(facts);
    const said = [...diagnose(snapshot), diagnoseCandidate(snapshot, "a:8081")];
    for (const { path, session } of snapshot.election.queue ?? []) {
      assert.ok(!session || !said.some(({ advice }) => advice?.includes(`delete ${path}`)), path);
    }
  }
});

Deno.test("diagnose() starts with the cause if no master can lead", () => {
  const unfit = master("a:8081", reports({ cannotLead: "app is missing" }));
  const facts = { election: election({ leader: undefined, queue: [] }) };
  const { sentence, advice } = found({ ...facts, masters: [unfit] });
  assert.equal(sentence, "There is no leader: a:8081 cannot lead: app is missing");
  assert.match(advice!, /^Fix that on its host/);
  assert.match(
    found({ ...facts, masters: [unfit, master("b:8081")] }).sentence,
    /although 2 masters/,
  );
});

Deno.test("diagnose() reports a possible second copy on a host in maintenance", () => {
  const inMaintenance = { election: election({ maintenance: [{ name: "b", ...PAUSE }] }) };
  const unfinished = withStandby({ command: { kind: "idle", unfinished: "busy" } });
  assert.equal(found({ ...unfinished, ...inMaintenance }).names[0], "command-not-stopped");
  const stray = withStandby({ units: [{ name: "srv.mount", state: "stray" }] });
  assert.equal(found({ ...stray, ...inMaintenance }).names[0], "unit-on-standby");
});

Deno.test("diagnose() does not forget the failed cleanup of a running master that is silent", () => {
  const severityAfter = (afterStop: "failed" | "succeeded", { isRegistered = true } = {}) =>
    found({
      election: election({
        queue: [candidate("a:8081", { isPublished: true })],
        maintenance: [{ name: "b", ...PAUSE }],
        history: [
          led("9"),
          led("8", { host: "b", afterStop }),
          led("7", { host: "b", afterStop: "failed" }),
        ],
      }),
      masters: [LEADER, master("b:8081", silent("no answer in time"), { isRegistered })],
    }).severity;
  assert.equal(severityAfter("failed"), "critical");
  assert.notEqual(severityAfter("succeeded"), "critical");
  assert.notEqual(severityAfter("failed", { isRegistered: false }), "critical");
});

Deno.test("diagnose() does not take a former leader that is still in the queue for the next one", () => {
  const masters = [master("a:8081", { kind: "unasked" }), master("b:8081")];
  const sentenceWith = (more: Partial<Election>): string =>
    found({ masters, election: election({ leader: undefined, ...more }) }).sentence;
  const expected = "There is no leader, although 1 master is running: " +
    "the former leader, a:8081, has not left the queue yet";
  const queue = [candidate("a:8081"), candidate("b:8081")];
  assert.equal(sentenceWith({}), expected);
  assert.equal(sentenceWith({ queue, history: [led("7")] }), expected);
  assert.match(sentenceWith({ queue }), /: a:8081 is first in the queue, but has not answered$/);
});
