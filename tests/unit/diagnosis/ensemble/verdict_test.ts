import assert from "node:assert/strict";
import type { SurveyedServer } from "../../../../src/diagnosis/ensemble/survey.ts";
import { evaluateQuorum } from "../../../../src/diagnosis/ensemble/verdict.ts";
import type { ServerMode, ServerState } from "../../../../src/diagnosis/ensemble/server_state.ts";

const STATES: Record<string, ServerState> = {
  "not serving": { kind: "not-serving" },
  unreachable: { kind: "unreachable", reason: "connection refused" },
  unknown: { kind: "unknown", reason: "it closed the connection without an answer" },
  "at limit": { kind: "at-limit", reason: "closes new connections" },
  "not asked": { kind: "not-asked", reason: "serves clients over TLS only (secureClientPort)" },
};

/** Servers 1, 2, … on hosts h1, h2, …; `*` after a mode or state marks an observer. */
function judge(words: readonly string[], settings: Record<string, string> = {}) {
  const servers = words.map((word, index): SurveyedServer => {
    const name = word.replace("*", "");
    const state = STATES[name] ?? { kind: "serving", mode: name as ServerMode };
    return { id: index + 1, host: `h${index + 1}`, isObserver: word.endsWith("*"), state };
  });
  const zooCfg = { file: "conf/zoo.cfg", settings: new Map(Object.entries(settings)) };
  return evaluateQuorum(zooCfg, servers);
}

const QUORUMS: [string[], string][] = [
  [["standalone"], "Server 1 (h1) serves alone."],
  [["leader"], "Server 1 (h1) leads the quorum of 1."],
  [["follower", "leader", "follower"], "Server 2 (h2) leads the quorum of 3; 2 follow."],
  [
    ["unreachable", "leader", "follower"],
    "Server 2 (h2) leads the quorum of 3; 1 follows, 1 is missing.",
  ],
  [
    ["not serving", "leader", "follower", "unknown", "follower"],
    "Server 2 (h2) leads the quorum of 5; 2 follow, 2 are missing.",
  ],
  [
    ["leader", "follower", "follower", "observer*", "unreachable*"],
    "Server 1 (h1) leads the quorum of 3; 2 follow, 1 observes.",
  ],
  [
    ["leader", "not asked", "not asked"],
    "Server 1 (h1) leads the quorum of 3; 2 are not asked.",
  ],
  [
    ["leader", "follower", "at limit"],
    "Server 1 (h1) leads the quorum of 3; 1 follows, 1 accepts no connection from here.",
  ],
];

for (const [words, sentence] of QUORUMS) {
  Deno.test(`evaluateQuorum() finds a quorum in ${words.join(", ")}`, () => {
    const verdict = judge(words);
    assert.deepEqual([verdict.hasQuorum, verdict.sentence], [true, sentence]);
    assert.deepEqual(verdict.warnings, []);
  });
}

const NO_QUORUMS: [string[], string][] = [
  [
    ["at limit"],
    "Server 1 (h1) accepts no more connections from this host (maxClientCnxns): whether there is a " +
    "quorum is unknown.",
  ],
  [
    ["at limit", "at limit", "unreachable"],
    "2 of 3 servers accept no more connections from this host (maxClientCnxns): whether there is a " +
    "quorum is unknown.",
  ],
  [["unreachable"], "Server 1 (h1) does not serve: no quorum."],
  [["not asked"], "No server can be asked: the state of the quorum is unknown."],
  [["not serving", "unreachable", "unreachable"], "1 of 3 servers answers: no quorum."],
  [["not serving", "not serving", "unknown"], "2 of 3 servers answer: no quorum."],
  [["not serving", "not serving", "not serving"], "3 of 3 servers answer: no quorum."],
  [["not serving", "read-only", "unreachable"], "2 of 3 servers answer: no quorum."],
  [
    ["leader", "not serving", "unreachable"],
    "Server 1 (h1) reports that it is the leader, but 1 of 3 servers serves: there may be no quorum.",
  ],
  [
    ["leader", "follower", "not serving", "unreachable"],
    "Server 1 (h1) reports that it is the leader, but 2 of 4 servers serve: there may be no quorum.",
  ],
  [
    ["follower", "follower", "unreachable"],
    "2 of 3 servers serve, and no leader answers: there may be no quorum.",
  ],
  [
    ["follower", "not asked", "not asked"],
    "1 of 3 servers serves, and no leader answers: there may be no quorum.",
  ],
  [["not asked", "not asked"], "No server can be asked: the state of the quorum is unknown."],
  [["unreachable", "unreachable", "unreachable"], "0 of 3 servers answer: no quorum."],
  [
    ["leader", "leader", "follower"],
    "Servers 1 and 2 report that they are the leader: there may be no quorum.",
  ],
];

for (const [words, sentence] of NO_QUORUMS) {
  Deno.test(`evaluateQuorum() finds no quorum in ${words.join(", ")}`, () => {
    const verdict = judge(words);
    assert.deepEqual([verdict.hasQuorum, verdict.sentence], [false, sentence]);
    assert.equal(verdict.leader, undefined);
  });
}

const ELSEWHERE = "it was started with another conf/zoo.cfg";
const WARNINGS: [string[], string][] = [
  [
    ["leader", "standalone", "follower"],
    `Server 2 (h2) runs as a standalone server: ${ELSEWHERE}`,
  ],
  [["follower"], `Server 1 (h1) follows another server: ${ELSEWHERE}`],
  [
    ["leader", "follower", "observer"],
    `Server 3 (h3) is an observer, but should have a vote: ${ELSEWHERE}`,
  ],
  [
    ["leader", "follower", "follower*"],
    `Server 3 (h3) is a follower, but should be an observer: ${ELSEWHERE}`,
  ],
  [
    ["leader", "follower", "leader"],
    "servers 1 and 3 report that they are the leader; if this does not change, they belong to different ensembles, " +
    "or the old leader is disconnected",
  ],
];

for (const [words, warning] of WARNINGS) {
  Deno.test(`evaluateQuorum() warns about ${words.join(", ")}`, () => {
    assert.deepEqual(judge(words).warnings, [warning]);
  });
}

Deno.test("evaluateQuorum() infers a quorum from a leader if votes have weights", () => {
  const verdict = judge(["leader", "unreachable", "unreachable"], { "weight.1": "5" });
  assert.equal(verdict.hasQuorum, true);
  assert.equal(
    verdict.sentence,
    "Server 1 (h1) leads the quorum of 3; 2 are missing.",
  );
});

Deno.test("evaluateQuorum() reports whether the result can still change, and whether servers are joining", () => {
  assert.equal(judge(["not asked", "not asked"]).canChange, false);
  assert.equal(judge(["not asked", "unreachable"]).canChange, true);
  assert.equal(judge(["leader", "follower", "not serving"]).isGrowing, true);
  assert.equal(judge(["leader", "follower", "unreachable"]).isGrowing, false);
});
