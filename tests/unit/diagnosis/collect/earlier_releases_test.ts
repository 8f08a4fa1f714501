import assert from "node:assert/strict";
import {
  type MasterStatus,
  parseMasterStatus,
} from "../../../../src/diagnosis/collect/master_status.ts";
import { obstacleSentence } from "../../../../src/diagnosis/rules/master_rules.ts";

function parse(fields: object, version = "0.2.0"): MasterStatus {
  const node = { host: "b", webuiPort: 8081, pid: 1, version };
  return parseMasterStatus({ node, clusterId: "/c", role: "standby", workers: [], ...fields })!;
}

/** What 0.2.0 sends, and the code that it stands for. */
const REPLIES: [object, (status: MasterStatus) => unknown, unknown][] = [
  [
    { cannotLead: "a:1 still leads, although ZooKeeper does not know it" },
    (one) => one.possibleLeader,
    "a:1",
  ],
  [
    { cannotLead: "a:1 may still lead in failsafe mode, and does not know this master" },
    (one) => one.possibleLeader,
    "a:1",
  ],
  [
    { cannotLead: "it gave up leadership: a:1 has newer files, which it could not save; start" },
    (one) => one.fitness?.awaits,
    "a:1",
  ],
  [{ cannotLead: "no link", virtualIpProblem: "no link" }, (one) => one.fitness?.code, "address"],
  [
    { cannotLead: "no marker", stateAccess: { kind: "unreadable", problem: "no marker" } },
    (one) => one.fitness?.code,
    "state-access",
  ],
  [
    { state: { kind: "degraded", files: {}, lastError: "Cannot save the files: full" } },
    (one) => one.state?.files?.isFailing,
    true,
  ],
  [
    { failsafe: { kind: "off", problem: "it is not supported by c:1" } },
    (one) => one.failsafe?.code,
    "unsupported",
  ],
  [
    { hidesProcesses: true, hostCheck: { kind: "failing", error: "Its exit code is 1" } },
    (one) => one.execChecks?.host,
    true,
  ],
];

Deno.test("parseMasterStatus() derives codes from the sentences of earlier releases only", () => {
  for (const [reply, codeOf, code] of REPLIES) {
    assert.equal(codeOf(parse(reply)), code);
    assert.equal(codeOf(parse(reply, "0.3.0")), undefined);
  }
});

Deno.test("obstacleSentence() tells an impaired master from one that cannot lead", () => {
  const sentence = (kind: string) =>
    obstacleSentence({ name: "b", status: parse({ cannotLead: "why", fitness: { kind } }) });
  assert.equal(sentence("impaired"), "b is impaired, and leads only if no better master can: why");
  assert.equal(sentence("barred"), "b cannot lead: why");
});
